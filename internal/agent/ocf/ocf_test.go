package ocf

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/agenttest"
	"srr/internal/agent/process"
	"srr/internal/service"
)

const testName Name = "ocf:test:thing"

// install makes a shell script the agent testName.
func install(t *testing.T, script string) {
	t.Helper()
	dir := t.TempDir()
	root, state := Root, StateDir
	t.Cleanup(func() { Root, StateDir = root, state })
	Root, StateDir = dir, filepath.Join(dir, "state")
	must(t, os.Chmod(filepath.Dir(dir), 0o755)) // for user nobody
	must(t, os.MkdirAll(filepath.Dir(testName.Path()), 0o755))
	must(t, os.WriteFile(testName.Path(), []byte("#!/bin/sh\n"+script+"\n"), 0o755))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newAgent(t *testing.T, script string, ps Parameters) *Agent {
	t.Helper()
	install(t, script)
	a, err := New(&process.Host{RunDir: t.TempDir()}, "web", Options{Name: testName, Parameters: ps})
	must(t, err)
	return a
}

// answering returns an agent that logs each action, and exits with the code given for it.
func answering(t *testing.T, codes string) (a *Agent, called func() string) {
	t.Helper()
	a = newAgent(t, codes+`; echo "$1/$OCF_RESKEY_CRM_meta_interval" >>"$HA_RSCTMP/calls"; eval "exit \${$1:-0}"`, nil)
	return a, func() string {
		path := filepath.Join(StateDir, "calls")
		text, _ := os.ReadFile(path)
		_ = os.Remove(path)
		return strings.Join(strings.Fields(string(text)), " ")
	}
}

func call(t *testing.T, a *Agent, p service.Primitive) service.Result {
	req := agenttest.Request(p)
	if p == service.Check {
		req.Interval = 5 * time.Second
	}
	return a.Call(t.Context(), req)
}

// plainly calls an action for every primitive, and returns its raw result.
type plainly struct{ *Agent }

func (p plainly) Call(ctx context.Context, req agent.Request) service.Result {
	return p.runAction(ctx, req.Primitive.String(), req).Raw
}

func TestConformance(t *testing.T) {
	agenttest.Run(t, agenttest.Kind{New: func(t *testing.T, _ *process.Host, script string) agent.Agent {
		return plainly{newAgent(t, script, nil)}
	}})
}

func TestEnvironment(t *testing.T) {
	const odd = "a b'\"$(exit 1)`x`;\nz"
	a := newAgent(t, `env >"$HA_RSCTMP/env"`, Parameters{"odd": odd, checkLevel: "10"})
	if res := call(t, a, service.Check); res.Outcome != service.OK {
		t.Fatal(res)
	}
	env, err := os.ReadFile(filepath.Join(StateDir, "env"))
	must(t, err)
	for _, want := range []string{
		"OCF_ROOT=" + Root, "OCF_RA_VERSION_MAJOR=1", "OCF_RA_VERSION_MINOR=1", "OCF_RESOURCE_INSTANCE=web", "OCF_RESOURCE_PROVIDER=test",
		"OCF_RESOURCE_TYPE=thing", "OCF_EXIT_REASON_PREFIX=ocf-exit-reason:", "OCF_RESKEY_odd=" + odd, "OCF_CHECK_LEVEL=10",
		"OCF_RESKEY_CRM_meta_timeout=10000", "OCF_RESKEY_CRM_meta_interval=5000",
	} {
		if !strings.Contains("\n"+string(env), "\n"+want+"\n") {
			t.Errorf("no %s in:\n%s", want, env)
		}
	}
}

func TestInstance(t *testing.T) {
	install(t, `[ "$OCF_RESOURCE_INSTANCE" = Web.1 ]`)
	a, err := New(&process.Host{RunDir: t.TempDir()}, "web", Options{Name: testName, Instance: "Web.1"})
	must(t, err)
	if res := call(t, a, service.Check); res.Outcome != service.OK {
		t.Errorf("%+v, want the agent to get the name Web.1", res)
	}
}

func TestPrimitives(t *testing.T) {
	const ok, failed = service.OK, service.Failure
	for _, c := range []struct {
		primitive service.Primitive
		codes     string
		want      service.Result
		calls     string
	}{
		{service.Activate, "monitor=7", service.Result{}, "monitor/0"},
		{service.Activate, "monitor=1", service.Result{}, "monitor/0"},
		{service.Activate, "monitor=5", service.Result{Outcome: failed, Code: 5, Text: "monitor says OCF_ERR_INSTALLED"}, "monitor/0"},
		{service.Start, "start=0", service.Result{}, "start/0"},
		{service.Start, "start=7", service.Result{Outcome: failed, Code: 7, Text: "start says OCF_NOT_RUNNING"}, "start/0"},
		{service.Start, "start=75", service.Result{Outcome: failed, Code: 75, Text: "start says exit code 75"}, "start/0"},
		{service.Check, "monitor=0", service.Result{}, "monitor/5000"},
		{service.Check, "monitor=7", service.Result{Outcome: failed, Code: 7, Text: "monitor says OCF_NOT_RUNNING"}, "monitor/5000"},
		{service.Check, "monitor=9", service.Result{Outcome: failed, Code: 9, Text: "monitor says OCF_FAILED_PROMOTED"}, "monitor/5000"},
		{service.Check, "monitor=190", service.Result{Outcome: ok, Text: "monitor says OCF_DEGRADED"}, "monitor/5000"},
		{service.Check, "monitor=191", service.Result{Outcome: ok, Text: "monitor says OCF_DEGRADED_PROMOTED"}, "monitor/5000"},
		{service.Stop, "monitor=7", service.Result{Verified: true}, "stop/0 monitor/0"},
		{service.Stop, "stop=7 monitor=7", service.Result{Text: "stop says OCF_NOT_RUNNING", Verified: true}, "stop/0 monitor/0"},
		{service.Stop, "monitor=0", service.Result{Text: "after stop, monitor says OCF_SUCCESS"}, "stop/0 monitor/0"},
		{service.Stop, "monitor=1", service.Result{Verified: true}, "stop/0 monitor/0"},
		{service.Stop, "monitor=4", service.Result{Text: "after stop, monitor says OCF_ERR_PERM"}, "stop/0 monitor/0"},
		{service.Stop, "stop=1 monitor=7", service.Result{Outcome: failed, Code: 1, Text: "stop says OCF_ERR_GENERIC"}, "stop/0"},
		{service.Restart, "monitor=7", service.Result{}, "stop/0 monitor/0 start/0"},
		{service.Restart, "monitor=0", service.Result{Outcome: failed, Code: 1, Text: "after stop, monitor says OCF_SUCCESS"}, "stop/0 monitor/0"},
		{service.Status, "monitor=7", service.Result{}, ""},
	} {
		a, called := answering(t, c.codes)
		if got, calls := call(t, a, c.primitive), called(); got != c.want || calls != c.calls {
			t.Errorf("%s with %s: %+v by %q, want %+v by %q", c.primitive, c.codes, got, calls, c.want, c.calls)
		}
	}
}

func TestNoRestartAfterHardError(t *testing.T) {
	for code, want := range map[Code]bool{ErrGeneric: true, ErrArgs: false, ErrConfigured: false, NotRunning: true} {
		a, called := answering(t, fmt.Sprintf("monitor=%d", code))
		call(t, a, service.Check)
		res := call(t, a, service.Restart)
		if tried := strings.Contains(called(), "stop"); tried != want || !want && res.Code != int(code) {
			t.Errorf("after %s: tried %t, %+v", code, tried, res)
		}
	}
}

func TestProbe(t *testing.T) {
	for code, want := range map[Code]bool{Success: true, Degraded: true, NotRunning: false, ErrInstalled: false} {
		a, called := answering(t, fmt.Sprintf("monitor=%d", code))
		if found, err := a.Probe(t.Context()); err != nil || found.Running != want || found.Unusable != code.hard() || called() != "monitor/0" {
			t.Errorf("%s: %+v, %v", code, found, err)
		}
	}
	a, _ := answering(t, "monitor=1")
	if found, err := a.Probe(t.Context()); err == nil {
		t.Errorf("a monitor that fails proves nothing: %+v", found)
	}
	a, _ = answering(t, "monitor=7")
	must(t, os.Chmod(a.path, 0o777))
	if found, err := a.Probe(t.Context()); err == nil {
		t.Errorf("an agent that everybody may change was asked: %+v", found)
	}
}

func TestReloadOnlyIfAdvertised(t *testing.T) {
	for action, want := range map[string]service.Outcome{"reload": service.Failure, "reload-agent": service.OK} {
		a := newAgent(t, `echo '<resource-agent><actions><action name="`+action+`"/></actions></resource-agent>'; [ $1 != reload ]`, nil)
		must(t, Validate(t.Context(), testName, nil))
		if res := call(t, a, service.Reload); res.Outcome != want || Advice(testName, false).NoReload != (want == service.OK) {
			t.Errorf("%s: %+v, %+v", action, res, Advice(testName, false))
		}
	}
}

func TestExitReasonWithoutSecrets(t *testing.T) {
	long := strings.Repeat("hidden", 50) // longer than a result may be
	a := newAgent(t, `echo "$OCF_RESKEY_dsn"; exec >&2; echo ocf-exit-reason:first
		echo "ocf-exit-reason:no login with $OCF_RESKEY_passwd at 80 to $OCF_RESKEY_dsn"; echo later; exit 6`,
		Parameters{"passwd": "x!", "dsn": long, "port": "80"})
	if res := call(t, a, service.Start); res.Text != "start says OCF_ERR_CONFIGURED: no login with <passwd> at 80 to <dsn>" {
		t.Error(res)
	}
	if got := a.Outputs(); len(got) != 1 || string(got[0].Stdout) != "<dsn>\n" || strings.Contains(string(got[0].Stderr), "hidden") {
		t.Errorf("%s", got)
	}
}

func TestOneActionAtATime(t *testing.T) {
	a, called := answering(t, "monitor=0")
	a.sem <- struct{}{}
	req := agenttest.Request(service.Check)
	req.Timeout = 200 * time.Millisecond
	if res := a.Call(t.Context(), req); res.Outcome != service.CannotRun || called() != "" {
		t.Errorf("a check beside another action: %+v", res)
	}
}

// TestResourceThatFailsAfterStop: only "not running" verifies the stop of a service without an address, such as a
// mount.
func TestResourceThatFailsAfterStop(t *testing.T) {
	a, _ := answering(t, "monitor=1")
	req := agenttest.Request(service.Stop)
	req.Env.Addresses = nil
	if res := a.Call(t.Context(), req); res.Verified {
		t.Errorf("%+v", res)
	}
}

func TestPathsStayReadable(t *testing.T) {
	hide := Parameters{"configfile": "/etc/ngnix.conf", "options": "/x --password=hidden", "secret": "/hidden"}.newRedactor()
	if got := hide.Replace("/etc/ngnix.conf, /x --password=hidden, /hidden"); got != "/etc/ngnix.conf, <options>, <secret>" {
		t.Error(got)
	}
}

// TestCancelledProbeFreesAgent: the start does not wait for the end of a monitor that a failover has cancelled.
func TestCancelledProbeFreesAgent(t *testing.T) {
	a := newAgent(t, `[ $1 = start ] || { trap '' TERM; touch "$HA_RSCTMP/hangs"; sleep 1000; }`, nil)
	ctx, cancel := context.WithCancel(t.Context())
	probed := make(chan error)
	go func() {
		_, err := a.Probe(ctx)
		probed <- err
	}()
	for _, err := os.Stat(filepath.Join(StateDir, "hangs")); err != nil; _, err = os.Stat(filepath.Join(StateDir, "hangs")) {
		time.Sleep(5 * time.Millisecond)
	}
	cancel()
	if res := call(t, a, service.Start); res.Outcome != service.OK {
		t.Errorf("start: %+v", res)
	}
	if err := <-probed; err == nil {
		t.Error("the cancelled probe has a result")
	}
}
