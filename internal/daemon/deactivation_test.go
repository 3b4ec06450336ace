package daemon_test

import (
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/daemon/daemontest"
	"srr/internal/platform/platformtest"
)

// TestRemoveRightAfterDeactivate: a reload waits for a deactivation in progress instead of advising another one.
func TestRemoveRightAfterDeactivate(t *testing.T) {
	daemontest.Run(t, func(t *testing.T) {
		const kept = "  dns: {addresses: [203.0.113.2]}\n"
		c := newCluster(t, 1, kept+"  web: {addresses: [203.0.113.1], exec: /bin/true}\n")
		c.voters = nil
		n1 := c.members[0]
		n1.Host.SetBehavior("web", platformtest.Behavior{StopTime: 300 * time.Millisecond})
		n1.start()
		n1.await("the start of web", func(*api.Snapshot) bool { return n1.Host.Serves("web") })
		if _, err := n1.Do(t.Context(), api.Request{Verb: api.Deactivate, Service: "web"}); err != nil {
			t.Fatal(err)
		}
		if !n1.Host.Runs("web") {
			t.Fatal("web has stopped, want the deactivation to be in progress")
		}
		n1.services = kept
		n1.writeConfig()
		if err := n1.Daemon().Reload(t.Context()); err != nil {
			t.Errorf("Reload() = %v, want success", err)
		}
		if n := len(n1.Daemon().Config().Services); n != 1 {
			t.Errorf("%d services are in force, want only dns", n)
		}
	})
}
