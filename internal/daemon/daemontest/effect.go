package daemontest

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/platform/platformtest"
)

// This file judges the rule NoEffect.

// checkEffects demands the effect of each command that is in force, once no fault stands in its way.
func (j *judge) checkEffects(o *observed) {
	for _, s := range j.steps {
		if s.lacks == nil || !s.concerns(o) || !s.isInForce() {
			continue
		}
		lack := s.lacks(s, o)
		p := s.ineffective.of(o)
		p.note(lack != "" && j.isUnhindered(o))
		earliestStop := p.began.Add(-longStop) // a slow one lasts, although that fault is repaired
		if p.hasHeldFor(j.stopAndStart(o, earliestStop) + j.site.drainTime(o.service)) {
			j.violate(NoEffect, o.id, fmt.Sprintf("%s on %s has succeeded, but %s", s.name, s.node.name, lack))
		}
	}
}

// isInForce reports whether a command has succeeded, and no later one has taken it back.
func (s *step) isInForce() bool {
	isReplaced := s.is("move", "stop") && s.judge.anyStep(func(later *step) bool {
		endsIt := later.isTakenBack && later.lastedUntil(s.beganAt)
		return later != s && later.is("move", "stop") && later.service == s.service && (endsIt || later.beganAt.After(s.beganAt))
	})
	isUndrained := s.isDrain() && s.judge.anyStep(func(other *step) bool { // One undrain ends all drains of a server.
		return other.isDrain() && other.node == s.node && other.isTakenBack && other.lastedUntil(s.beganAt)
	})
	return s.hasSucceeded && !s.isTakenBack && !isReplaced && !isUndrained
}

// isInForce reports whether a command for a server is in force, and has had the time to reach the others.
func (j *judge) isInForce(o *observed, m *member, names ...string) bool {
	return j.anyStep(func(s *step) bool {
		return s.is(names...) && s.node == m && s.concerns(o) && s.isInForce() && time.Since(s.beganAt) > overhead
	})
}

// isUnhindered reports whether all members work, and have recovered from the last fault.
func (j *judge) isUnhindered(o *observed) bool {
	recovery := joinTime + failbackDelay
	if o.strict || o.outdated {
		recovery = max(recovery, leaseExpiry(j.site.Features)+joinTime)
	}
	if o.holder != nil && j.mayBeRecalled(o.holder, pathRepair+recallOutlasts) {
		return false
	}
	for _, h := range j.hosts {
		if h.down.heldWithin(recovery) {
			return false
		}
	}
	return !j.anyStep(func(s *step) bool {
		hinders := s.isFault() || s.is("maintenance") || s.isChange()
		return hinders && s.concerns(o) && s.lastedWithin(recovery)
	})
}

// isWilling reports whether a server would take a service from another one.
func (j *judge) isWilling(o *observed, m *member) bool {
	return !j.hasFault(m, evacuations...) && !j.mayHaveFailed(o, m)
}

func lacksDrain(s *step, o *observed) string {
	hasSuccessor := s.judge.anyOther(s.node, func(m *member) bool { return s.judge.isWilling(o, m) })
	return lackIf(o.holder == s.node && hasSuccessor, "it runs there, want another server")
}

// lacksMove follows the help of move: with equal preferences, it ends when the service has arrived.
func lacksMove(s *step, o *observed) string {
	if !s.site.Preferred && o.ran.of(s.node).last.After(s.beganAt) {
		return ""
	}
	return lackIf(o.holder != s.node && s.judge.isWilling(o, s.node), "it does not run there, want it on its target")
}

func lacksStop(_ *step, o *observed) string {
	return lackIf(o.holder != nil || len(o.programs) > 0, "it runs, want it stopped")
}

func lacksRestart(s *step, o *observed) string {
	isFormer := func(start platformtest.Event) bool { return start.Service == o.name && start.At.Before(s.beganAt) }
	return lackIf(s.undisturbed && slices.ContainsFunc(o.programs, isFormer), "the former process runs, want a new one")
}

func lacksChange(_ *step, o *observed) string {
	isStale := o.holder != nil && !slices.ContainsFunc(o.programs, o.isStartOfLatest)
	return lackIf(isStale && o.program != platformtest.FailingProgram, "a former definition runs, want the new one")
}

func lackIf(lacks bool, text string) string {
	if lacks {
		return text
	}
	return ""
}

// checkStart judges a start against maintenance mode, and against a stop that all servers have heard.
func (j *judge) checkStart(o *observed, e platformtest.Event) {
	isStopped := j.anyStep(func(s *step) bool {
		return s.is("stop") && s.concerns(o) && s.undisturbed && s.isInForce() && !j.hasFaultNear(s, o)
	})
	if isStopped {
		j.violate(NoEffect, o.id, "stop has succeeded, but "+e.String()+", want it stopped")
	}
	if j.anyStep(func(s *step) bool { return s.is("maintenance") && s.node.Host == e.Host && j.freezes(s, o) }) {
		j.violate(NoEffect, o.id, "maintenance has succeeded, but "+e.String()+", want no start there")
	}
}

// freezes reports whether maintenance mode forbids the start of a service. After other faults, the node is a last resort.
func (j *judge) freezes(maintenance *step, o *observed) bool {
	isOtherFault := func(s *step) bool {
		return s != maintenance && s.lastedUntil(maintenance.beganAt) && !s.restartsDaemon && !s.is("die", "rolling-upgrade")
	}
	wasServedThere := maintenance.undisturbed && slices.Contains(maintenance.active, o)
	return wasServedThere && maintenance.isInForce() && !j.anyStep(isOtherFault)
}

// hasFaultNear reports whether a fault was still undetected at a command, or has begun while that ran.
func (j *judge) hasFaultNear(command *step, o *observed) bool {
	return j.anyStep(func(s *step) bool {
		if s == command || !s.isFault() || !s.concerns(o) {
			return false
		}
		isLater := !command.doneAt.IsZero() && s.beganAt.After(command.doneAt.Add(overhead))
		return !isLater && !s.beganAt.Add(s.detection(j.site.Features)).Before(command.beganAt)
	})
}

// servedOn lists the services that all clients reach on a server.
func (j *judge) servedOn(m *member) (served []*observed) {
	defer j.lock()()
	for _, o := range j.services {
		if o.holder == m && !o.isDown() {
			served = append(served, o)
		}
	}
	return served
}

// checkEvacuation is called when a command has reported that its node may go.
func (j *judge) checkEvacuation(s *step, served []*observed) {
	for _, o := range served {
		for began := time.Now(); j.awaitsArrival(s, o, began); {
			time.Sleep(requestInterval)
		}
	}
}

func (j *judge) awaitsArrival(s *step, o *observed, since time.Time) bool {
	defer j.lock()()
	hasArrived := o.holder != nil && o.holder != s.node
	if hasArrived || j.hasFaultNear(s, o) || j.isUnmanaged(o) {
		return false
	}
	if time.Since(since) <= j.stopAndStart(o, s.beganAt) {
		return true
	}
	j.violate(NoEffect, o.id, s.name+" on "+s.node.name+" has succeeded, want the service served elsewhere")
	return false
}

// checkSpareVote is called when a command has reported that its node may be rebooted. A pair with a storage witness
// needs no second server.
func (j *judge) checkSpareVote(s *step) {
	defer j.lock()()
	isOtherDown := func(m *member) bool { return m != s.node && !j.isUp(m) }
	isNeeded := j.site.Voters != StorageWitness && slices.ContainsFunc(j.site.members(), isOtherDown)
	for _, o := range j.services {
		if isNeeded && o.exclusive && o.holder != nil && !j.hasFaultNear(s, o) {
			j.violate(NoEffect, o.id, s.name+" on "+s.node.name+" has succeeded, want it to wait while a voter is down")
		}
	}
}

// noteStop lets the end of a stop spread among the servers.
func (j *judge) noteStop(o *observed) {
	o.unmanaged.note(j.isUnmanaged(o))
	for m := range o.stoppedOn {
		if j.anyOther(m, func(other *member) bool { return !o.stoppedOn[other] && j.hears(m, other, reconnectTime) }) {
			delete(o.stoppedOn, m)
		}
	}
}

// setStopped records that servers may obey a stop, or no longer do.
func (j *judge) setStopped(svc *service, stopped bool, on ...*member) {
	defer j.lock()()
	for _, m := range on {
		if stopped {
			j.services[svc.id].stoppedOn[m] = true
		} else {
			delete(j.services[svc.id].stoppedOn, m)
		}
	}
}
