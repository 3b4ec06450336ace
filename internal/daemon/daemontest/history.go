package daemontest

import (
	"slices"
	"time"
)

// This file keeps the judge's record of the steps.

func (j *judge) beginStep(s *step) {
	j.beginRepair()
	defer j.lock()()
	s.beganAt = time.Now()
	j.steps = append(j.steps, s)
	for _, o := range j.services {
		if o.runsOn(s.node.Host) {
			s.active = append(s.active, o)
		}
	}
}

// beginRepair judges what has happened so far, and lets each reason for an interruption count once more.
func (j *judge) beginRepair() {
	j.request()
	defer j.lock()()
	for _, o := range j.services {
		clear(o.spent)
	}
}

// noteDone is called when the verb of a step has returned. A refused command excuses nothing from then on.
func (j *judge) noteDone(s *step) {
	j.request()
	defer j.lock()()
	s.doneAt = time.Now()
	s.hasSucceeded = s.code == 0
	if s.isRefused() {
		j.steps = slices.DeleteFunc(j.steps, func(other *step) bool { return other == s })
	}
}

func (j *judge) takeBack(s *step) {
	j.beginRepair()
	defer j.lock()()
	s.isTakenBack = true
}

func (j *judge) endStep(s *step) {
	defer j.lock()()
	s.repairedAt = time.Now()
}

func (j *judge) noteRecovery() {
	defer j.lock()()
	j.recoveredAt = time.Now()
}

func (s *step) isOutstanding() bool { return s.repairedAt.IsZero() }

// lastedUntil reports whether a step was still outstanding at a time, or began later.
func (s *step) lastedUntil(t time.Time) bool { return s.isOutstanding() || !s.repairedAt.Before(t) }

func (s *step) lastedWithin(d time.Duration) bool { return s.lastedUntil(time.Now().Add(-d)) }

func (s *step) spans(t time.Time) bool { return s.beganAt.Before(t) && s.lastedUntil(t) }

func (s *step) overlaps(o *step) bool { return s.lastedUntil(o.beganAt) && o.lastedUntil(s.beganAt) }

func (s *step) hits(m *member) bool {
	if s.onAllServers {
		return m != s.site.witness
	}
	return s.node == m
}

// concerns reports whether a step has any bearing on a service.
func (s *step) concerns(o *observed) bool {
	if s.ofService {
		return s.service == o.service
	}
	return s.node != s.site.witness || o.strict
}

func (s *step) isFault() bool { return s.isFaultIn(s.site.Features) }

func (j *judge) anyStep(matches func(*step) bool) bool { return slices.ContainsFunc(j.steps, matches) }

// hasFault reports whether one of the verbs is outstanding on a member.
func (j *judge) hasFault(m *member, names ...string) bool {
	return j.anyStep(func(s *step) bool { return s.isOutstanding() && s.hits(m) && s.is(names...) })
}

// had reports whether one of the verbs has concerned a service on a server within the time d.
func (j *judge) had(o *observed, m *member, d time.Duration, names ...string) bool {
	return j.anyStep(func(s *step) bool { return s.is(names...) && s.hits(m) && s.concerns(o) && s.lastedWithin(d) })
}

func (j *judge) has(m *member, names ...string) bool {
	defer j.lock()()
	return j.hasFault(m, names...)
}

func (j *judge) servesAll() bool {
	defer j.lock()()
	return !slices.ContainsFunc(j.site.services, func(svc *service) bool { return j.services[svc.id].isDown() })
}

func (j *judge) isUndisturbed() bool {
	if !j.servesAll() {
		return false
	}
	defer j.lock()()
	isRecent := func(s *step) bool { return s.lastedWithin(j.site.SettleTime() - requestInterval) }
	isDown := func(m *member) bool { return !m.Running() }
	return !j.anyStep(isRecent) && !slices.ContainsFunc(j.site.members(), isDown)
}

// redefine is called before a command that changes a definition, and its result afterwards.
func (j *judge) redefine(s *step, next definition) (done func()) {
	defer j.lock()()
	o := j.services[s.service.id]
	before := *o
	former := o.definition
	o.outdated = o.outdated || former != next
	o.exclusive = o.exclusive && next.strict
	o.definition = next
	return func() {
		j.request()
		defer j.lock()()
		if s.isRefused() {
			o.outdated = before.outdated
			o.exclusive = before.exclusive
			o.definition = former
		}
		if s.code == 0 {
			o.exclusive = next.strict
		}
	}
}
