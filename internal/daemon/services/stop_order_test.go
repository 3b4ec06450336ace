package services

import (
	"testing"

	"srr/internal/agent/kinds"
	"srr/internal/config"
	"srr/internal/service"
)

// TestDependentAddedByReload: a unit that already runs becomes a dependency, and no service starts or stops.
func TestDependentAddedByReload(t *testing.T) {
	services := []config.Service{
		{Spec: service.Spec{Name: "db", Group: "shop"}, Agent: kinds.Spec{Keys: kinds.Keys{Unit: "db.service"}}},
		{Spec: service.Spec{Name: "web", Group: "shop"}},
	}
	sv, _ := newServices(t, "  db: {unit: db.service}\n")
	sv.order.configure(services, nil)
	sv.order.hold(map[string]bool{"db": true, "web": true})
	services[1].DependsOn = []string{"db"}
	sv.order.configure(services, nil)
	if running, _ := sv.order.wanted(); !running["db"] {
		t.Errorf("the stops of %v are deferred, want that of db", running)
	}
	sv.order.release("db")
	if running, _ := sv.order.wanted(); len(running) > 0 {
		t.Errorf("the stops of %v are deferred after srrd's own, want none", running)
	}
}
