package node_test

import (
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// TestReplayAfterARestart: this daemon restarts while a peer runs the service, and the peer's genuine, signed records
// from last week are replayed: stopped, settled and leaving. They are ignored, both before and after its current
// records arrive.
func TestReplayAfterARestart(t *testing.T) {
	const other = routerid.ID(0x0a000002)
	n, at := joined(t)
	n.Step(at, seen(nodeOf(other, 7)), seen(stranger(other, 7, "web")))
	again := node.New(at, node.Options{
		Cluster: "test", Name: "n1", RouterID: 0x0a000001, Boot: medium.BootID{1},
		Services: []service.Spec{testSpec("web")}, Saved: n.TakeSaves(),
	})
	stopped := stranger(other, 3, "web")
	stopped.Instance.State = service.Stopped
	leaving := nodeOf(other, 3)
	leaving.Version.Counter = 9
	leaving.Node.Flags = medium.Settled | medium.NodeLeaving
	replay := []node.Input{seen(nodeOf(other, 3)), seen(stopped), seen(leaving), gone(stopped), gone(leaving)}
	again.Step(at, node.Medium{Event: medium.Up{}}, node.Medium{Event: medium.Reachable{Routers: reach(other)}})
	play := func(when string) {
		t.Helper()
		for k, r := range replay {
			again.Step(at, r)
			if e, _ := again.Explain(at, service.Unit{Name: "web"}); e.Blocked == "" {
				t.Errorf("%s, %d of it played back: web counts as free", when, k+1)
			}
		}
	}
	play("before today's word")
	again.Step(at, seen(nodeOf(other, 7)), seen(stranger(other, 7, "web")))
	for range 100 {
		at.Boot += time.Second
		play("after today's word")
	}
}
