package membership

import (
	"slices"
	"time"

	"srr/internal/medium"
	"srr/internal/service"
)

// maxPast bounds the boots that are remembered of one router ID.
const maxPast = 8

func (w *identity) returns(boot medium.BootID) bool { return slices.Contains(w.past, boot) }

// supersede records that another boot now uses the router ID.
func (w *identity) supersede(by medium.BootID) {
	if w.boot == by {
		return
	}
	if w.boot != (medium.BootID{}) {
		w.past = append(slices.DeleteFunc(w.past, func(b medium.BootID) bool { return b == by }), w.boot)
		w.past = w.past[max(0, len(w.past)-maxPast):]
	}
	w.boot = by
}

// identify updates a node's identity from its node record. A new boot ID from a continuously reachable node may be a
// clone, and the original machine needs a moment to report the conflict.
func (v *View) identify(p *Node, r *medium.Record, fresh bool) {
	w := &p.identity
	other := w.boot != r.Boot
	inSight := w.lastRecordAt > 0 && w.lastRecordAt >= p.UpSince && v.Up(p.ID)
	if other && (inSight || w.until != 0) {
		v.keepHeld(p, r.Version.Incarnation)
	}
	switch {
	case r.Node.Flags.Has(medium.Duplicate):
		v.markDuplicate(p, Never)
	case !fresh:
	case other && w.returns(r.Boot), w.shared:
		v.markDuplicate(p, v.clock.Now()+lateBy)
	case other && inSight:
		v.markAmbiguous(p, v.clock.Now()+lateBy)
	}
	w.supersede(r.Boot)
	w.lastRecordAt = v.clock.Now()
}

// markDuplicate records that two machines use the router ID.
func (v *View) markDuplicate(p *Node, until time.Duration) {
	w := &p.identity
	v.markAmbiguous(p, until)
	for _, s := range p.instances {
		for boot, h := range s.silenced {
			s.silenced[boot] = silenced{until: h.until, contested: true} // a hidden machine's silence proves nothing
		}
	}
	if !w.shared {
		w.shared, w.sharedAt = true, v.clock.Now()
		v.touchNode(p)
	}
}

// markAmbiguous marks the node's identity as ambiguous until the given time.
func (v *View) markAmbiguous(p *Node, until time.Duration) {
	p.identity.until = until
	v.schedule(identities, until)
}

// keepHeld preserves the holds of the boots that used the router ID before the given incarnation.
func (v *View) keepHeld(p *Node, until uint64) {
	for name, s := range p.instances {
		if s.Record != nil {
			v.keepIfHeld(p, s.Record)
		}
		if s.early != nil && s.early.Version.Incarnation < until {
			v.keepIfHeld(p, s.early)
		}
		if a := s.gone; a != nil && v.holdGone(p, a).Blocked() && v.counts(p, name) {
			p.keep(name, a.boot, a.deadAfter, v.clock.Now())
		}
	}
}

func (v *View) keepIfHeld(p *Node, r *medium.Record) {
	if b := r.Instance; b != nil && b.Holds() && v.concerns(b) {
		p.keep(b.Service, r.Boot, b.DeadAfter, v.clock.Now())
	}
}

// keep preserves the hold of a superseded boot for its dead_after, as if its daemon had died just now.
func (p *Node) keep(name string, boot medium.BootID, deadAfter, now time.Duration) {
	end := now + max(deadAfter, lateBy)
	if deadAfter == 0 {
		end = Never
	}
	was, kept := p.Of(name).silenced[boot]
	if !kept && p.tally.silenced >= maxInstances {
		return
	}
	p.change(name, func(s *Instance) {
		if s.silenced == nil {
			s.silenced = map[medium.BootID]silenced{}
		}
		s.silenced[boot] = silenced{until: max(was.until, end), contested: was.contested}
	})
}

// checkIdentities resolves the ambiguities that have timed out without a conflicting record.
func (v *View) checkIdentities() {
	for _, p := range v.all {
		w := &p.identity
		if w.until != 0 && !v.clock.Before(w.until) {
			v.resolveIdentity(p)
		}
		v.schedule(identities, w.until)
	}
}

// probePoll is how often a rebooted node is examined until it has probed its services.
const probePoll = 250 * time.Millisecond

// resolveIdentity resolves an identity after one boot alone has used the ID for long enough. Its own holds follow from its
// records, once it has probed. An earlier boot holds nothing, unless that was another machine; and not even then if the
// present one has taken its place.
func (v *View) resolveIdentity(p *Node) {
	w := &p.identity
	v.touchNode(p)
	w.shared, w.until = false, 0
	for name := range p.instances {
		p.change(name, func(s *Instance) {
			probes := s.Record == nil && p.Record != nil && p.Flags.Has(medium.Probing)
			for boot, h := range s.silenced {
				switch {
				case boot == w.boot || !v.clock.Before(h.until) || s.replacesSilenced() || !h.contested && !probes:
					delete(s.silenced, boot)
				case h.contested:
					w.until = max(w.until, h.until)
				default:
					w.until = max(w.until, v.clock.Now()+probePoll)
				}
			}
		})
	}
	v.schedule(identities, w.until)
	if p.Record != nil {
		v.applySettled(p)
	}
}

// replacesSilenced reports whether the present boot runs the service or has its lease. The hold of another machine would
// then prevent nothing but the next move or failover.
func (s *Instance) replacesSilenced() bool {
	if s.Record == nil || len(s.silenced) == 0 {
		return false
	}
	b := s.Record.Instance
	return b.State == service.Started || b.Epoch != 0 && b.Holds()
}

// dropReplacedHolds ends the holds of earlier boots on a service in which the present boot has replaced them.
func (v *View) dropReplacedHolds(p *Node, name string) {
	w := &p.identity
	if w.shared || !p.Of(name).replacesSilenced() {
		return
	}
	p.change(name, func(s *Instance) { s.silenced = nil })
	if w.until == Never {
		v.resolveIdentity(p)
	}
}

// clearIdentity clears the ambiguity of a node that has become unreachable, and thus holds nothing (convergent mode).
func (v *View) clearIdentity(p *Node) {
	if w := &p.identity; !w.shared {
		w.until = 0
		if p.tally.silenced == 0 {
			return
		}
		v.touchNode(p)
		for name := range p.instances {
			p.change(name, func(s *Instance) { s.silenced = nil })
		}
	}
}

// releaseSilenced applies a confirmation that no machine with this router ID holds the service.
func (p *Node) releaseSilenced(name string) {
	p.change(name, func(s *Instance) { s.silenced = nil })
	if w := &p.identity; !w.shared && w.until == Never && p.tally.silenced == 0 {
		w.until = 0
	}
}
