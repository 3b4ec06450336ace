package node

import (
	"slices"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node/selection"
	"srr/internal/service"
)

// findRank finds this node's position in the ranking, the holder, and any better node that is active.
func (n *Node) findRank(u *unit) {
	v := &u.view
	v.self = slices.IndexFunc(v.order, func(c selection.Candidate) bool { return c.Node == n.opt.RouterID })
	for i := range v.order {
		c := &v.order[i]
		if i == v.self || !v.active(c.Node) || u.sibling(v.of(c.Node).Members) {
			continue
		}
		switch {
		case i > v.self || v.outranks != 0 || !c.Eligible() || holdsStarted(u) && v.partlyKnown(c.Node):
		case n.serves(u) && v.joins(c.Node):
			v.awaited = c.Node
		case n.awaitsAnswer(u, c), n.awaitsWithdrawal(u, c), n.awaitsReturnPath(u, c.Node):
			v.awaited, v.undecided = c.Node, true
		case n.before(n.retransmittedAt(u, c.Node)):
			v.awaited, v.undecided = c.Node, true
			v.winner = c.Node
		default:
			v.outranks = c.Node
		}
		if c.Hold == selection.HoldsUnit && v.holder == 0 {
			v.holder = c.Node
		}
	}
	for i := range v.unit.Elsewhere {
		e := &v.unit.Elsewhere[i]
		if s := e.Instance.State; (s == service.Starting || s == service.Started) && e.Bars(&v.facts[0]) && v.outranks == 0 {
			v.outranks = e.Node
		}
	}
}

// partlyKnown reports whether some of a node's records for the unit are missing and none of the others is started. The
// local unit keeps running until the missing records show whether that node holds it.
func (v *view) partlyKnown(id routerid.ID) bool {
	f := v.of(id)
	return f.Unknown && !startedIn(f.Members)
}

// serves reports whether clients reach the unit here, and whether it may run on another
// node meanwhile: see service.Spec.MayRunTwice.
func (n *Node) serves(u *unit) bool {
	return u.mayRunTwice() && slices.ContainsFunc(u.members, (*instance).attractsClients)
}

// joins reports whether a node has started the unit, and announces none of it until its
// join gate opens: it was cut off, or has lost its medium (docs/internals/decisions/placement.md).
func (v *view) joins(id routerid.ID) bool {
	f := v.of(id)
	return f.Flags&(medium.CutOff|medium.JoinGate) != 0 && !slices.ContainsFunc(f.Members, func(m *medium.Instance) bool {
		return m.State == service.Starting || m.Flags.Has(medium.Announced)
	})
}
