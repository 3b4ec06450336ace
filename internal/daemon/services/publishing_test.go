package services

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/agent"
	"srr/internal/agent/none"
	"srr/internal/agent/process"
	"srr/internal/config"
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
	if err := addPublish(&process.Host{RunDir: dir}, services, called); err != nil {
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
