package container

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/agenttest"
	"srr/internal/agent/process"
	"srr/internal/service"
)

// fakeEngine gives the responses that a real engine cannot be made to give; lab/containers tests the real
// ones. Its container is the file "is". A file named after a command, or "all", runs before that command.
const fakeEngine = `#!/bin/sh
cd "${0%/*}"; PATH=/usr/bin:/bin
echo "${0##*/} $*" >>calls
[ ! -e all ] || . ./all
[ ! -e "$1" ] || . "./$1"
case $1 in
container) cat is ;;
ps) [ ! -e is ] || echo c1 ;;
create) cp created is; echo c1 ;;
start) cp started is ;;
logs) echo last words ;;
rm) rm is ;;
esac
`

const (
	away    = `echo "Cannot connect to the daemon" >&2; exit 1`
	hangs   = `exec sleep 60`
	running = `"Status": "running", "Running": true`
)

type bench struct {
	*testing.T
	*Agent
	dir string
}

func newBench(t *testing.T, o Options) *bench {
	t.Parallel()
	b := &bench{T: t, dir: t.TempDir()}
	b.install(docker)
	b.write("created", own(`"Status": "created"`))
	b.write("started", own(running))
	o.Image, o.Cluster = "nginx", "shop"
	var err error
	b.Agent, err = New(&process.Host{RunDir: t.TempDir(), Path: b.dir}, "web", o)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// install has another process write the program: a file that this process has open while it forks cannot be executed.
func (b *bench) install(name string) {
	b.write("text", fakeEngine)
	if out, err := exec.Command("install", filepath.Join(b.dir, "text"), filepath.Join(b.dir, name)).CombinedOutput(); err != nil {
		b.Fatal(err, string(out))
	}
}

func own(state string) string {
	return `[{"Id": "c1", "State": {` + state + `}, "Config": {"Labels": {"srr.cluster": "shop", "srr.service": "web"}}}]`
}

func (b *bench) write(name, text string) {
	if err := os.WriteFile(filepath.Join(b.dir, name), []byte(text), 0o600); err != nil {
		b.Fatal(err)
	}
}

func (b *bench) calls() string {
	text, _ := os.ReadFile(filepath.Join(b.dir, "calls"))
	return string(text)
}

// want calls a primitive. A stop gets no time to retry.
func (b *bench) want(p service.Primitive, outcome service.Outcome, text string) service.Result {
	b.Helper()
	req := agenttest.Request(p)
	req.Timeout = time.Minute
	if p == service.Stop {
		req.Timeout = time.Millisecond
	}
	res := b.Call(b.Context(), req)
	if res.Outcome != outcome || !strings.Contains(res.Text, text) || p == service.Stop && res.Verified != (outcome == service.OK) {
		b.Errorf("%s: %+v, want %s with %q", p, res, outcome, text)
	}
	return res
}

// TestPodmanWithoutRemoveTime: Podman 3.4, as in Ubuntu 22.04, rejects rm --time.
func TestPodmanWithoutRemoveTime(t *testing.T) {
	b := newBench(t, Options{})
	b.install(podman)
	b.write("rm", `if [ "$4" = --time=0 ]; then printf "Error: unknown flag: --time\nSee 'podman rm --help'\n" >&2; exit 125; fi`)
	b.want(service.Start, service.OK, "")
	b.want(service.Stop, service.OK, "")
	if want := "podman stop -t 0 c1\npodman rm --force --volumes c1\n"; !strings.Contains(b.calls(), want) {
		t.Errorf("no %q in\n%s", want, b.calls())
	}
}

func TestStartAndStop(t *testing.T) {
	b := newBench(t, Options{Spec: Spec{Options: []string{"-e", "A=$(id) b"}, Command: []string{"web", "{address}:80"}}})
	b.want(service.Start, service.OK, "")
	b.want(service.Start, service.OK, "")
	if res := b.Call(t.Context(), agenttest.Request(service.Stop)); !res.Verified {
		t.Errorf("stop: %+v", res)
	}
	for _, want := range []string{
		"create -e A=$(id) b --name=srr-shop-web --pull=never --restart=no --label=srr.cluster=shop --label=srr.service=web ",
		" --env=SRR_NODE=n1 --env=SRR_EPOCH= nginx web 10.9.0.1:80\n", "docker stop -t ", "rm --force --volumes c1\n",
	} {
		if strings.Count(b.calls(), want) != 1 {
			t.Errorf("not once %q in:\n%s", want, b.calls())
		}
	}
	if all := b.Outputs(); string(all[len(all)-1].Stdout) != "last words\n" {
		t.Errorf("the outputs are %q", all)
	}
}

func TestSilentEngine(t *testing.T) {
	for name, script := range map[string]string{"away": away, "confused": "echo '[]'; exit 0", "mute": "exit 0"} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, Options{})
			b.want(service.Start, service.OK, "")
			b.write("all", script)
			b.want(service.Check, service.CannotRun, "docker")
			b.want(service.Stop, service.CannotRun, "not known whether")
			if _, err := b.Probe(t.Context()); err == nil || b.Kill(t.Context()) {
				t.Errorf("Probe (%v) or Kill is sure", err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
			defer cancel()
			if how := b.Watch(ctx).Text; how != "" {
				t.Errorf("it has died: %s", how)
			}
			b.write("all", "")
			b.want(service.Stop, service.OK, "")
		})
	}
}

// TestHangingEngine: a check that has timed out would be down.
func TestHangingEngine(t *testing.T) {
	b := newBench(t, Options{})
	b.write("all", hangs)
	req := agenttest.Request(service.Check)
	req.Timeout = 100 * time.Millisecond
	if res := b.Call(t.Context(), req); res.Outcome != service.CannotRun {
		t.Errorf("%+v", res)
	}
}

func TestRemovalThatLies(t *testing.T) {
	b := newBench(t, Options{})
	b.want(service.Start, service.OK, "")
	b.write("rm", "exit 0")
	b.want(service.Stop, service.CannotRun, "is running, and is not removed")
}

// TestEngineDiesWithoutContainer: the other nodes need not wait, unless a start was sent to the engine.
func TestEngineDiesWithoutContainer(t *testing.T) {
	for dies, stop := range map[string]service.Outcome{"create": service.OK, "start": service.CannotRun} {
		t.Run(dies, func(t *testing.T) {
			b := newBench(t, Options{})
			if found, err := b.Probe(t.Context()); err != nil || found.Running {
				t.Fatal(found, err)
			}
			b.write(dies, "cp "+dies+" all; "+away)
			b.want(service.Start, service.Failure, "Cannot connect")
			b.want(service.Stop, stop, "")
		})
	}
}

func TestForeignContainer(t *testing.T) {
	b := newBench(t, Options{})
	b.write("is", strings.Replace(own(running), "shop", "other", 1))
	b.want(service.Start, service.Failure, "srr-shop-web was not created by srrd")
	b.want(service.Stop, service.OK, "")
	if !b.Kill(t.Context()) || strings.Contains(b.calls(), "c1") {
		t.Errorf("Kill fails, or it was touched:\n%s", b.calls())
	}
}

// TestOptionWithoutValue: a container that would run under another name is not started.
func TestOptionWithoutValue(t *testing.T) {
	b := newBench(t, Options{Spec: Spec{Options: []string{"--hostname"}}})
	b.write("create", "echo c2; exit 0")
	b.want(service.Start, service.Failure, "lacks a value")
	if strings.Contains(b.calls(), "start c2") || !strings.Contains(b.calls(), "rm --force --volumes c2") {
		t.Errorf("it was started, or stays:\n%s", b.calls())
	}
}

func TestSecondEngine(t *testing.T) {
	b := newBench(t, Options{})
	b.want(service.Start, service.OK, "")
	b.install(podman)
	b.want(service.Stop, service.OK, "")
	if strings.Contains(b.calls(), podman) {
		t.Errorf("the engine that has not started it was asked:\n%s", b.calls())
	}
}

func TestStartFails(t *testing.T) {
	b := newBench(t, Options{Strict: true, Spec: Spec{Options: []string{"-e", "A=hidden"}}})
	for _, step := range []string{"create", "start"} {
		b.write(step, `printf "%0300d bad A=hidden\nSee 'docker create --help'.\n" 0 >&2; exit 125`)
		b.want(service.Start, service.Failure, "bad …")
		if all := fmt.Sprintf("%q", b.Outputs()); strings.Contains(all, "hidden") {
			t.Errorf("viewers read %s", all)
		}
		b.write(step, "")
	}
	b.want(service.Start, service.Failure, "would not be killed when its lease expires")
	b.write("started", own(`"Status": "exited", "ExitCode": 3`))
	b.want(service.Restart, service.Failure, "exited with code 3")
}

func TestNoLease(t *testing.T) {
	b := newBench(t, Options{})
	req := agenttest.Request(service.Start)
	req.Lease = func(context.Context) error { return errors.New("its lease has ended") }
	if res := b.Call(t.Context(), req); res.Outcome != service.CannotRun || strings.Contains(b.calls(), "docker start") {
		t.Errorf("%+v after:\n%s", res, b.calls())
	}
}

func TestCheck(t *testing.T) {
	b := newBench(t, Options{})
	for _, c := range []struct {
		state, exec string
		want        service.Outcome
	}{
		{`"Status": "paused", "Running": true`, "", service.Failure},
		{running + `, "Health": {"Status": "healthy"}`, "exit 1", service.OK},
		{running + `, "Health": {"Status": "unhealthy"}`, "", service.Failure},
		{running + `, "Health": {"Status": "starting"}`, "", service.OK},
		{running, "exit 1", service.Failure},
		{running, "cp exec all; " + away, service.CannotRun},
	} {
		b.write("is", strings.Replace(own(c.state), `"Labels"`, `"Healthcheck": {"Test": ["CMD", "true"]}, "Labels"`, 1))
		b.write("exec", c.exec)
		b.want(service.Check, c.want, "")
	}
}

// TestWatch: the exit is detected even if the engine dies after its first response.
func TestWatch(t *testing.T) {
	b := newBench(t, Options{})
	first := exec.Command("sleep", "60")
	if err := first.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = first.Process.Kill(), first.Wait() }()
	b.write("is", own(fmt.Sprintf(`%s, "Pid": %d`, running, first.Process.Pid)))
	b.write("container", fmt.Sprintf("echo 'exit 1' >all; kill %d", first.Process.Pid))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if how := b.Watch(ctx).Text; how != "the first process of the container ended" {
		t.Errorf("Watch: %q", how)
	}
}

func TestLook(t *testing.T) {
	b := newBench(t, Options{})
	for _, c := range []struct {
		o           Options
		image, want string
	}{
		{want: "<nil>"},
		{o: Options{Spec: Spec{Engine: podman}}, want: "install the package podman"},
		{o: Options{Strict: true}, want: "Docker container cannot be strict"},
		{o: Options{Resource: true, Spec: Spec{Command: []string{"{address}"}}}, want: "has no address"},
		{image: `echo "Error: No such image: nginx" >&2; exit 1`, want: "as root: docker pull nginx"},
		{image: away, want: "Cannot connect"},
	} {
		c.o.Image = "nginx"
		b.write("image", c.image)
		err := Validate(t.Context(), c.o, b.dir)
		if _, unknown := errors.AsType[*agent.Unvalidated](err); !strings.Contains(fmt.Sprint(err), c.want) || unknown != (c.image == away) {
			t.Errorf("%v, want %q", err, c.want)
		}
	}
	if err := Validate(t.Context(), Options{}, t.TempDir()); !strings.Contains(fmt.Sprint(err), "neither Podman nor Docker is installed; install the package podman") {
		t.Errorf("without an engine: %v", err)
	}
}
