package property

import (
	"fmt"
	"strings"
	"time"

	"srr/internal/service"
	"srr/sim/host"
)

// calm is the phase after the repair: no more faults are injected, and the cluster must converge and stay at rest.
type calm struct {
	*truth
	core  []*host.Host
	since time.Duration
}

// Calm begins the calm: the named hosts and all of the network were repaired.
func (w *Watch) Calm(core []string) {
	c := &calm{truth: w.properties[0].safety.(*truth), since: w.world.Queue.Now()}
	for _, name := range core {
		c.core = append(c.core, w.world.Host(name))
	}
	w.calm = c
	w.properties = append(w.properties, named{"L6 nothing moves in the calm", &still{c}})
	w.registry.overwrite(c)
}

// Finish checks every liveness property at the end of the calm. Afterwards services may move again.
func (w *Watch) Finish() {
	w.properties = w.properties[:len(w.properties)-1]
	w.Choices()
	w.verdicts.afterCalm(w.calm)
	for _, p := range []struct {
		name  string
		check func(c *calm) []string
	}{
		{"L2 one started", oneStarted},
		{"L3 no duplicates", noDuplicates},
		{"L13 last word", w.registry.lastWord},
		{anycastAtRestName, w.anycast.check},
		{separatedName, separated},
		{"L9 reasons", reasons},
		{"L10 equal views", equalViews},
		{"L10 equal databases", equalDatabases},
		{"S20 bounded", bounded},
	} {
		for _, text := range p.check(w.calm) {
			w.Fail(w.world.Queue.Now(), p.name, text)
		}
	}
}

// runsOn returns the hosts that really run a service. A service that is released with its address may leave unreachable
// stray processes on a host whose srrd is dead.
func (c *calm) runsOn(s *service.Spec) (on []*host.Host) {
	for _, h := range c.world.Hosts {
		if h.Spec(s.Name) == nil || c.denied(h, s.Name) {
			continue
		}
		if s.Release == service.ReleaseAddress && h.Core() == nil || !s.Primitives[service.Start] {
			if h.Announces(s.Name) {
				on = append(on, h)
			}
		} else if h.Runs(s.Name) {
			on = append(on, h)
		}
	}
	return on
}

// denied reports whether a stop may have falsely reported success (HonestStop), and srrd relies on that.
func (c *calm) denied(h *host.Host, name string) bool {
	if !c.world.Lied(h, name) || h.Core() == nil {
		return false
	}
	state, _ := h.Core().State(name)
	return !state.Held()
}

func names(hosts []*host.Host) string {
	var ns []string
	for _, h := range hosts {
		ns = append(ns, h.Name)
	}
	if len(ns) == 0 {
		return "nowhere"
	}
	return strings.Join(ns, ", ")
}

// where describes the state of a service on every host of the core, for a failure message.
func (c *calm) where(name string) string {
	var parts []string
	for _, h := range c.world.Hosts {
		if h.Spec(name) == nil {
			continue
		}
		state := "no srrd"
		if core := h.Core(); core != nil {
			s, _ := core.State(name)
			state = s.String() + ownReason(h, name)
		}
		parts = append(parts, fmt.Sprintf("%s %s", h.Name, state))
	}
	return strings.Join(parts, "; ")
}

// ownReason returns a host's own reason for not running a service.
func ownReason(h *host.Host, name string) string {
	e, _ := h.Core().Explain(h.Now(), h.Spec(name).Unit())
	for _, m := range e.Members {
		if m.Service == name && m.Waits != "" {
			return fmt.Sprintf(": %s; %s first", m.Waits, e.Candidates[0].Node)
		}
	}
	return ""
}
