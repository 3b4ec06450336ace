package node

import (
	"slices"
	"strings"
	"time"

	"srr/internal/discovery"
	"srr/internal/node/membership"
	"srr/internal/service"
)

// orphan is what this daemon knows of a service that is not configured here, though it
// ran, or may have, when the last daemon of this boot ended (docs/decisions/holds.md). Nobody can stop
// it here. What is not released by its addresses alone is flooded as failed and held.
type orphan struct {
	body   discovery.Instance
	record ownRecord
	// until when it is flooded; never: until somebody has seen to it. 0: it is not.
	until  time.Duration
	seen   bool   // somebody has seen to it
	strict bool   // until then its lease goes on
	stray  string // the alarm, until then
}

// findOrphans looks for them when the daemon starts.
func (n *Node) findOrphans() {
	for key, s := range n.opt.Saved {
		name, about := strings.CutPrefix(key, instanceKey(""))
		if !about || n.instances[name] != nil || s.Boot != n.opt.Boot || !s.State.Held() {
			continue
		}
		a := &orphan{body: discovery.Instance{
			Service: name, State: service.FailedHeld, Scope: s.Scope, Digest: s.Digest,
			Failure: discovery.Failure{Code: service.FailStray, Text: "it is no longer configured", Count: 1},
		}}
		switch {
		case s.Unit.Name == "": // saved by an older srrd
		case s.DeadAfter == 0:
			a.until = never
		case s.Release != service.ReleaseAddress:
			a.until = n.now.Boot + n.others.Silence(s.DeadAfter)
		}
		if s.Unit.Group {
			a.body.Group = s.Unit.Name
		}
		a.strict = s.Strict
		n.orphans[name] = a
		a.stray = "it was " + s.State.String() + " on this node when srrd exited, and is no longer configured: srrd does not stop it, " +
			"and no other node starts a resource that may run here (configure it again and reload-config, which stops it, " +
			"or stop it yourself and srrctl confirm-stopped " + n.opt.RouterID.String() + " " + name + ")"
	}
}

// orphansHeld reports whether the others wait for any of them to be released.
func (n *Node) orphansHeld() bool {
	for _, a := range n.orphans {
		if a.until != 0 && a.body.State == service.FailedHeld {
			return true
		}
	}
	return false
}

func (n *Node) isOrphan(name string) bool {
	a := n.orphans[name]
	return a != nil && !a.seen
}

// orphansIn are those that are flooded in a unit, sorted, as their records are now.
func (n *Node) orphansIn(u *unit) (bodies []*discovery.Instance) {
	for _, name := range n.orphanNames() {
		if b := n.orphanBody(n.orphans[name]); membership.UnitOf(b) == u.Key {
			bodies = append(bodies, b)
		}
	}
	return bodies
}

// orphanNames are those that are flooded, sorted.
func (n *Node) orphanNames() (names []string) {
	for name, a := range n.orphans {
		if a.until != 0 {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// orphanBody: the preference is that of the unit, like that of its other members.
func (n *Node) orphanBody(a *orphan) *discovery.Instance {
	if u := n.units[membership.UnitOf(&a.body)]; u != nil {
		a.body.Preference = u.members[0].spec.Preference
	}
	return &a.body
}

// confirmOrphan takes an operator's word that it does not run here.
func (n *Node) confirmOrphan(name string) {
	a := n.orphans[name]
	a.seen = true
	n.withdrawOrphan(a)
	n.store.forget(instanceKey(name))
	n.markAll() // it may be the alias of any unit
}

// withdrawOrphan has it take its leave, if it is flooded.
func (n *Node) withdrawOrphan(a *orphan) {
	a.body.State, a.body.Failure, a.body.Flags = service.Stopped, discovery.Failure{}, discovery.Leaving
	if a.until != 0 {
		a.until = n.now.Boot + flushAfter
		n.wakeAt(nil, a.until)
	}
	n.orphanChanged(a)
}

func (n *Node) orphanChanged(a *orphan) {
	n.stale, n.flood.records = true, nil
	n.mark(n.units[membership.UnitOf(&a.body)])
}

// checkOrphans ends what was to be flooded for a while. The alarm stays until somebody
// has seen to it.
func (n *Node) checkOrphans() {
	for _, name := range n.orphanNames() {
		switch a := n.orphans[name]; {
		case a.until > n.now.Boot:
			n.wakeAt(nil, a.until)
		case a.body.State == service.FailedHeld:
			n.withdrawOrphan(a)
		default:
			a.until = 0
			n.orphanChanged(a)
		}
	}
}

// recordOrphans brings their records up to date, and reports whether one is another now.
func (n *Node) recordOrphans(stay *membership.Set) (fresh bool) {
	for _, name := range n.orphanNames() {
		a := n.orphans[name]
		now := n.orphanBody(a)
		if was := &a.record.rec; was.Version.Incarnation != n.flood.incarnation || !was.Instance.Same(now) {
			b := *now
			n.write(&a.record, nil, &b)
			fresh = true
		}
		stay.Add(now)
	}
	return fresh
}
