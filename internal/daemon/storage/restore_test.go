package storage

import (
	"testing"

	"srr/internal/api"
	"srr/internal/service"
)

func TestRestoreWaitsOnlyForAnOrderedStop(t *testing.T) {
	unit := service.Unit{Name: "disk"}
	s := &api.Snapshot{Units: []api.Unit{{Name: "disk"}}}
	if stillInUse(s, unit, "disk").Transient {
		t.Error("a disk that nobody has stopped: want a final refusal")
	}
	s.Units[0].Intent = &api.Intent{Kind: api.IntentStopped}
	if !stillInUse(s, unit, "disk").Transient {
		t.Error("a disk that is being stopped: want a transient refusal")
	}
}
