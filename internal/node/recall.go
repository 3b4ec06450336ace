package node

import (
	"slices"
	"time"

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

// recall is the latest period in which the ranking has recalled a drained node.
type recall struct {
	since      time.Duration // 0: it is over
	staysUntil time.Duration
}

func (n *Node) noteRecall(u *unit) {
	isRecalled := slices.ContainsFunc(u.view.order, func(c selection.Candidate) bool { return c.IsRecalled })
	if u.recall.since != 0 && !isRecalled {
		u.recall.staysUntil = n.now.Boot + recallOutlasts
	}
	n.noteSince(&u.recall.since, isRecalled)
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
	isUntested := u.anyPath(func(p uplink.Path) bool { return !p.MayFailBack() }) && n.before(n.gate.openedAt+pathSettles)
	return objectIf(isUntested || n.before(u.recall.staysUntil), "it leaves the drained node when the path of this node is stable")
}
