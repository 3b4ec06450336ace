package daemontest

import (
	"slices"
	"time"

	"srr/internal/platform/platformtest"
)

const (
	// slowStart and slowStop are the times on an overloaded host, well within the timeouts.
	slowStart = 3 * time.Second
	slowStop  = time.Second
	// longStop is within the timeout of a stop, but outlasts a lease.
	longStop    = 15 * time.Second
	lateFailure = 4 * time.Second
)

// illnesses are the verbs under which a server cannot start a service.
var illnesses = []string{"break", "late-failure", "preflight-fails", "wrong", "wrong-everywhere", "false-alarm", "bad-edit"}

// failedAttempt is the cost of a start that fails, and failedTrial that of one whose check never passes.
var failedAttempt = fixed(overhead)

func failedTrial(f Features) time.Duration { return startFailure(f) + checkInterval + overhead }

var programFaults = []*verb{
	{name: "die", detection: atOnce, ofService: true, do: die},
	{
		name:      "dependency-dies",
		applies:   func(f Features) bool { return f.Groups },
		detection: atOnce,
		ofService: true,
		do:        func(s *step) { s.node.Host.Crash(s.service.dependency()) },
	},
	{name: "hang", detection: hungCheck, ofService: true, do: hang},
	behaves(verb{name: "slow", cost: fixed(slowStart + slowStop)}, func(b *platformtest.Behavior) {
		b.StartTime = max(b.StartTime, slowStart)
		b.StopTime = max(b.StopTime, slowStop)
	}),
	behaves(verb{name: "slow-stop", cost: fixed(longStop)}, func(b *platformtest.Behavior) { b.StopTime = longStop }),
	behaves(
		verb{name: "stop-fails", detection: atOnce, isLatent: true},
		func(b *platformtest.Behavior) { b.StopFails = true },
	),
	behaves(
		verb{name: "break", detection: atOnce, cost: failedAttempt, isLatent: true, do: breakProgram},
		func(b *platformtest.Behavior) { b.Broken = true },
	),
	behaves(
		verb{name: "late-failure", detection: atOnce, cost: fixed(lateFailure), isLatent: true},
		func(b *platformtest.Behavior) {
			b.Broken = true
			b.StartTime = lateFailure
		},
	),
	behaves(verb{name: "preflight-fails", detection: atOnce, cost: failedAttempt}, func(b *platformtest.Behavior) {
		b.Broken = true
		b.PreflightFails = true
	}),
	behaves(verb{name: "wrong", detection: failedCheck, cost: failedTrial, isLatent: true, ofProxy: true}, respondWrongly),
	behaves(
		verb{name: "wrong-everywhere", detection: failedCheck, isLatent: true, ofProxy: true, onAllServers: true},
		respondWrongly,
	),
	behaves(
		verb{name: "false-alarm", detection: failedCheck, cost: failedTrial, isLatent: true, ofProxy: true},
		func(b *platformtest.Behavior) { b.CheckFails = true },
	),
}

// behaves completes a verb that changes a program until its repair.
func behaves(v verb, behavior func(*platformtest.Behavior)) *verb {
	v.ofService = true
	v.behavior = behavior
	v.repair = undo(updatePrograms)
	if v.do == nil {
		v.do = updatePrograms
	}
	return &v
}

func respondWrongly(b *platformtest.Behavior) { b.Wrong = true }

// updatePrograms gives the programs of a service all their outstanding faults.
func updatePrograms(s *step) {
	defer s.judge.lock()()
	for _, m := range s.site.servers {
		b := s.site.healthyBehavior()
		for _, fault := range s.judge.steps {
			if fault.behavior != nil && fault.service == s.service && fault.hits(m) && fault.isOutstanding() {
				fault.behavior(&b)
			}
		}
		s.service.setBehavior(m.Host, b)
	}
}

func die(s *step) {
	isStarting := func(start platformtest.Event) bool {
		return start.Host == s.node.Host && time.Since(start.At) < usualBehavior.StartTime
	}
	unlock := s.judge.lock()
	s.failsStart = slices.ContainsFunc(s.judge.services[s.service.id].programs, isStarting)
	unlock()
	crash(s)
}

func crash(s *step) { s.node.Host.Crash(s.service.nameOn(s.node.Host)) }

func hang(s *step) { s.node.Host.Hang(s.service.nameOn(s.node.Host)) }

func breakProgram(s *step) {
	updatePrograms(s)
	crash(s)
}
