package resets

import (
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/node"
	"srr/sim/host"
	"srr/sim/script"
)

// stopFailure is a cluster whose disk has on-stop-failure: fence.
type stopFailure struct {
	*run
	t       *testing.T
	holder  *host.Host
	standby []*host.Host
	log     strings.Builder
}

func newStopFailure(t *testing.T, watchdog bool, more ...string) *stopFailure {
	s := &stopFailure{t: t, run: &run{random: script.Stream(1, "resets")}}
	s.trace = &s.log
	s.World = script.New(1, s.see)
	for _, line := range slices.Concat([]string{
		"router r1", "host n1 reports=once", "host n2 reports=once", "host n3 reports=once", "lan lan1 r1 n1 n2 n3",
		"quorum n1 n2 n3 lease=10s", "service disk resource strict fence",
	}, more, []string{"boot"}) {
		s.do("%s", line)
	}
	for _, h := range s.Hosts {
		if watchdog {
			h.RequireWatchdog(0)
		}
	}
	s.expect(0, true)
	s.holder = s.run.holder()
	s.standby = slices.DeleteFunc(slices.Clone(s.Hosts), func(h *host.Host) bool { return h == s.holder })
	return s
}

// breakDisk makes the stop fail on a host, and gives it a reason to stop.
func (s *stopFailure) breakDisk(h, to *host.Host) {
	s.do("behave %s disk stop fail", h.Name)
	s.do("do %s move disk %s", h.Name, to.Name)
}

// expect waits, and checks the number of resets so far, and whether the disk is in service.
func (s *stopFailure) expect(resets int, started bool) {
	s.t.Helper()
	s.wait(3 * time.Minute)
	h := s.run.holder()
	if is := h != nil && h != s.holder; s.violation != "" || s.resets() != resets || is != started {
		s.t.Fatalf("%d resets, started: %t, violation: %q\n%s", s.resets(), is, s.violation, &s.log)
	}
}

// says checks the alarms of a host.
func (s *stopFailure) says(h *host.Host, text string) {
	s.t.Helper()
	for _, a := range h.Core().Alarms() {
		if strings.Contains(a.Text, text) {
			return
		}
	}
	s.t.Errorf("no alarm of %s says %q: %v\n%s", h.Name, text, h.Core().Alarms(), &s.log)
}

// TestStopFailureResetsOneNode: a stop that fails everywhere costs one reset, until an operator clears the failure.
func TestStopFailureResetsOneNode(t *testing.T) {
	s := newStopFailure(t, true)
	first := s.holder
	s.breakDisk(first, s.standby[0])
	s.expect(1, true)

	s.holder = s.standby[0]
	s.do("kill %s srrd", s.holder.Name)
	s.wait(time.Minute)
	s.breakDisk(s.holder, s.standby[1])
	s.expect(1, false)
	s.says(s.holder, first.Name+" has already asked to be fenced")

	reply, err := first.Do(node.Command{Verb: node.Clear, Subject: "disk"})
	if err != nil || !strings.Contains(reply, "may now be fenced") {
		t.Errorf("clear does not warn of the next reset: %q, %v", reply, err)
	}
	s.expect(2, true)
}

// TestStopFailureDoesNotLoop: the node that was reset is not reset again.
func TestStopFailureDoesNotLoop(t *testing.T) {
	s := newStopFailure(t, true)
	s.breakDisk(s.holder, s.standby[0])
	s.expect(1, true)
	s.wait(15 * time.Minute) // the failure times out
	for _, verb := range []string{"deactivate", "activate"} {
		for _, h := range s.standby {
			s.do("do %s %s disk", h.Name, verb)
		}
		s.expect(1, false)
	}
	s.do("behave %s disk stop fail", s.holder.Name)
	s.do("do %s drain", s.holder.Name)
	s.expect(1, false)
	s.says(s.holder, s.holder.Name+" has already asked to be fenced")
}

func TestStopFailureBlocks(t *testing.T) {
	for reason, prepare := range map[string]func(s *stopFailure){
		"an operator has stopped": func(s *stopFailure) { s.do("do %s stop disk", s.holder.Name) },
		"maintenance mode":        func(s *stopFailure) { s.do("do %s maintenance on", s.holder.Name) },
		"no standby is ready": func(s *stopFailure) {
			for _, h := range s.standby {
				s.do("do %s deactivate disk", h.Name)
			}
		},
		"no majority without it": func(s *stopFailure) { s.standby[1].PowerOff() },
		"could take over web": func(s *stopFailure) {
			for _, h := range s.standby {
				s.do("do %s deactivate web", h.Name)
			}
		},
		"nor an armed watchdog": nil,
	} {
		t.Run(reason, func(t *testing.T) {
			s := newStopFailure(t, prepare != nil, "service web verified")
			s.do("do %s move web %[1]s", s.holder.Name)
			s.wait(time.Minute)
			if strings.Contains(reason, "majority") { // the standby reports its voters once a minute
				prepare(s)
				s.wait(2 * time.Minute)
			}
			s.breakDisk(s.holder, s.standby[0])
			s.wait(3 * time.Second)
			if prepare != nil {
				prepare(s)
			}
			s.expect(0, false)
			s.says(s.holder, reason)
		})
	}
}

// TestUnstoppableStrayIsNotFenced: the service runs well elsewhere.
func TestUnstoppableStrayIsNotFenced(t *testing.T) {
	s := newStopFailure(t, true)
	s.do("behave %s disk stop fail", s.standby[0].Name)
	s.do("stray %s disk", s.standby[0].Name)
	s.violation = "" // the stray is a second instance
	s.wait(3 * time.Minute)
	s.says(s.standby[0], "the service runs on "+s.holder.Name)
	if s.resets() > 0 {
		t.Error("a node was reset")
	}
}

// TestStopFailureInGroup: a dependent that cannot be stopped costs a reset in a move, but not after an operator's stop.
func TestStopFailureInGroup(t *testing.T) {
	s := newStopFailure(t, true, "service vg resource strict critical group=store", "service fs resource strict critical fence group=store deps=vg")
	s.do("do %s move fs %[1]s", s.holder.Name)
	s.wait(time.Minute)
	s.do("behave %s fs stop hang", s.holder.Name)
	s.do("do %s stop fs --member", s.holder.Name)
	s.expect(0, false)
	s.says(s.holder, "an operator has stopped")
	s.do("do %s run fs", s.holder.Name)
	s.expect(1, true)
	if !s.standby[0].Runs("fs") && !s.standby[1].Runs("fs") {
		t.Errorf("the group has not failed over\n%s", &s.log)
	}
}

// TestSimultaneousStopFailures: of two nodes that ask at the same time, one is reset.
func TestSimultaneousStopFailures(t *testing.T) {
	s := newStopFailure(t, true, "service other resource strict fence")
	s.do("do %s move other %[1]s", s.standby[0].Name)
	s.wait(time.Minute)
	s.do("behave %s other stop fail", s.standby[0].Name)
	s.do("do %s move other %s", s.standby[0].Name, s.standby[1].Name)
	s.breakDisk(s.holder, s.standby[1])
	s.wait(3 * time.Minute)
	if s.violation != "" || s.resets() != 1 {
		t.Errorf("%d resets, violation: %q\n%s", s.resets(), s.violation, &s.log)
	}
}
