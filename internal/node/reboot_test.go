package node_test

import (
	"strings"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// TestRebootedBeforeItsRecords: a host has rebooted and restarted its disk, and its node record arrives before the
// disk's record. The new boot ID alone releases nothing; only complete records do.
func TestRebootedBeforeItsRecords(t *testing.T) {
	const other = routerid.ID(0x0a000002)
	n, at := joined(t)
	n.Step(at, node.Medium{Event: medium.Reachable{Routers: reach(other)}})
	started := stranger(other, 1, "web")
	started.Instance.DeadAfter = 7 * time.Second
	n.Step(at, seen(nodeOf(other, 1)))
	at.Boot += 10 * time.Second // it is in sight
	n.Step(at, seen(started))
	at.Boot += 500 * time.Millisecond
	n.Step(at, gone(started))
	again := nodeOf(other, 2)
	again.Boot = medium.BootID{3}
	n.Step(at, seen(again))
	blocked := func() string {
		e, _ := n.Explain(at, service.Unit{Name: "web"})
		return e.Blocked
	}
	if b := blocked(); !strings.Contains(b, "unknown on 10.0.0.2") {
		t.Errorf("the reboot alone releases it: %q", b)
	}
	again.Node = &medium.Node{Name: "x", Flags: medium.Settled}
	again.Version.Counter++
	n.Step(at, seen(again))
	if b := blocked(); !strings.Contains(b, "rebooted, or another machine") {
		t.Errorf("it was in sight all the time, and what it held is %q at once", b)
	}
	at.Boot += 7 * time.Second
	n.Step(at, node.Tick{})
	if b := blocked(); b != "" {
		t.Errorf("all records of the rebooted host are here, and nobody else spoke, still %s", b)
	}
}

// TestFormerBootHoldsNothing: the rebooted host runs a service again whose hold never expires, and then stops it.
func TestFormerBootHoldsNothing(t *testing.T) {
	const other = routerid.ID(0x0a000002)
	n, at := joined(t)
	n.Step(at, node.Medium{Event: medium.Reachable{Routers: reach(other)}}, seen(nodeOf(other, 1)))
	started := stranger(other, 1, "web")
	started.Instance.DeadAfter = 0
	at.Boot += 10 * time.Second
	n.Step(at, seen(started))
	n.Step(at, gone(started))
	again, restarted := nodeOf(other, 2), stranger(other, 2, "web")
	again.Boot, restarted.Boot = medium.BootID{3}, medium.BootID{3}
	restarted.Instance.DeadAfter = 0
	n.Step(at, seen(again), seen(restarted))
	if e, _ := n.Explain(at, service.Unit{Name: "web"}); strings.Contains(e.Blocked, "confirm-stopped") {
		t.Errorf("blocked by %q, want no advice to confirm a running service", e.Blocked)
	}
	at.Boot += 7 * time.Second
	n.Step(at, node.Tick{})
	stopped := stranger(other, 2, "web")
	stopped.Boot = again.Boot
	stopped.Version.Counter = restarted.Version.Counter + 1
	stopped.Instance.State = service.Stopped
	n.Step(at, seen(stopped))
	if e, _ := n.Explain(at, service.Unit{Name: "web"}); e.Blocked != "" {
		t.Errorf("blocked by %q, want the service free", e.Blocked)
	}
}
