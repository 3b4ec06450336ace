package node

import (
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node/selection"
	"srr/internal/service"
)

// Two nodes run a unit when one has taken it over from another that was only stalled or cut off. The ranking decides
// which one stays, with one exception: a node that has stalled yields even if it is preferred, and fails back like any
// standby. Only the stalled node knows of that exception, so the other one waits for its decision. The wait also
// keeps it from yielding to the last records of a node that has rebooted since.

const (
	// answerWithin is how long a node that runs a unit waits for the decision of a better node that has reappeared.
	answerWithin = 2 * time.Second
	// missedAfter is how long a peer must have been reachable for its takeover to prove a stall that this node has not
	// noticed. After a partition, its records can take that long to arrive.
	missedAfter = 6 * time.Second
)

// contest is the state of a unit that is started both here and on a reachable node. The zero value means that it is not.
type contest struct {
	since    time.Duration
	stalled  bool                   // the rival took it over while this node was stalled
	yields   bool                   // see takenOver
	answered map[routerid.ID]uint64 // rival → incarnation whose claim was answered
}

// competes reports whether another node has started the unit, other than as an anycast instance.
func (n *Node) competes(u *unit, f *selection.Facts) bool {
	return f.Node != n.opt.RouterID && f.Reachable && startedIn(f.Members) && !u.sibling(f.Members)
}

// noteContest notes the beginning and the end of a contest.
func (n *Node) noteContest(u *unit) {
	k := slices.IndexFunc(u.view.facts, func(f selection.Facts) bool { return n.competes(u, &f) })
	switch {
	case k < 0 || !holdsStarted(u):
		u.contest = contest{}
	case u.contest.since == 0:
		// A guest whose clock stood still notices its stall only by a takeover that it has no reason for.
		rival := n.peers.Node(u.view.facts[k].Node)
		stalled := n.gate.stalled || n.now.Boot > rival.UpSince+missedAfter && u.overlap.to != rival.ID
		u.contest = contest{since: n.now.Boot, stalled: stalled}
	}
}

// takenOver reports whether the holder started the unit while this node was stalled, serves it, and ranks lower only by
// preference or claim.
func (n *Node) takenOver(u *unit) bool {
	v := &u.view
	if !u.contest.stalled || v.holder == 0 || v.outranks != 0 || v.awaited != 0 || selection.IsLot(u.claim) || !n.byPreference(u) {
		return false
	}
	return slices.ContainsFunc(v.of(v.holder).Members, func(m *medium.Instance) bool {
		later := m.Claim > u.claim || selection.IsLot(m.Claim) // a node that may be isolated defers its claim
		serves := m.State == service.Started && (len(m.Addresses) == 0 || m.Flags.Has(medium.Announced))
		return later && serves && !m.Flags.Has(medium.HandsOver)
	})
}

// yieldsAfterStall is the stop rule for takenOver.
func yieldsAfterStall(n *Node, i *instance) objection {
	if !i.unit.contest.yields {
		return objection{}
	}
	return objection{reason: service.TakenOver, detail: i.unit.view.holder.String() + " runs it"}
}

// awaitsAnswer reports whether a better node still has the claim that this node took over. It has then not seen the
// takeover, and may yield.
func (n *Node) awaitsAnswer(u *unit, better *selection.Candidate) bool {
	end := u.contest.since + answerWithin
	renewed := better.Claim > u.superseded && better.Claim >= u.claim // superseded does not outlast a restart of srrd
	if u.contest.since == 0 || n.now.Boot >= end || renewed || !startedIn(u.view.of(better.Node).Members) {
		return false
	}
	n.wakeAt(u, end)
	return true
}

// awaitsWithdrawal reports whether a preferred node may have claimed the unit only because this srrd was absent. With a
// failback delay, it withdraws that claim as soon as it sees that the unit still runs here.
func (n *Node) awaitsWithdrawal(u *unit, better *selection.Candidate) bool {
	v := &u.view
	if u.failbackDelay() == 0 || v.self < 0 || !holdsStarted(u) || startedIn(v.of(better.Node).Members) {
		return false
	}
	if _, rule := selection.Compare(better, &v.order[v.self]); rule < selection.RuleConfig {
		return false
	}
	end := n.returnedAt(better.Node) + answerWithin
	n.wakeAt(u, end)
	return !n.gate.open || n.now.Boot < end
}

// answerRival decides a contest. The winner renews its claim, once per incarnation of the rival, so that all nodes see
// which one stays.
func (n *Node) answerRival(u *unit) {
	v, c := &u.view, &u.contest
	c.yields = n.takenOver(u)
	if c.yields {
		u.yieldedAt = n.now.Boot
	}
	if c.since == 0 || c.yields || v.self < 0 || v.outranks != 0 || v.awaited != 0 {
		return
	}
	for k := range v.facts {
		f := &v.facts[k]
		if !n.competes(u, f) || !f.Known {
			continue
		}
		incarnation := n.peers.Node(f.Node).Record.Version.Incarnation
		if c.answered[f.Node] >= incarnation {
			continue
		}
		if c.answered == nil {
			c.answered = map[routerid.ID]uint64{}
		}
		c.answered[f.Node] = incarnation
		v.maxClaim++
		n.setClaim(u, v.maxClaim)
	}
}
