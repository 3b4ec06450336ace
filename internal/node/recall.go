package node

import (
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node/selection"
	"srr/internal/routing/uplink"
)

// The ranking recalls a drained node while clients reach no other one. This file keeps a short or repeated fault from
// moving a unit there and back (docs/internals/decisions/placement.md).

const (
	// recallAfter outlasts a link that renegotiates, and the skew between the ports of a switch that has rebooted.
	recallAfter = 10 * time.Second
	// recallOutlasts is how long after the repair the unit stays. A routing session may need that long.
	recallOutlasts = time.Minute
)

const recallLingers = "it leaves the drained node when the path of the next one has been stable for a minute"

// recall is the latest period in which the ranking has recalled a drained node.
type recall struct {
	since      time.Duration        // 0: it is over
	holder     routerid.ID          // the recalled node, for as long as it holds the unit and is drained
	staysUntil time.Duration        // with that holder
	move       medium.IntentVersion // the latest when it ended; an operator's newer move does not wait
}

func (n *Node) noteRecall(u *unit) {
	v, r := &u.view, &u.recall
	isRecalled := slices.ContainsFunc(v.order, func(c selection.Candidate) bool { return c.IsRecalled })
	if r.since != 0 && !isRecalled {
		r.staysUntil = n.now.Boot + recallOutlasts
		r.move = u.intent.Version
	}
	n.noteSince(&r.since, isRecalled)
	isKept := func(c selection.Candidate) bool {
		return c.Hold != selection.HoldsNothing && c.Drained && (c.IsRecalled || c.Node == r.holder)
	}
	k := slices.IndexFunc(v.order, isKept)
	r.holder = 0
	if k >= 0 {
		r.holder = v.order[k].Node
	}
}

// staysOn reports whether the unit remains on a drained node, although the fault for which that was recalled has ended.
func (n *Node) staysOn(u *unit, holder routerid.ID) bool {
	isOrdered := u.view.order[0].MoveTarget && u.intent.Version != u.recall.move
	return u.recall.holder == holder && !isOrdered && n.before(u.recall.staysUntil)
}

// recallUnsettled delays the move to a recalled node, and the move back. A new srrd does not know of a recall, and
// waits only for the first test of its path.
func recallUnsettled(n *Node, u *unit) objection {
	v := &u.view
	if v.holder == 0 {
		return objection{}
	}
	if v.order[v.self].IsRecalled && !v.candidate(v.holder).IsRecalled {
		return objectIf(n.before(u.recall.since+recallAfter), "this node is drained, and the fault of the holder may be brief")
	}
	if !v.candidate(v.holder).Drained || n.isFailover(u) {
		return objection{}
	}
	if n.staysOn(u, v.holder) {
		return objection{detail: recallLingers}
	}
	isUntested := u.anyPath(func(p uplink.Path) bool { return !p.MayFailBack() }) && n.before(n.gate.openedAt+pathSettles)
	return objectIf(isUntested, "this node is still testing whether clients reach it")
}
