package node_test

import (
	"strings"
	"testing"
	"time"

	"srr/internal/node"
	"srr/internal/service"
)

// serving returns a world in which n1 serves web, and n2 is ready. Edit changes the service, whose timeouts are 30 s.
func serving(edit func(*service.Spec)) (*world, *strings.Builder) {
	w, out := play("hosts n1 n2; service web check pref=n1:200")
	for _, name := range w.names {
		s := w.specs[name]["web"]
		edit(&s)
		w.specs[name]["web"] = s
	}
	w.commands("boot; run 5s; check n1 web up")
	return w, out
}

func (w *world) commands(lines string) {
	for line := range strings.SplitSeq(lines, ";") {
		w.command(line)
	}
}

// TestRestartGetsOneStartTimeout: the program never finishes its start, while a standby is ready.
func TestRestartGetsOneStartTimeout(t *testing.T) {
	for name, edit := range map[string]func(*service.Spec){
		"a script": func(*service.Spec) {},
		"a unit without a limit, and timeouts.start": func(s *service.Spec) {
			s.OwnTimeout[service.Restart] = true
			s.Timeout[service.Restart] = time.Hour
		},
	} {
		w, out := serving(edit)
		w.commands("behave n1 web restart hang; die n1 web; run 1s; stopped n1 web; run 28s")
		if got := stateOf(w.hosts["n1"], "web"); got != service.Started {
			t.Errorf("%s: web is %v within its start timeout, want it started:\n%s", name, got, out)
		}
		w.run(3 * time.Second)
		if got := stateOf(w.hosts["n2"], "web"); got != service.Started {
			t.Errorf("%s: web is %v on n2 after the start timeout, want it started:\n%s", name, got, out)
		}
	}
}

// TestTimeoutOfStartIsReportedByRunner: only the runner's report has the program's last line of output.
func TestTimeoutOfStartIsReportedByRunner(t *testing.T) {
	for delay, want := range map[time.Duration]string{
		4 * time.Second: "start timed out: killed",
		time.Hour:       "start timed out: start did not finish within timeouts.start",
	} {
		w, out := play("hosts n1; service web; behave n1 web start hang; boot")
		w.reportsTimeoutAfter = delay
		w.run(45 * time.Second)
		if !strings.Contains(out.String(), want) {
			t.Errorf("the runner reports after %v: want %q, got:\n%s", delay, want, out)
		}
	}
}

// TestStartByOthersIsBounded: systemd never finishes a restart that an administrator has asked for.
func TestStartByOthersIsBounded(t *testing.T) {
	for own, want := range map[bool]service.State{true: service.Stopped, false: service.Started} {
		w, out := serving(func(s *service.Spec) { s.OwnTimeout[service.Start] = own })
		for range 100 {
			w.commands("starting n1 web; run 1s; check n1 web down")
		}
		if got := stateOf(w.hosts["n2"], "web"); got != want {
			t.Errorf("with the unit's own timeout %t: web is %v on n2, want %v:\n%s", own, got, want, out)
		}
	}
}

// TestStopByOthersAfterOldRestarts: systemd's work on the stop job must not revive the restarts outside the window.
func TestStopByOthersAfterOldRestarts(t *testing.T) {
	w, out := serving(func(s *service.Spec) { s.Restarts = 1 })
	w.commands("die n1 web; run 1s; check n1 web up; run 11m; starting n1 web; die n1 web; run 1s")
	if got := stateOf(w.hosts["n1"], "web"); got != service.Started {
		t.Errorf("web is %v, want it restarted in place:\n%s", got, out)
	}
}

// TestPendingProbeAtStartup: a probe that needs more time delays the activation, and causes no stop.
func TestPendingProbeAtStartup(t *testing.T) {
	for finding, want := range map[node.Finding]service.Primitive{node.NotRunning: service.Activate, node.Running: service.Stop} {
		w, _ := play("hosts n1; service db verified")
		o := w.hosts["n1"].options()
		o.Found = map[string]node.Found{"db": {Pending: true}}
		core := node.New(w.time(), o)
		if c, calls := core.Output().Calls["db"]; calls {
			t.Errorf("%v is called before the probe has returned, want no call", c.Primitive)
		}
		probe := core.Output().Probes["db"]
		if !probe.First {
			t.Fatalf("the probe is %+v, want a first one", probe)
		}
		core.Step(w.time(), node.Probed{Service: "db", ID: probe.ID, Finding: finding})
		if got := core.Output().Calls["db"].Primitive; got != want {
			t.Errorf("finding %d is followed by %v, want %v", finding, got, want)
		}
	}
}

// TestSlowProbeFindsStrayAtStartup: the start of srrd stops any stray, however long its probe takes.
func TestSlowProbeFindsStrayAtStartup(t *testing.T) {
	w, _ := play("hosts n1; service web")
	o := w.hosts["n1"].options()
	o.Found = map[string]node.Found{"web": {Pending: true}}
	core := node.New(w.time(), o)
	core.Step(w.time(), node.Probed{Service: "web", ID: core.Output().Probes["web"].ID, Finding: node.Running})
	if got := core.Output().Calls["web"].Primitive; got != service.Stop {
		t.Errorf("the probe is followed by %v, want %v", got, service.Stop)
	}
}

// TestFirstCheckReplacesSlowProbe: a service that has ended during a restart of srrd does not get `fall` checks.
func TestFirstCheckReplacesSlowProbe(t *testing.T) {
	for _, byCheck := range []bool{false, true} {
		w, _ := play("hosts n1 n2; service web pref=n1:200; boot; run 10s")
		h := w.hosts["n1"]
		o := h.options()
		saved, err := node.Decode(h.saved)
		if err != nil {
			t.Fatal(err)
		}
		o.Saved = saved
		o.Found = map[string]node.Found{"web": {Running: true, Assumed: true, ByCheck: byCheck, Announced: h.announced["web"]}}
		core := node.New(w.time(), o)
		core.Step(w.time(), node.Checked{Service: "web", Health: service.Unknown, Last: service.Down})
		if recovers := !core.Output().Watch["web"]; recovers != byCheck {
			t.Errorf("ByCheck is %t: the service is recovered: %t, want the same", byCheck, recovers)
		}
	}
}
