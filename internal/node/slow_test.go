package node_test

import (
	"strings"
	"testing"
	"time"

	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// The grace period after a restart in place allows for a stall of srrd.
func TestStallExtendsTheGracePeriod(t *testing.T) {
	var log strings.Builder
	w := newWorld(&log)
	h := w.addHost("n1")
	w.service("web", []string{"check"})
	h.boot()
	w.run(5 * time.Second)
	h.step(node.Checked{Service: "web", Health: service.Up, Last: service.Up})
	h.step(node.Died{Service: "web"})
	w.run(20 * time.Second)
	h.step(node.Paused{For: 20 * time.Second})
	h.step(node.Checked{Service: "web", Health: service.Down, Last: service.Down})
	if n := strings.Count(log.String(), string(service.Restarting)); n != 1 {
		t.Errorf("%d restarts:\n%s", n, &log)
	}
}

func TestToleranceExtendsPrimitives(t *testing.T) {
	spec := testSpec("web")
	n := node.New(node.Now{Boot: time.Second}, node.Options{
		RouterID: 0x0a000001, Boot: medium.BootID{1}, Services: []service.Spec{spec}, Tolerance: 7 * time.Second,
	})
	if c := n.Output().Calls["web"]; c.Timeout != spec.Timeout[c.Primitive]+7*time.Second {
		t.Errorf("%+v", c)
	}
}
