//go:build lab

package systemd

import (
	"context"
	"math"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"srr/internal/agent"
	"srr/internal/service"
)

// bench is the fixture for an agent.
type bench struct {
	t       *testing.T
	bus     *Bus
	timeout time.Duration // of a call
}

func newBench(t *testing.T) *bench {
	t.Helper()
	return &bench{t, hostBus(t), 20 * time.Second}
}

// unit writes a unit whose section [Service] is given, and makes its agent.
func (b *bench) unit(name string, lines ...string) *Agent {
	b.t.Helper()
	b.write(name, "[Service]\n"+strings.Join(lines, "\n")+"\n[Install]\nWantedBy=multi-user.target\n")
	return b.agent(name)
}

func (b *bench) write(name, text string) {
	b.t.Helper()
	path := "/etc/systemd/system/" + name
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		b.t.Fatal(err)
	}
	systemctl(b.t, "daemon-reload")
	b.t.Cleanup(func() {
		end(name)
		_ = os.Remove(path)
	})
}

func (b *bench) agent(name string) *Agent {
	b.t.Helper()
	a, err := New(b.bus, "web", name)
	if err != nil {
		b.t.Fatal(err)
	}
	return a
}

// call makes a call and compares its result.
func (b *bench) call(a *Agent, p service.Primitive, o service.Outcome, verified bool, text string) {
	b.t.Helper()
	req := agent.Request{Service: "web", Primitive: p, Timeout: b.timeout}
	req.Env.Addresses = []netip.Addr{netip.MustParseAddr("10.9.0.1")}
	res := a.Call(b.t.Context(), req)
	if res.Outcome != o || res.Verified != verified || !strings.Contains(res.Text, text) {
		b.t.Errorf("%s of %s: %+v, want %v, verified %v, %q", p, a.unit, res, o, verified, text)
	}
}

func (b *bench) watch(a *Agent) <-chan string {
	how := make(chan string, 1)
	go func() { how <- a.Watch(b.t.Context()).Text }()
	return how
}

// ended requires that a watch returns the wanted text.
func (b *bench) ended(how <-chan string, want string) {
	b.t.Helper()
	select {
	case text := <-how:
		if !strings.Contains(text, want) {
			b.t.Errorf("%q, want %q", text, want)
		}
	case <-time.After(30 * time.Second):
		b.t.Error("the watch did not end")
	}
}

const sleeps = "ExecStart=sleep 1000"

func TestLife(t *testing.T) {
	b := newBench(t)
	a := b.unit("life.service", sleeps, "ExecReload=true")
	b.call(a, service.Check, service.Failure, false, "inactive")
	b.call(a, service.Start, service.OK, false, "")
	b.call(a, service.Check, service.OK, false, "active")
	b.call(a, service.Reload, service.OK, false, "")
	b.call(a, service.Restart, service.OK, false, "")
	b.call(a, service.Join, service.OK, false, "")
	b.call(a, service.Status, service.OK, false, "active")
	if out := a.Outputs(); len(out) != 2 || !strings.Contains(string(out[0].Stdout), "main process") {
		t.Errorf("%q", out)
	}
	if f, err := a.Probe(t.Context()); err != nil || !f.Running {
		t.Errorf("%+v, %v", f, err)
	}
	b.call(a, service.Stop, service.OK, true, "")
	b.call(a, service.Stop, service.OK, true, "")
	if f, err := a.Probe(t.Context()); err != nil || f.Running {
		t.Errorf("%+v, %v", f, err)
	}
}

func TestFailures(t *testing.T) {
	b := newBench(t)
	b.call(b.unit("fails.service", "Type=oneshot", "ExecStart=sh -c 'exit 9'"), service.Start, service.Failure, false, "result exit-code, status 9")
	b.write("skipped.service", "[Unit]\nConditionPathExists=/none\n[Service]\n"+sleeps+"\n")
	b.call(b.agent("skipped.service"), service.Start, service.Failure, false, "not up")
	none := b.agent("none.service")
	b.call(none, service.Start, service.Failure, false, "not found")
	b.call(none, service.Stop, service.OK, true, "")
}

func TestStopIsVerified(t *testing.T) { // faults F54–F56
	b := newBench(t)
	hangs := b.unit("hangs.service", "TimeoutStopSec=infinity", `ExecStart=sh -c 'trap "" TERM; while :; do sleep 1000; done'`)
	leaves := b.unit("leaves.service", "KillMode=process", `ExecStart=sh -c 'sleep 1000 & exec sleep 2000'`)
	for _, a := range []*Agent{hangs, leaves} {
		b.call(a, service.Start, service.OK, false, "")
		eventually(t, "it does not run", func() bool { // the shell has done its work
			s, err := b.bus.state(t.Context(), a.unit)
			return err == nil && strings.Contains(systemctl(t, "status", "--no-pager", a.unit), "sleep 1000") && s.up()
		})
		hasty := bench{t, b.bus, 2 * time.Second}
		hasty.call(a, service.Stop, service.OK, true, "killed")
	}
}

// TestFailedStopCommands: which of them leave the stop unverified.
func TestFailedStopCommands(t *testing.T) {
	const oneshot = "Type=oneshot\nRemainAfterExit=yes\n"
	for name, c := range map[string]struct {
		unit     string
		verified bool
	}{
		"post":    {sleeps + "\nExecStopPost=false", false},
		"ignored": {sleeps + "\nExecStopPost=-false", true},
		"daemon":  {sleeps + "\nExecStop=false", true},
		"exit143": {`ExecStart=sh -c 'trap "exit 143" TERM; sleep 1000 & wait'`, true},
		"oneshot": {oneshot + "ExecStart=true\nExecStop=false", false},
		"hung":    {oneshot + "ExecStart=true\nExecStop=sleep 1000", false},
	} {
		b := newBench(t)
		a := b.unit(name+".service", c.unit)
		b.call(a, service.Start, service.OK, false, "")
		for range 2 {
			res := a.Call(t.Context(), agent.Request{Primitive: service.Stop, Timeout: 2 * time.Second})
			if res.Verified != c.verified {
				t.Errorf("%s: %+v, want verified %v", name, res, c.verified)
			}
		}
		b.probe(a, !c.verified)
		_ = exec.Command("systemctl", "reset-failed", a.unit).Run() // an inactive one is not loaded
		b.call(a, service.Stop, service.OK, true, "")
	}
}

// TestCrashOfAProcessThatSystemdIgnores: an init script has left a daemon behind, and its stop fails without it.
func TestCrashOfAProcessThatSystemdIgnores(t *testing.T) {
	b := newBench(t)
	a := b.unit("script.service", "Type=forking", "GuessMainPID=no", "RemainAfterExit=yes", "ExecStart=sh -c 'sleep 4712 &'", "ExecStop=pkill -xf 'sleep 4712'")
	b.call(a, service.Start, service.OK, false, "")
	how := b.watch(a)
	systemctl(t, "kill", "-s", "KILL", a.unit)
	b.ended(how, "no process of unit script.service is left")
	b.call(a, service.Stop, service.OK, true, "")
}

// TestClientOfAResourceMayEnd: a unit that is bound to a resource is not its program.
func TestClientOfAResourceMayEnd(t *testing.T) {
	b := newBench(t)
	b.write("client.service", "[Unit]\nBindsTo=resource.service\n[Service]\n"+sleeps+"\n")
	a := b.unit("resource.service", "Type=oneshot", "RemainAfterExit=yes", "ExecStart=true")
	systemctl(t, "start", "client.service")
	b.call(a, service.Start, service.OK, false, "")
	systemctl(t, "kill", "-s", "KILL", "client.service")
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
	defer cancel()
	if exit := a.Watch(ctx); exit.Text != "" {
		t.Errorf("the watch reports %q, want no death", exit.Text)
	}
}

func TestDeathIsSeenInMilliseconds(t *testing.T) {
	b := newBench(t)
	a := b.unit("death.service", sleeps)
	for try := 1; ; try++ { // a few attempts, since the machine may be busy
		b.call(a, service.Start, service.OK, false, "")
		how := b.watch(a)
		at := time.Now()
		systemctl(t, "kill", "-s", "KILL", "death.service")
		b.ended(how, "result signal")
		took := time.Since(at)
		t.Logf("seen after %v", took)
		if took < 2*time.Second {
			return
		}
		if try == 5 {
			t.Fatal("never within 2 s")
		}
	}
}

func TestLostConnectionIsNoDeath(t *testing.T) {
	b := newBench(t)
	a := b.unit("lost.service", sleeps)
	b.call(a, service.Start, service.OK, false, "")
	how := b.watch(a)
	for range 5 {
		systemctl(t, "daemon-reexec")
		for until := time.Now().Add(300 * time.Millisecond); time.Now().Before(until); {
			b.call(a, service.Check, service.OK, false, "active")
		}
		b.call(a, service.Start, service.OK, false, "")
	}
	systemctl(t, "daemon-reexec")
	b.call(a, service.Stop, service.OK, true, "")
	b.ended(how, "unit lost.service is") // deactivating, or inactive by now
}

// notDead requires that a watch continues until the unit is up again with another process.
func (b *bench) notDead(a *Agent, how <-chan string, restart func()) {
	b.t.Helper()
	before, err := b.bus.state(b.t.Context(), a.unit)
	if err != nil {
		b.t.Fatal(err)
	}
	restart()
	eventually(b.t, "it does not come back", func() bool {
		s, err := b.bus.state(b.t.Context(), a.unit)
		return err == nil && s.up() && s.mainPID != before.mainPID
	})
	select {
	case text := <-how:
		b.t.Errorf("a restart counts as death: %q", text)
	default:
	}
}

// An operator, a package upgrade or systemd itself restarts the unit.
func TestRestartIsNoDeath(t *testing.T) {
	b := newBench(t)
	a := b.unit("again.service", "ExecStart=sleep 1000", "ExecStop=sleep 0.3", "ExecStartPre=sleep 0.3", "Restart=on-failure", "RestartSec=300ms")
	b.call(a, service.Start, service.OK, false, "")
	how := b.watch(a)
	b.notDead(a, how, func() { systemctl(t, "restart", a.unit) })
	b.notDead(a, how, func() { systemctl(t, "kill", "-s", "KILL", a.unit) })
	at := time.Now()
	systemctl(t, "stop", a.unit)
	b.ended(how, "inactive")
	t.Logf("a stop is seen after %v", time.Since(at))
}

// A unit that systemd restarts in vain is dead: here it exits soon after each start.
func TestRepairInVainIsDeath(t *testing.T) {
	b := newBench(t)
	a := b.unit("vain.service", "ExecStart=sleep 1", "Restart=always", "RestartSec=1s")
	b.call(a, service.Start, service.OK, false, "")
	b.ended(b.watch(a), "keeps restarting it")
}

// The unit's own timeout applies, unless the operator configures one.
func TestTimeOutOfTheUnit(t *testing.T) {
	b := newBench(t)
	slow := `ExecStart=sh -c 'trap "sleep 3; echo clean >/run/FILE; exit 0" TERM; touch /run/FILE.trapped; while :; do sleep 0.1; done'`
	trapped := `ExecStartPost=sh -c 'until rm /run/slow.trapped 2>/dev/null; do sleep 0.05; done'`
	for _, own := range []bool{true, false} {
		a := b.unit("slow.service", strings.ReplaceAll(slow, "FILE", "slow"), trapped, "KillMode=mixed", "TimeoutStopSec=900")
		b.call(a, service.Start, service.OK, false, "")
		res := a.Call(t.Context(), agent.Request{Service: "web", Primitive: service.Stop, Timeout: time.Second, OwnTimeout: own})
		_, err := os.Stat("/run/slow")
		if clean := err == nil; clean != own || clean != (res.Text == "") || res.Outcome != service.OK || !res.Verified {
			t.Errorf("with the unit's own time-out %t: %+v, ended cleanly %t", own, res, clean)
		}
		_ = os.Remove("/run/slow")
	}
}

// A oneshot has no timeout by default. It must not hang forever, and keep the service from every other node.
func TestStartThatHangs(t *testing.T) {
	b := newBench(t)
	a := b.unit("hung.service", "Type=oneshot", "ExecStart=sleep 1000")
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	for _, p := range []service.Primitive{service.Start, service.Restart} {
		if res := a.Call(ctx, agent.Request{Service: "web", Primitive: p, Timeout: time.Second, OwnTimeout: true}); res.Outcome != service.TimedOut {
			t.Errorf("%s: %+v", p, res)
		}
	}
}

// Only timeouts that differ from systemd's defaults count as the unit's own.
func TestTimeouts(t *testing.T) {
	b := newBench(t)
	for name, c := range map[string]struct {
		lines       string
		start, stop time.Duration
	}{
		"usual.service":    {sleeps, 0, 0},
		"database.service": {sleeps + "\nTimeoutStartSec=infinity\nTimeoutStopSec=900", math.MaxInt64, 15 * time.Minute},
		"once.service":     {"Type=oneshot\nExecStart=true", 0, 0},
		"none.service":     {"", 0, 0},
	} {
		if c.lines != "" {
			b.unit(name, c.lines)
		}
		got, err := Timeouts(t.Context(), name)
		if err != nil || got[service.Start] != c.start || got[service.Stop] != c.stop || got[service.Restart] != max(c.start, c.stop) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}

func TestValidate(t *testing.T) {
	systemctl(t, "mask", "--runtime", "masked.service")
	for unit, why := range map[string]string{"none.service": "not-found", "masked.service": "masked"} {
		if err := Validate(t.Context(), unit, false, nil); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%s: %v", unit, err)
		}
	}
}
