package node

import (
	"cmp"
	"slices"
	"time"

	"srr/internal/medium"
	"srr/internal/node/selection"
	"srr/internal/service"
)

// After a voluntary move, an instance is on trial until clients reach it. If they do not, it fails, so the unit
// returns, and the failure holds the move off. A holder on connected routes that falls silent begins one such move by
// failing, too, but is a candidate again as soon as another node runs the unit (docs/internals/decisions/paths.md).

const (
	// silentFor is how long the standbys must have reported an address as silent. With their three probes, that gives the
	// routers ten seconds to converge.
	silentFor = 6 * time.Second
	// silentWithFRR takes its place where srrd verifies the route itself, which takes up to 20 s. That finding comes first,
	// since it names the cause and ends with the repair.
	silentWithFRR = 22 * time.Second
	// trialFor is how long after its startup an instance can return. It covers a round of probes of 1,000 services.
	trialFor = 2 * time.Minute
	// unpublishableFor exceeds the interval and the timeout of the preflight, so that a standby's result is newer than the fault.
	unpublishableFor = 45 * time.Second
)

const noResponse = "its address does not respond to probes from the standbys"

func (n *Node) stepTrial(i *instance) {
	u := i.unit
	switch {
	case u.Anycast:
	case i.state == service.Started:
		n.watchResponses(i)
		n.watchPublishing(i)
	case i.state != service.FailedReleased || u.view.holder == 0:
	case i.failure.Code == service.FailNoResponse, i.failure.Code == service.FailTrial && (u.view.holder == u.relieved.node || u.othersAreWorse):
		n.expire(i, service.FailureExpired) // its program works, so it is a standby again
	}
}

// weighFailedTrial notes whether every other node has a fault, a failing check or a lower weight. A failed trial then holds
// this one off no longer, since that would prevent a failover. It reports whether that has changed.
func (n *Node) weighFailedTrial(u *unit) (changed bool) {
	was := u.othersAreWorse
	u.othersAreWorse = u.hasFailedTrial()
	for k := 1; u.othersAreWorse && k < len(u.view.facts); k++ {
		f := &u.view.facts[k]
		if len(f.Members) == 0 {
			u.othersAreWorse = !f.Reachable || f.Node != u.lastHolder // its srrd may be restarting
			continue
		}
		lead := n.weightLead(u, f)
		if f.Node == u.view.holder {
			u.trialLead = min(max(u.trialLead, lead), 0)
		}
		u.othersAreWorse = lead < u.trialLead || n.obstacles(u, u.view.candidate(f.Node)).Any(selection.ForHoldOff)
	}
	return u.othersAreWorse != was
}

// watchResponses gives up an instance that passes its check, and that the standbys do not reach. Nothing else
// would end that outage.
func (n *Node) watchResponses(i *instance) {
	u := i.unit
	if i.spec.Resource() {
		return
	}
	results := i.outsideResults(u.claim, n.relayedPeers(u))
	move := cmp.Or(u.moveHere(), u.commanded) // the second does not outlast a restart of srrd
	if results.Answered != (medium.Probes{}) && results.Confirmed() {
		i.serving.responded = true
		n.forgetSilence(i)
	}
	works := i.address.Announced && i.floodedHealth() != service.Down && !i.restart.due && n.gate.open
	isNew := !i.serving.responded
	isWatched := isNew && move == trialMove // the operator waits, and has chosen the moment
	limit := silentFor
	if i.address.Path.IsVerified() && !i.spec.OnLAN && !isWatched {
		limit = silentWithFRR
	}
	isUnexplained := works && !i.isDoubted() && !i.address.Path.HasFault() && results.Lost() != 0
	if !n.hasLasted(&i.serving.silentSince, isUnexplained, limit) {
		return
	}
	hasReturned := i.failure.Code == service.FailNoResponse
	staysAsOrdered := isNew && move == plainMove
	if staysAsOrdered || hasReturned {
		return
	}
	wasNoWorse := !u.relieved.silent || slices.ContainsFunc(u.view.of(u.relieved.node).Members, selection.WasUnreachable)
	lead := n.weightLead(u, u.view.of(u.relieved.node))
	isFailover := i.spec.OnLAN && lead < 0 // a filter for pings is likelier than one for a virtual IP, and the program there may be dead
	if n.isOnTrial(i) && wasNoWorse && !isFailover && n.mayGiveBack(i) {
		u.trialLead = min(lead, 0)
		n.fail(i, service.FailTrial, service.Result{Text: noResponse}, service.NotReached)
		return
	}
	if !u.Strict && i.address.Path.IsOnlyProbed() && n.mayStandBack(i) {
		n.standBack(i, noResponse)
	}
}

// isOnTrial reports whether an instance has started recently, and the standbys have not reached it yet.
func (n *Node) isOnTrial(i *instance) bool {
	return !i.serving.responded && n.before(i.since+i.spec.Timeout[service.Start]+trialFor)
}

// forgetSilence clears the failure of an instance that has returned here, and responds again.
func (n *Node) forgetSilence(i *instance) {
	if i.failure.Code == service.FailNoResponse && i.serving.publish.fault == "" {
		i.failure = failure{}
		n.saveInstance(i)
	}
}

// watchPublishing gives up an instance that cannot be published from here, and could be from a standby.
func (n *Node) watchPublishing(i *instance) {
	if n.hasLasted(&i.serving.unpublishableSince, n.isUnpublishable(i), unpublishableFor) {
		n.standBack(i, i.preflightFault)
	}
}

func (n *Node) isUnpublishable(i *instance) bool {
	fails := i.spec.PublishEvery != 0 && i.serving.publish.fault != "" && i.preflight == medium.PreflightFailed
	return fails && n.mayStandBack(i)
}

// hasLasted tracks a condition, and reports whether it has held for a time plus the tolerance.
func (n *Node) hasLasted(since *time.Duration, holds bool, d time.Duration) bool {
	n.noteSince(since, holds)
	return holds && n.passed(*since+d+n.opt.Tolerance)
}

// mayStandBack reports whether another node is ready for the service, and no node has stood back for one yet.
func (n *Node) mayStandBack(i *instance) bool {
	return !slices.ContainsFunc(i.unit.view.members, selection.WasUnreachable) && n.hasSuccessor(i, selection.ForSilence)
}

// standBack lets another node try.
func (n *Node) standBack(i *instance, why string) {
	if !n.maintenance() && i.failureMovesUnit() {
		n.fail(i, service.FailNoResponse, service.Result{Text: why}, service.NotReached)
	}
}

// mayGiveBack reports whether a failure of the instance would let the former holder take the unit back.
func (n *Node) mayGiveBack(i *instance) bool {
	couldReturn := slices.Contains(n.successors(i, selection.ForReturn), i.unit.relieved.node)
	return couldReturn && !n.maintenance() && i.failureMovesUnit()
}

// returnUnpublished gives the unit back if the first `publish` has failed. That applies to an operator's move, too, since
// the clients are still directed to the former holder.
func (n *Node) returnUnpublished(i *instance, r service.Result) bool {
	if r.Outcome == service.OK || r.Outcome == service.NotFinished || i.serving.publish.returned || !n.mayGiveBack(i) {
		return false
	}
	text := "publish " + r.Outcome.String() + ": " + r.Text
	n.fail(i, service.FailStart, service.Result{Code: r.Code, Text: text}, service.PrimitiveFailed)
	return true
}
