package services

import (
	"testing"
	"time"

	"srr/internal/agent"
	"srr/internal/service"
	"srr/sim/whatif"
)

// TestMeasuredTimes: only successful calls are measured.
func TestMeasuredTimes(t *testing.T) {
	var o results
	o.keep(agent.Event{Service: "web", Primitive: service.Start, Took: time.Second})
	o.keep(agent.Event{Service: "web", Primitive: service.Stop, Took: time.Hour, Result: service.Result{Outcome: service.TimedOut}})
	took := o.took()
	if len(took) != 1 || took[whatif.Call{Service: "web", Primitive: service.Start}] != time.Second {
		t.Errorf("%v", took)
	}
}
