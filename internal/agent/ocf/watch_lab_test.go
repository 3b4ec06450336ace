//go:build lab

package ocf

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"srr/internal/agent/process"
	"srr/internal/base/cgroup/cgrouptest"
	"srr/internal/service"
)

// TestLabWatch: the exit of the started processes is the service's death only if monitor agrees.
func TestLabWatch(t *testing.T) {
	const dead = "no process of it is left, and monitor says OCF_NOT_RUNNING"
	for code, want := range map[string]string{"0": "", "7": dead} {
		// The first monitor responds as for a daemon that is not reaped yet.
		install(t, `cd "$HA_RSCTMP"; case $1 in start) sleep 600 & ;; monitor) mkdir asked 2>&- || exit `+code+`;; esac`)
		a, err := New(&process.Host{RunDir: t.TempDir(), Groups: cgrouptest.Root(t)}, "web", Options{Name: testName})
		must(t, err)
		if res := call(t, a, service.Start); res.Outcome != service.OK {
			t.Fatal(res)
		}
		if a.Kill(t.Context()) {
			t.Error("it counts as killed while monitor says that it runs")
		}
		asked := filepath.Join(StateDir, "asked")
		must(t, os.Remove(asked))
		ctx, cancel := context.WithTimeout(t.Context(), map[string]time.Duration{"": 2 * time.Second, dead: time.Minute}[want])
		how := a.Watch(ctx).Text
		cancel()
		if _, err := os.Stat(asked); how != want || err != nil {
			t.Errorf("monitor says %s: %q, %v; want %q", code, how, err, want)
		}
	}
}
