package daemon

import (
	"context"
	"testing"
	"time"

	"srr/internal/node"
	"srr/internal/service"
)

// TestRemoveRightAfterDeactivate: a reload waits for a deactivation in progress instead of advising another one.
func TestRemoveRightAfterDeactivate(t *testing.T) {
	d := newReloadable(t, "  a: {addresses: [10.1.0.2]}\n  web: {addresses: [10.1.0.1], exec: /bin/true}\n")
	d.active("web")
	if _, err := d.core.Command(d.host.Now(), node.Command{Verb: node.Deactivate, Subject: "web"}); err != nil || d.host.Inactive("web") {
		t.Fatalf("the deactivation is not in progress: %v", err)
	}
	call := d.core.Output().Calls["web"]
	d.put("srr.yaml", main1+"  a: {addresses: [10.1.0.2]}\n")
	done := make(chan error)
	go func() {
		time.Sleep(300 * time.Millisecond)
		done <- d.inLoop(context.Background(), func() {
			d.host.Step(node.Done{Service: "web", ID: call.ID, Result: service.Result{Outcome: service.OK}})
		})
	}()
	if err := d.Reload(t.Context()); err != nil || d.inForce() != "a" {
		t.Errorf("%v; in force: %s", err, d.inForce())
	}
	if err := <-done; err != nil {
		t.Error(err)
	}
}
