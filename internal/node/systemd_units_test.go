package node_test

import (
	"slices"
	"testing"
	"time"

	"srr/internal/alarm"
	"srr/internal/node"
	"srr/internal/service"
)

func TestRequestedStopUsesNoRestart(t *testing.T) {
	w, out := serving(func(s *service.Spec) { s.Restarts = 1 })
	for range 6 {
		w.hosts["n1"].step(node.Died{Service: "web", Requested: true})
		w.commands("run 5s; check n1 web up")
	}
	w.commands("die n1 web; run 1s")
	if got := stateOf(w.hosts["n1"], "web"); got != service.Started {
		t.Errorf("web is %v, want it restarted in place:\n%s", got, out)
	}
}

func TestOnlyALoopOfRequestedStopsFailsOver(t *testing.T) {
	for pause, wantMove := range map[time.Duration]bool{10 * time.Second: true, 2 * time.Minute: false} {
		w, out := serving(func(s *service.Spec) { s.Restarts = 1 })
		hasMoved := false
		for k := 0; k < 15 && !hasMoved; k++ {
			w.hosts["n1"].step(node.Died{Service: "web", Requested: true})
			w.commands("run 5s; check n1 web up")
			hasMoved = stateOf(w.hosts["n2"], "web") == service.Started
			w.run(pause)
		}
		if hasMoved != wantMove {
			t.Errorf("with %v between the stops, a failover is %t, want %t:\n%s", pause, hasMoved, wantMove, out)
		}
	}
}

func TestCrashLoopRaisesAnAlarm(t *testing.T) {
	w, out := serving(func(*service.Spec) {})
	h := w.hosts["n1"]
	isRaised := func() bool {
		return slices.ContainsFunc(h.core.Alarms(), func(a node.Alarm) bool { return a.Code == alarm.CrashLoop })
	}
	for k, want := range []bool{false, false, true, true} {
		h.step(node.Crashed{Service: "web"})
		w.run(10 * time.Second)
		if got := isRaised(); got != want {
			t.Errorf("after crash %d the alarm is %t, want %t:\n%s", k+1, got, want, out)
		}
	}
	w.run(11 * time.Minute)
	if isRaised() {
		t.Error("the alarm stays, want it to end with the window")
	}
}

func TestOnlyAPlannedMoveWaitsForAJob(t *testing.T) {
	for name, event := range map[string]func(*world){
		"the job ends":     func(w *world) { w.hosts["n1"].step(node.JobChanged{Service: "web"}) },
		"the program dies": func(w *world) { w.commands("die n1 web") },
		"the host dies":    func(w *world) { w.commands("power-off n1") },
	} {
		w, out := serving(func(s *service.Spec) { s.Restarts = 0 })
		w.hosts["n1"].step(node.Report{})
		w.hosts["n1"].step(node.JobChanged{Service: "web", Job: service.JobRuns})
		w.commands("run 1s; do n1 drain; run 1m")
		if got := stateOf(w.hosts["n1"], "web"); got != service.Started {
			t.Fatalf("web is %v on n1 during its job, want it started:\n%s", got, out)
		}
		event(w)
		w.run(10 * time.Second)
		if got := stateOf(w.hosts["n2"], "web"); got != service.Started {
			t.Errorf("%s: web is %v on n2, want it started:\n%s", name, got, out)
		}
	}
}

func TestJobsWithoutAPauseLetTheirGroupMove(t *testing.T) {
	w, out := serving(func(*service.Spec) {})
	h := w.hosts["n1"]
	h.step(node.Report{})
	for _, job := range []service.Job{service.JobRuns, service.JobRunsAgain, service.JobRunsAgain} {
		h.step(node.JobChanged{Service: "web", Job: job})
	}
	w.commands("run 20s; do n1 drain; run 1m")
	if got := stateOf(h, "web"); got != service.Started {
		t.Fatalf("web is %v on n1 in the middle of a run, want it started:\n%s", got, out)
	}
	h.step(node.JobChanged{Service: "web", Job: service.JobRunsAgain})
	w.run(10 * time.Second)
	if got := stateOf(w.hosts["n2"], "web"); got != service.Started {
		t.Errorf("web is %v on n2 after that run, want it started:\n%s", got, out)
	}
}

func TestStrictGroupServesDuringALateJob(t *testing.T) {
	for _, end := range []string{"lease n1 web,job ending 1", "die n1 web", "do n1 stop g"} {
		w, out := play("hosts n1 n2; service web group=g strict pref=n1:200; service job group=g strict resource deps=web pref=n1:200")
		w.commands("boot; run 5s; lease n1 web,job held 1; run 5s; behave n1 job stop hang")
		h := w.hosts["n1"]
		h.step(node.JobChanged{Service: "job"})
		w.commands("do n1 drain; run 3s")
		if h.core.Output().Calls["job"].JobTimeout == 0 {
			t.Fatalf("no stop waits for the job, want one:\n%s", out)
		}
		if !h.core.Output().Routes["web"].Announce {
			t.Fatalf("web is withdrawn during the job, want it announced:\n%s", out)
		}
		w.commands(end + "; run 1s")
		if got := stateOf(h, "web"); got == service.Started {
			t.Errorf("%s: web is still started, want it to stop:\n%s", end, out)
		}
	}
}
