package property

import (
	"slices"
	"time"

	"srr/internal/medium"
	"srr/internal/service"
	"srr/sim/host"
)

// isAnycast reports whether a host is configured to run a service beside other hosts.
func isAnycast(h *host.Host, name string) bool {
	s := h.Spec(name)
	return s != nil && s.Anycast > 0
}

// isSingleton reports whether a host is configured to run a service alone.
func isSingleton(h *host.Host, name string) bool { return h.Spec(name) != nil && !isAnycast(h, name) }

// siblings reports whether a host may start a service although another one has held it since then: it is anycast on
// both, or was so on the holder, whose reload may not be known yet.
func (t *truth) siblings(m, holder *host.Host, name string, since time.Duration) bool {
	return isAnycast(m, name) && (isAnycast(holder, name) || t.world.Switched(holder, name) >= since)
}

// onlyAnycast reports whether these hosts all have a service as anycast, and there is one.
func onlyAnycast(hosts []*host.Host, name string) bool {
	return len(hosts) > 0 && !slices.ContainsFunc(hosts, func(h *host.Host) bool { return !isAnycast(h, name) })
}

// partition returns the other hosts that a host reaches, and that have a service.
func (t *truth) partition(h *host.Host, name string) (others []*host.Host) {
	for _, o := range t.world.Hosts {
		if o != h && o.On() && o.Spec(name) != nil && h.Router.Reaches(o.ID) {
			others = append(others, o)
		}
	}
	return others
}

// nodeFlag reports whether an operator has set a flag on a host whose srrd runs.
func nodeFlag(h *host.Host, flag medium.NodeFlags) bool { return h.Core().Self().Flags.Has(flag) }

// joined reports whether srrd on a host runs, has a neighbor, and may act.
func joined(h *host.Host) bool {
	if !h.Awake() || !h.Router.Running() || !h.Router.HasNeighbor() {
		return false
	}
	self := h.Core().Self()
	return self.Medium && self.GateOpen
}

// intent returns the operator's command for a unit that is in force on a host.
func intent(h *host.Host, u service.Unit) medium.Intent {
	if e, _ := h.Core().Explain(h.Now(), u); !e.MoveSpent || e.Intent.Kind != medium.IntentPrefer {
		return e.Intent
	}
	return medium.Intent{}
}
