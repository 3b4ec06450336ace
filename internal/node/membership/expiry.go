package membership

import (
	"slices"
	"time"
)

// unseenFor is how long the holds of a node that has never been reachable are kept.
const unseenFor = time.Minute

// checkUnseen forgets the nodes that have not become reachable in time.
func (v *View) checkUnseen() {
	for _, p := range slices.Clone(v.all) {
		v.expire(p)
		for _, s := range p.instances {
			if s.gone != nil && !p.wasUp {
				v.schedule(unseen, s.gone.since+unseenFor)
			}
		}
	}
}

// expire forgets a node that has no relevant state left.
func (v *View) expire(p *Node) {
	if p.Record != nil || p.tally.records+p.tally.early > 0 || v.Routed(p.ID) {
		return
	}
	for name, s := range p.instances {
		if a := s.gone; a != nil && !v.counts(p, name) && (a.deadAfter > 0 || !p.wasUp && v.clock.Age(a.since) >= unseenFor) {
			v.clearAbsence(p, name)
		}
	}
	if p.tally.gone == 0 && !v.isMember(p.ID) {
		delete(v.nodes, p.ID)
		v.all = slices.DeleteFunc(v.all, func(x *Node) bool { return x == p })
	}
}

// Size counts all entries about other nodes, a number that must stay bounded whatever they flood.
func (v *View) Size() int {
	sum := len(v.nodes) + len(v.services) + len(v.listedIn) + len(v.members) + len(v.confirmed)
	for _, p := range v.nodes {
		sum += len(p.instances) + p.tally.records + p.tally.early + p.tally.gone + p.tally.silenced
	}
	for _, u := range v.units {
		sum += len(u.Services)
	}
	return sum
}

var checks = [...]func(*View){identities: (*View).checkIdentities, reporters: (*View).CheckReporters, unseen: (*View).checkUnseen}

// RunTimers runs the checks that are due.
func (v *View) RunTimers() {
	var due [len(checks)]bool
	for c, some := v.timers.Take(v.clock.Now()); some; c, some = v.timers.Take(v.clock.Now()) {
		due[c] = true
	}
	for c, do := range checks {
		if due[c] {
			do(v)
		}
	}
}
