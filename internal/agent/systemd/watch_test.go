package systemd

import (
	"math"
	"testing"
	"time"

	"srr/internal/agent"
)

// TestStartTimeoutPasses: it begins anew only while systemd bounds the start itself. Each unit has been in its state
// for an hour.
func TestStartTimeoutPasses(t *testing.T) {
	for name, c := range map[string]struct {
		unit            state
		reported, fresh bool
	}{
		"a start":                   {state{active: "activating", kind: "notify"}, true, true},
		"a stop":                    {state{active: "deactivating", kind: "notify"}, true, false},
		"a wait for another job":    {state{active: "inactive", kind: "notify"}, true, false},
		"a oneshot without a limit": {state{active: "activating", kind: "oneshot", remains: true, starts: math.MaxUint64}, true, false},
		"a periodic task":           {state{active: "activating", kind: "oneshot", triggers: []string{"a.timer"}}, false, false},
	} {
		var starts []agent.Start
		a := &Agent{Restarting: func(s agent.Start) { starts = append(starts, s) }}
		c.unit.job = 1
		c.unit.changedAt = monotonic() - time.Hour
		a.reportStarts(members{c.unit})
		if reported := len(starts) > 0; reported != c.reported {
			t.Errorf("%s: reported is %t, want %t", name, reported, c.reported)
		}
		if fresh := len(starts) > 0 && starts[0].Ago < time.Hour; fresh != c.fresh {
			t.Errorf("%s: %+v, want a fresh timeout to be %t", name, starts, c.fresh)
		}
	}
}

// TestRestartAfterTheQueryIsNoDeath: the control group of a part is read later than its state, and is empty by then.
func TestRestartAfterTheQueryIsNoDeath(t *testing.T) {
	a := &Agent{bus: &Bus{}}
	wrapper := state{id: "db.service", active: "active", kind: "oneshot", invocation: "1"}
	part := state{id: "db@main.service", load: "loaded", active: "active", kind: "forking", mainPID: 42}
	a.history.noteProgram(wrapper)
	if _, alive := a.decisive(members{wrapper, part}); !alive {
		t.Error("the wrapper is dead, want it alive while systemd knows the main process of its part")
	}
}

// TestLongReloadIsAJob: the short one begins in the future, so that no stall of the test makes it long.
func TestLongReloadIsAJob(t *testing.T) {
	for age, want := range map[time.Duration]bool{-time.Hour: false, 5 * time.Second: true} {
		s := state{active: "reloading", job: 1, changedAt: monotonic() - age}
		if got := s.working(); got != want {
			t.Errorf("after %v of a reload, working is %t, want %t", age, got, want)
		}
	}
}

// TestDaemonOfAPathUnitIsNoJob: a move would wait for it for ever.
func TestDaemonOfAPathUnitIsNoJob(t *testing.T) {
	units := []string{"a.service"}
	for restart, want := range map[string]int{"no": 1, "on-failure": 0} {
		m := members{{id: "a.path", parts: units, triggered: units}, {id: units[0], kind: "simple", restart: restart}}
		if got := len(m.scheduled()); got != want {
			t.Errorf("Restart=%s: %d jobs, want %d", restart, got, want)
		}
	}
}
