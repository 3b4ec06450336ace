package membership

import (
	"slices"
	"time"

	"srr/internal/discovery"
)

// maxPast bounds the boots that are remembered of one router ID.
const maxPast = 8

func (w *identity) returns(boot discovery.BootID) bool { return slices.Contains(w.past, boot) }

// supersede notes that another boot speaks from now on.
func (w *identity) supersede(by discovery.BootID) {
	if w.boot == by {
		return
	}
	if w.boot != (discovery.BootID{}) {
		w.past = append(slices.DeleteFunc(w.past, func(b discovery.BootID) bool { return b == by }), w.boot)
		w.past = w.past[max(0, len(w.past)-maxPast):]
	}
	w.boot = by
}

// identify takes a node record for what it tells of its author's identity. A new
// boot of a node that was in sight all the time may be a clone that has just come:
// the one that was there needs a moment to say so.
func (v *View) identify(p *Node, r *discovery.Record, fresh bool) {
	w := &p.who
	other := w.boot != r.Boot
	inSight := w.spokeAt > 0 && w.spokeAt >= p.UpSince && v.Up(p.ID)
	if other && (inSight || w.until != 0) {
		v.keepHeld(p, r.Version.Incarnation)
	}
	switch {
	case r.Node.Flags.Has(discovery.Duplicate):
		v.share(p, Never)
	case !fresh:
	case other && w.returns(r.Boot), w.shared:
		v.share(p, v.now+lateBy)
	case other && inSight:
		v.doubt(p, v.now+lateBy)
	}
	w.supersede(r.Boot)
	w.spokeAt = v.now
}

// share: two nodes use the router ID.
func (v *View) share(p *Node, until time.Duration) {
	w := &p.who
	v.doubt(p, until)
	for _, s := range p.instances {
		for boot, h := range s.silenced {
			s.silenced[boot] = silenced{until: h.until} // who has not the last word is not heard any more
		}
	}
	if !w.shared {
		w.shared, w.sharedAt = true, v.now
		v.touchNode(p)
	}
}

// doubt: it is not clear who speaks.
func (v *View) doubt(p *Node, until time.Duration) {
	p.who.until = until
	v.lookAt(identities, until)
}

// keepHeld notes what those hold who spoke until an incarnation.
func (v *View) keepHeld(p *Node, until uint64) {
	for name, s := range p.instances {
		if s.Record != nil {
			v.keepIfHeld(p, s.Record)
		}
		if s.early != nil && s.early.Version.Incarnation < until {
			v.keepIfHeld(p, s.early)
		}
		if a := s.gone; a != nil && v.holdGone(p, a).Blocked() && v.counts(p, name) {
			p.keep(name, a.boot, a.deadAfter, v.now, false)
		}
	}
}

func (v *View) keepIfHeld(p *Node, r *discovery.Record) {
	if b := r.Instance; b != nil && b.Holds() && v.concerns(b) {
		p.keep(b.Service, r.Boot, b.DeadAfter, v.now, true)
	}
}

// keep: what has a dead_after is let go of so long after the last word, if its
// daemon has died at this moment.
func (p *Node) keep(name string, boot discovery.BootID, deadAfter, now time.Duration, talked bool) {
	end := now + max(deadAfter, lateBy)
	if deadAfter == 0 {
		end = Never
	}
	if was, kept := p.Of(name).silenced[boot]; kept {
		end, talked = max(was.until, end), was.talked
	} else if p.tally.silenced >= maxInstances {
		return
	}
	p.change(name, func(s *Instance) {
		if s.silenced == nil {
			s.silenced = map[discovery.BootID]silenced{}
		}
		s.silenced[boot] = silenced{end, talked}
	})
}

// checkIdentities ends the doubts whose time is over: nobody else has spoken.
func (v *View) checkIdentities() {
	for _, p := range v.all {
		w := &p.who
		if w.until != 0 && w.until <= v.now {
			v.endDoubt(p)
		}
		if w.until != 0 {
			v.lookAt(identities, w.until)
		}
	}
}

// endDoubt: one alone has spoken for long enough. What it holds itself, its records tell, and
// that of a boot which talked before nothing is left. Of the others nobody knows better.
func (v *View) endDoubt(p *Node) {
	w := &p.who
	v.touchNode(p)
	w.shared, w.until = false, 0
	for name := range p.instances {
		p.change(name, func(s *Instance) {
			for boot, h := range s.silenced {
				if boot == w.boot || h.until <= v.now || h.until == Never && h.talked {
					delete(s.silenced, boot)
				} else {
					w.until = max(w.until, h.until)
				}
			}
		})
	}
	if p.Record != nil {
		v.believeSettled(p)
	}
}

// outOfSight: whoever spoke cannot be reached any more, and holds nothing
// (convergent mode).
func (v *View) outOfSight(p *Node) {
	if w := &p.who; !w.shared {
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

// releaseSilenced takes somebody's word that nobody holds a service under the router ID.
func (p *Node) releaseSilenced(name string) {
	p.change(name, func(s *Instance) { s.silenced = nil })
	if w := &p.who; !w.shared && w.until == Never && p.tally.silenced == 0 {
		w.until = 0
	}
}
