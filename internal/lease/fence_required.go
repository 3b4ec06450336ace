package lease

import (
	"slices"
	"strings"
	"time"
)

// The fencing for a service that requires it differs from one that only shortens a wait: it needs no reservation and no
// word of the peers, and renews its lockout for as long as the agent runs.

// barTime is how long a Bar lasts. The quiet period of a restarted voter outlasts it.
func (m *Manager) barTime() time.Duration { return min(m.length, minQuietLease) }

// awaitsProof reports whether this node could serve a unit as soon as a node is proven to be off. With hasExpired, only
// a unit counts whose lease has expired.
func (m *Manager) awaitsProof(node string, hasExpired bool) bool {
	return len(m.required) > 0 && slices.ContainsFunc(m.sorted, func(u *unitLease) bool {
		isDue := !hasExpired || u.last.Free == 0
		return u.wanted && u.last.Unproven == node && !u.want.Unreached && isDue
	})
}

// mustFence reports whether nothing but a proof from the device is missing for a unit.
func (m *Manager) mustFence(d *device) bool {
	isExempt := m.fencing.exempt[d.Node] || d.recordedHost().InMaintenance
	return m.awaitsProof(d.Node, true) && !isExempt && d.verification() == Verified
}

// IsBarred reports whether the voters grant this node nothing, because another one is fencing it. It must then not keep
// that node waiting.
func (m *Manager) IsBarred() bool {
	p := m.proposer
	barring := 0
	for _, voter := range p.set.Members {
		if live := p.livenessOf(voter.Node); live.bars && live.missed <= maxMissed {
			barring++
		}
	}
	return barring > 0 && len(p.set.Members)-barring < majority(p.set.Members)
}

// SetExempt names the nodes that are not fenced even for a service that requires it, and keeps the map.
func (m *Manager) SetExempt(nodes map[string]bool) { m.fencing.exempt = nodes }

// addUnproven lets the proof also cover the records whose reservations have ended. It is called before "off" is started.
func (o *FenceOperation) addUnproven() {
	for _, c := range o.manager.proposer.claims {
		for _, e := range c.unproven {
			if e.Record.Holder == o.device.Node {
				o.addLease(&e)
			}
		}
	}
}

// HostFacts is what a node stores at the voters for those that must fence it without having heard from it.
type HostFacts struct {
	Host          string // as in FenceDevice
	InMaintenance bool
}

const maintenanceSuffix = " maintenance"

func (h HostFacts) data() string {
	if h.InMaintenance {
		return h.Host + maintenanceSuffix
	}
	return h.Host
}

func hostKey(node string) string { return "host." + node }

func (d *device) recordedHost() (h HostFacts) {
	if d.host != nil && d.host.seen != nil {
		h.Host, h.InMaintenance = strings.CutSuffix(d.host.seen[0].Record.Data, maintenanceSuffix)
	}
	return h
}

// hostRecord is the state of this node's own record.
type hostRecord struct {
	wanted  *HostFacts // nil: not known yet
	written HostFacts
	set     uint64     // version of the voters that have it, or are getting it; 0: none
	write   *Amendment // nil: none is pending
}

// SetHostFacts describes this node.
func (m *Manager) SetHostFacts(now time.Duration, h HostFacts) {
	m.fencing.own.wanted = &h
	m.stepHostRecords(now)
}

// stepHostRecords writes the record of this node and reads those of the others, if any service requires fencing.
func (m *Manager) stepHostRecords(now time.Duration) {
	isNeeded := len(m.required) > 0
	for _, d := range m.fencing.devices {
		if isNeeded && d.host == nil {
			d.host = m.watch(now, hostKey(d.Node))
		} else if !isNeeded {
			d.forgetHost(now)
		}
	}
	r := &m.fencing.own
	switch version := m.proposer.set.Version; {
	case r.write != nil:
		done, err := r.write.Poll(now)
		if done {
			r.write = nil
		}
		if err != nil {
			r.set = 0
		}
	case !isNeeded || r.wanted == nil || version == 0:
	case r.written != *r.wanted || r.set != version:
		r.written = *r.wanted
		r.set = version
		r.write = m.Amend(now, hostKey(m.proposer.node), func(Value) (string, error) { return r.written.data(), nil })
	}
}

func (d *device) forgetHost(now time.Duration) {
	if d.host != nil {
		d.host.Release(now)
		d.host = nil
	}
}
