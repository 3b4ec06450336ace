//go:build lab

package systemd

import (
	"strings"
	"testing"

	"srr/internal/service"
)

// observed starts the unit, and returns a watch that has seen it run.
func (b *bench) observed(a *Agent) *watch {
	b.t.Helper()
	b.call(a, service.Start, service.OK, false, "")
	w := &watch{Agent: a, crashes: map[string]crashes{}}
	b.t.Cleanup(w.unsubscribe)
	w.observe(b.t.Context())
	return w
}

// TestRequestedStop: the unit is inactive after SIGTERM, whoever has sent it.
func TestRequestedStop(t *testing.T) {
	b := newBench(t)
	a := b.unit("asked.service", sleeps)
	for verb, want := range map[string]bool{"stop": true, "kill": false} {
		w := b.observed(a)
		systemctl(t, verb, a.unit)
		eventually(t, "the end is not seen", func() bool { return w.observe(t.Context()) != "" })
		if got := w.stopWasRequested(t.Context()); got != want {
			t.Errorf("systemctl %s: requested is %t, want %t", verb, got, want)
		}
	}
}

// TestPropagatedCrashIsNoRequest: the unit gets a stop job in both cases.
func TestPropagatedCrashIsNoRequest(t *testing.T) {
	for _, c := range []struct {
		name, tie, verb string
		want            bool
	}{{"crashed", "BindsTo", "kill", false}, {"upgraded", "Requires", "stop", true}} {
		b := newBench(t)
		base := b.unit(c.name+"-base.service", sleeps).unit
		engine := b.unit(c.name+"-engine.service", sleeps, "[Unit]", c.tie+"="+base, "After="+base).unit
		w := b.observed(b.unit(c.name+".service", sleeps, "[Unit]", "Requires="+engine, "After="+engine))
		systemctl(t, c.verb, base)
		eventually(t, "the end is not seen", func() bool { return w.observe(t.Context()) != "" })
		if got := w.stopWasRequested(t.Context()); got != c.want {
			t.Errorf("%s: requested is %t, want %t", c.name, got, c.want)
		}
	}
}

func TestRuntimeLimitIsNoCrash(t *testing.T) {
	b := newBench(t)
	a := b.unit("recycled.service", sleeps, "Restart=always", "RuntimeMaxSec=1", "RestartSec=2")
	a.Crashed = func(text string) { t.Errorf("the watch reports the crash %q, want none", text) }
	w := b.observed(a)
	eventually(t, "it is not restarted", func() bool {
		w.observe(t.Context())
		return w.crashes[a.unit].restarts > 0
	})
}

// TestListenerOnAnEphemeralPort: only its age tells it from a task that sends a datagram.
func TestListenerOnAnEphemeralPort(t *testing.T) {
	b := newBench(t)
	const start = "ExecStart=sh -c 'systemd-socket-activate -d -l 127.0.0.1:51820 true &'"
	young := b.observed(b.unit("high-port.service", "Type=oneshot", "RemainAfterExit=yes", start)).program[0]
	old := young
	old.activeSince -= presumedJobTime
	eventually(t, "a lasting socket is no listener", func() bool { return b.bus.listens(old) })
	if b.bus.listens(young) {
		t.Error("the socket of a new task is a listener, want it to count as a sender")
	}
}

func TestHiddenCrashIsReported(t *testing.T) {
	b := newBench(t)
	a := b.unit("hidden.service", sleeps, "Restart=on-failure")
	isReported := false
	a.Crashed = func(string) { isReported = true }
	w := b.observed(a)
	systemctl(t, "kill", "-s", "KILL", a.unit)
	eventually(t, "the crash is not reported", func() bool { return w.observe(t.Context()) == "" && isReported })
}

// TestProcessesOfAOneshot: only a listener can die, and only its death excuses a failure of ExecStop=.
func TestProcessesOfAOneshot(t *testing.T) {
	for name, command := range map[string]string{
		"task": "sleep 1000",
		"tcp":  "systemd-socket-activate -l 127.0.0.1:4713 true",
		"udp":  "systemd-socket-activate -d -l 127.0.0.1:4713 true",
		"unix": "systemd-socket-activate -l /run/left.sock true",
	} {
		b := newBench(t)
		listens := name != "task"
		a := b.unit("left-"+name+".service", "Type=oneshot", "RemainAfterExit=yes", "ExecStart=sh -c '"+command+" &'", "ExecStop=false")
		w := b.observed(a)
		eventually(t, name+": its sockets are misjudged", func() bool { return b.bus.listens(w.program[0]) == listens })
		w.observe(t.Context())
		systemctl(t, "kill", "-s", "KILL", a.unit)
		eventually(t, name+": it does not end", func() bool { return b.bus.empty(w.program[0]) })
		if cause := w.observe(t.Context()); (cause != "") != listens {
			t.Errorf("%s: the watch reports %q, want a death: %t", name, cause, listens)
		}
		outcome := service.Failure
		if listens {
			outcome = service.OK
		}
		b.call(a, service.Stop, outcome, listens, "")
	}
}

// TestRefusedRestartOfASocket: the package of OpenSSH restarts its socket while the service runs.
func TestRefusedRestartOfASocket(t *testing.T) {
	b := newBench(t)
	program := b.unit("refused.service", sleeps)
	b.write("refused.socket", "[Socket]\nListenStream=/run/refused.sock\n")
	w := b.observed(b.agent("refused.socket"))
	systemctl(t, "start", program.unit)
	systemctl(t, "restart", "--no-block", w.unit)
	eventually(t, "the end is not seen", func() bool { return w.observe(t.Context()) != "" })
	if !w.stopWasRequested(t.Context()) {
		t.Error("it counts as a death, want a requested stop")
	}
}

// TestErrorSurvivesRestarts: systemd gives a new invocation to the start that its limit refuses.
func TestErrorSurvivesRestarts(t *testing.T) {
	b := newBench(t)
	a := b.unit("typo.service", "ExecStart=sh -c 'echo bad line; exec sleep 1000'")
	s := b.observed(a).program[0]
	s.invocation = strings.Repeat("1", 32)
	s.restarts = 5
	eventually(t, "the error is missing", func() bool { return strings.Contains(lastLines(t.Context(), s), "bad line") })
}
