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
	if c := &n.condition; c.selfDoubtUntil != 0 && n.passed(c.selfDoubtUntil) {
		c.selfDoubtUntil, n.stale = 0, true
	}
	n.journal.rejections.expire(n.clock)
}

// at sets the current time.
func (n *Node) at(now Now) {
	n.now = now
	n.clock.Set(now.Boot)
}

// evaluate ranks a unit and advances each of its instances by one step. Any change marks the unit again.
func (n *Node) evaluate(u *unit) {
	n.schedule.timers.Clear(u)
	n.stale = true
	n.noteAliases(u)
	n.noteColocation(u)
	n.rankNodes(u)
	if byDoubt, byTrial := n.weighDoubts(u), n.weighFailedTrial(u); byDoubt || byTrial {
		n.rankNodes(u)
	}
	u.noteServer()
	n.noteHolder(u)
	n.noteLANs(u)
	n.stepOverlap(u)
	n.noteAhead(u)
	n.notePeerLinkFailure(u)
	n.finishMove(u)
	n.answerRival(u)
	n.giveUpClaim(u)
	n.claimLate(u)
	n.drawLot(u)
	n.confirmExpiredHolds(u)
	n.lastResort(u)
	n.stopStrays(u)
	n.stepStopFailure(u)
	n.stepResume(u)
	for _, i := range u.members {
		n.notePlaced(i)
		n.stepChange(i)
		n.stepAnycast(i)
		n.stepProbation(i)
		n.advance(i)
		n.planProbe(i)
		n.noteHungStop(i)
		n.stepDisruption(i)
		n.updateAlarms(i)
		n.setOutputTimers(i)
		i.record.due = true
	}
	u.onTrial = slices.ContainsFunc(u.members, (*instance).triesAddresses)
	for _, other := range u.antiAffinity.avoidedBy {
		n.noteColocation(other)
	}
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
