//go:build lab

package ocf

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"srr/internal/agent/cgroup/cgrouptest"
	"srr/internal/agent/process"
	"srr/internal/service"
)

// TestLabWatch: the end of what a start has left is that of the service only if monitor agrees.
func TestLabWatch(t *testing.T) {
	for code, want := range map[string]string{"0": "", "7": "no process of it is left, and monitor says OCF_NOT_RUNNING"} {
		install(t, `case $1 in start) sleep 600 & ;; monitor) : >"$HA_RSCTMP/asked"; exit `+code+`;; esac`)
		a, err := New(&process.Host{RunDir: t.TempDir(), Groups: cgrouptest.Root(t)}, "web", Options{Name: testName})
		must(t, err)
		if res := call(t, a, service.Start); res.Outcome != service.OK {
			t.Fatal(res)
		}
		if gone := a.Kill(t.Context()); gone != (want != "") {
			t.Errorf("monitor says %s, and the kill %t", code, gone)
		}
		asked := filepath.Join(StateDir, "asked")
		must(t, os.Remove(asked))
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		how := a.Watch(ctx)
		cancel()
		if _, err := os.Stat(asked); how != want || err != nil {
			t.Errorf("monitor says %s: %q, %v; want %q", code, how, err, want)
		}
	}
}
