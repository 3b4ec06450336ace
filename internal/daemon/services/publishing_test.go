package services

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/none"
	"srr/internal/agent/process"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
	"srr/internal/platform"
	"srr/internal/service"
)

// TestPublish: the publish action runs the configured program, and other actions go to the wrapped agent.
func TestPublish(t *testing.T) {
	dir := t.TempDir()
	program := filepath.Join(dir, "publish")
	if err := os.WriteFile(program, []byte("#!/bin/sh\necho \"$1 $SRR_SERVICE is on $SRR_NODE\"\n[ \"$SRR_NODE\" = n1 ]\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	called := map[string]agent.Agent{"web": none.Agent{}, "dns": none.Agent{}}
	services := []config.Service{{Spec: service.Spec{Name: "web"}, Publish: []string{program, "now"}}, {Spec: service.Spec{Name: "dns"}}}
	if err := onLinux(dir).addPublish(services, called); err != nil {
		t.Fatal(err)
	}
	call := func(p service.Primitive, on string) service.Result {
		return called["web"].Call(context.Background(), agent.Request{Service: "web", Primitive: p, Timeout: 20 * time.Second, Env: agent.Env{Node: on}})
	}
	if r := call(service.Stop, "n1"); r.Outcome != service.OK || !r.Verified {
		t.Errorf("stop: %+v", r)
	}
	if r := call(service.Publish, "n2"); r.Outcome != service.Failure {
		t.Errorf("a publish that fails: %+v", r)
	}
	if r := call(service.Publish, "n1"); r.Outcome != service.OK {
		t.Errorf("publish: %+v", r)
	}
	out := called["web"].(agent.Printer).Outputs()
	if len(out) != 1 || !strings.Contains(string(out[0].Stdout), "now web is on n1") {
		t.Errorf("outputs %+v", out)
	}
	if called["dns"] != (none.Agent{}) {
		t.Errorf("dns has no publish, and another agent: %T", called["dns"])
	}
}

// TestReconcilingPublishIsKilledAtOnce: a program that handles TERM gets no time to delay a stop.
func TestReconcilingPublishIsKilledAtOnce(t *testing.T) {
	dir := t.TempDir()
	program, ready, handled := filepath.Join(dir, "publish"), filepath.Join(dir, "ready"), filepath.Join(dir, "handled")
	script := "#!/bin/sh\ntrap 'touch " + handled + "' TERM\nsleep 60 &\necho >" + ready + "\nwait\n"
	if err := errors.Join(os.WriteFile(program, []byte(script), 0o700), syscall.Mkfifo(ready, 0o600)); err != nil {
		t.Fatal(err)
	}
	s := config.Service{Spec: service.Spec{Name: "web"}, Publish: []string{program}}
	s.PublishEvery = time.Minute
	called := map[string]agent.Agent{}
	if err := onLinux(dir).addPublish([]config.Service{s}, called); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	go func() { _, _ = os.ReadFile(ready); cancel() }()
	r := called["web"].Call(ctx, agent.Request{Service: "web", Primitive: service.Publish, Timeout: time.Minute})
	if _, err := os.Stat(handled); err == nil || r.Text != "cancelled" {
		t.Errorf("%+v; the handler of TERM has run: %t", r, err == nil)
	}
}

func onLinux(runDir string) *Services {
	return &Services{host: subsystem.Host{Platform: platform.Linux()}, opt: Options{Processes: &process.Host{RunDir: runDir}}}
}
