package node

import (
	"fmt"
	"slices"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node/membership"
	"srr/internal/node/selection"
	"srr/internal/service"
)

// view is the result of a unit's evaluation. The next evaluation reuses its memory.
type view struct {
	facts     []selection.Facts  // this node's first
	members   []*medium.Instance // of all facts
	unit      selection.Unit
	order     []selection.Candidate // best first
	unknown   []medium.Key          // holders that went silent; see noteUnknown
	self      int                   // index of this node; -1: no candidate
	outranks  routerid.ID           // a better node that is starting or started; 0: none
	awaited   routerid.ID           // a better node that has started it and does not serve yet; 0: none
	undecided bool                  // awaited may still yield; see awaitsAnswer
	winner    routerid.ID           // a better node to which this one yields when the routers have converged; 0: none
	blockers  []blocker             // holds that block a start, at most one per node
	holder    routerid.ID           // another node that holds it, reachable; 0: none
	unclear   routerid.ID           // a possible holder whose identity is ambiguous; 0: none
	anycast   bool                  // the unit is; outranks, awaited and holder then name no anycast instance
	maxClaim  uint64
	rival     uint64 // newest claim of the others that have started it
	// otherExclusion is a node that disagrees with this one on whether a service is strict, or 0.
	otherExclusion   routerid.ID
	otherExclusionOf string
}

// of returns the facts of a node, which are empty if it has no part in the unit.
func (v *view) of(id routerid.ID) *selection.Facts {
	for i := range v.facts {
		if v.facts[i].Node == id {
			return &v.facts[i]
		}
	}
	return &selection.Facts{}
}

// candidate returns a node that is known to be in the ranking.
func (v *view) candidate(id routerid.ID) *selection.Candidate {
	return &v.order[slices.IndexFunc(v.order, func(c selection.Candidate) bool { return c.Node == id })]
}

// active reports whether a reachable node is starting or started.
func (v *view) active(id routerid.ID) bool {
	f := v.of(id)
	return f.Reachable && slices.ContainsFunc(f.Members, func(m *medium.Instance) bool {
		return m.State == service.Starting || m.State == service.Started
	})
}

// first reports whether this node ranks first and may run the unit.
func (v *view) first() bool {
	return v.self >= 0 && !v.behind() && v.order[v.self].Eligible()
}

// behind reports whether a better node has precedence. For an anycast unit, only an active one has.
func (v *view) behind() bool {
	if v.anycast {
		return v.outranks != 0
	}
	return v.self != 0
}

// blocker is a node that may hold a service.
type blocker struct {
	node       routerid.ID
	service    string
	hold       membership.Hold
	reportedBy routerid.ID // the node that reported the hold; 0: observed directly
	terse      bool        // as Options.TerseHints
}

func (b *blocker) String() string {
	if b.reportedBy != 0 {
		return b.service + " is unknown on " + b.node.String() + ", according to " + b.reportedBy.String() + " (srrctl status there)"
	}
	text := b.service + " is " + b.hold.String()
	switch {
	case !b.hold.SuggestsConfirmation():
		return text
	case b.terse:
		return text + " (srrctl confirm-stopped)"
	}
	return fmt.Sprintf("%s (srrctl confirm-stopped %s %s)", text, b.node, b.service)
}

// transient reports whether the hold ends without intervention. A secondhand one does not, since peers report only holds
// that never expire.
func (b *blocker) transient() bool { return b.reportedBy == 0 && b.hold.Transient() }

// block keeps one blocker per node, preferring one that is not transient.
func (v *view) block(b blocker) {
	k := slices.IndexFunc(v.blockers, func(x blocker) bool { return x.node == b.node })
	switch {
	case k < 0:
		v.blockers = append(v.blockers, b)
	case v.blockers[k].transient() && !b.transient():
		v.blockers[k] = b
	}
}

// blocked describes the first blocker, or returns "" if there is none.
func (v *view) blocked() string {
	if len(v.blockers) == 0 {
		return ""
	}
	return v.blockers[0].String()
}

func anyHasFlag(f *selection.Facts, flag medium.InstanceFlags) bool {
	return slices.ContainsFunc(f.Members, func(m *medium.Instance) bool { return m.Flags.Has(flag) })
}

// blockerFor returns a hold that would keep a node from starting even if the holder stopped, preferring one that is not
// transient, or nil. The holder's running members do not count; one that it failed to stop does.
func (v *view) blockerFor(node routerid.ID) (first *blocker) {
	for k := range v.blockers {
		b := &v.blockers[k]
		unclear := b.node == v.unclear
		switch {
		case b.node == v.holder && !unclear && b.transient() || b.node == node:
		case b.hold.HandsOver() && v.holder != 0 && anyHasFlag(v.of(v.holder), medium.Unreached): // that move will not end
		case first == nil, first.transient() && !b.transient(), first.transient() == b.transient() && b.node < first.node:
			first = b
		}
	}
	return first
}

// blockerFor is like view.blockerFor, but also counts services that could not be stopped on this node.
func (n *Node) blockerFor(u *unit, node routerid.ID) *blocker {
	for _, i := range u.members {
		if i.state == service.FailedHeld && !i.released() && node != n.opt.RouterID {
			return &blocker{node: n.opt.RouterID, service: i.spec.Name, hold: membership.Reported(n.opt.RouterID, i.state)}
		}
	}
	for _, b := range n.orphansIn(u) {
		if b.State == service.FailedHeld && node != n.opt.RouterID {
			return &blocker{node: n.opt.RouterID, service: b.Service, hold: membership.Reported(n.opt.RouterID, b.State)}
		}
	}
	return u.view.blockerFor(node)
}

// unreached reports whether this node cannot announce all addresses of the unit, or a ranking check is down.
func (v *view) unreached() bool { return v.self >= 0 && v.order[v.self].Unreached }

// served reports whether another node holds the unit, and clients are served there.
func (v *view) served() bool { return v.holder != 0 && !v.holderUnreached() }

// healthyHolder returns the other node that runs the unit and serves its clients, or 0.
func (v *view) healthyHolder() routerid.ID {
	members := v.of(v.holder).Members
	failing := func(m *medium.Instance) bool {
		return m.Failed() || m.Health == service.Down && m.State == service.Started
	}
	if !v.served() || !startedIn(members) || slices.ContainsFunc(members, failing) {
		return 0
	}
	return v.holder
}

// holderUnreached is unreached for the holder.
func (v *view) holderUnreached() bool {
	return slices.ContainsFunc(v.order, func(c selection.Candidate) bool { return c.Node == v.holder && c.Unreached })
}

// anycastHolder returns another node on which the unit is active as an anycast service, or 0.
func (v *view) anycastHolder() routerid.ID {
	for _, f := range v.facts[1:] {
		if v.active(f.Node) && f.Members[0].Anycast.Min > 0 {
			return f.Node
		}
	}
	return 0
}

// byPreference reports whether this node outranks the holder only by preference or configuration, rather than by an
// operator's command, a drain or a failure.
func (n *Node) byPreference(u *unit) bool {
	v := &u.view
	for k := range v.order {
		if v.order[k].Node == v.holder && v.self >= 0 {
			_, rule := selection.Compare(&v.order[v.self], &v.order[k])
			return rule >= selection.RuleConfig
		}
	}
	return false
}

// recordOn returns a node's record of the service, or an empty one.
func (i *instance) recordOn(node routerid.ID) *medium.Instance {
	for _, m := range i.unit.view.of(node).Members {
		if m.Service == i.spec.Name {
			return m
		}
	}
	return &medium.Instance{}
}

// isUnannounced reports whether instances have addresses, and announce none of them.
func isUnannounced(members []*medium.Instance) bool {
	hasAddresses := func(m *medium.Instance) bool { return len(m.Addresses) > 0 }
	isAnnounced := func(m *medium.Instance) bool { return m.Flags.Has(medium.Announced) }
	return slices.ContainsFunc(members, hasAddresses) && !slices.ContainsFunc(members, isAnnounced)
}
