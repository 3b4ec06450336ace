package node

import (
	"slices"

	"srr/internal/service"
)

// settle evaluates units until nothing changes any more.
func (n *Node) settle() {
	n.handlePeerEvents()
	n.runTimers()
	n.decide(nil, n.checkNode)
	n.peers.RunTimers()
	n.handlePeerEvents()
	n.checkDaemonStop()
	for round := 0; len(n.schedule.due) > 0; round++ {
		if round > maxRounds {
			n.suspendUnsettled()
			break
		}
		for _, u := range n.schedule.take() {
			n.decide(u, func() { n.evaluate(u) })
		}
		n.handlePeerEvents()
		n.checkDaemonStop()
		n.offerStartSlot()
	}
	n.checkClashes()
	n.emitAlarmChanges(&n.journal.alarms, n.ownAlarms())
}

// checkNode reevaluates the node-wide state.
func (n *Node) checkNode() {
	n.checkWallClock()
	n.checkCutOff()
	n.checkGate()
	n.checkDuplicate()
	n.checkOrphans()
	n.checkProbingPeers()
	if c := &n.condition; c.stalledUntil != 0 && n.passed(c.stalledUntil) {
		c.stalledUntil = 0
		n.stale = true
	}
	n.journal.rejections.expire(n.clock)
}

// at sets the current time.
func (n *Node) at(now Now) {
	n.now = now
	n.clock.Set(now.Boot)
}

// evaluate ranks a unit and advances each of its instances by one step. Any change marks the unit again. Each phase reads
// what the earlier ones have written.
func (n *Node) evaluate(u *unit) {
	n.schedule.timers.Clear(u)
	n.stale = true
	n.rank(u)
	n.remember(u)
	n.negotiate(u)
	n.recover(u)
	for _, i := range u.members {
		n.supervise(i)
	}
	u.inPrecheck = slices.ContainsFunc(u.members, (*instance).prechecksAddresses)
	for _, other := range u.antiAffinity.avoidedBy {
		n.noteColocation(other)
	}
}

// rank builds u.view, and changes the state of no instance. Doubts and failed trials are weighed against the other nodes,
// and affect this node's rank in turn.
func (n *Node) rank(u *unit) {
	n.noteAliases(u)
	n.noteColocation(u)
	n.rankNodes(u)
	byDoubt := n.weighDoubts(u)
	byTrial := n.weighFailedTrial(u)
	if byDoubt || byTrial {
		n.rankNodes(u)
	}
}

// remember keeps what later decisions need from this view.
func (n *Node) remember(u *unit) {
	u.noteServer()
	n.noteHolder(u)
	n.noteLANs(u)
	n.noteAhead(u)
	n.noteRecall(u)
	n.notePeerLinkFailure(u)
}

// negotiate advances what this node and its peers agree on through their records. The last four steps may each replace
// the claim, and the later ones read it.
func (n *Node) negotiate(u *unit) {
	n.stepOverlap(u)
	n.finishMove(u)
	n.answerRival(u)
	n.giveUpClaim(u)
	n.claimLate(u)
	n.drawLot(u)
}

// recover unblocks a unit that no node starts. A resumption comes last, since a request to be fenced prevents it.
func (n *Node) recover(u *unit) {
	n.confirmExpiredHolds(u)
	n.lastResort(u)
	n.stopStrays(u)
	n.stepStopFailure(u)
	n.stepResume(u)
}

// supervise decides what an instance should do, advances it, and derives the rest from its new state.
func (n *Node) supervise(i *instance) {
	n.notePlaced(i)
	n.stepChange(i)
	n.stepAnycast(i)
	n.stepTrial(i)

	n.advance(i)

	n.planProbe(i)
	n.noteHungStop(i)
	n.stepDisruption(i)
	n.updateAlarms(i)
	n.setOutputTimers(i)
	i.record.due = true
}

// advance makes at most one transition of an instance. The event that it waits for will mark its unit.
func (n *Node) advance(i *instance) {
	switch i.state {
	case service.Disabled, service.Inactive, service.Refused:
		n.advanceInactive(i)
	case service.Injected:
		n.advanceInjected(i)
	case service.Stopped:
		n.advanceStopped(i)
	case service.Starting:
		n.advanceStarting(i)
	case service.Started:
		n.advanceStarted(i)
	case service.Stopping:
		n.advanceStopping(i)
	case service.FailedReleased, service.FailedHeld:
		n.advanceFailed(i)
	case service.Deactivated:
		n.advanceDeactivated(i)
	}
	n.nextNotification(i)
	n.nextPublish(i)
}
