package leases

import (
	"testing"

	"srr/internal/base/seedtest"
)

// TestProofSchedules: a unit that requires fencing never runs twice, although holders are paused with their clocks.
func TestProofSchedules(t *testing.T) {
	var sum mounts
	for seed := *from; seed < *from+seedtest.Count(max(*seeds/10, 20)); seed++ {
		w := newWorld(seed, nil)
		if seed%3 == 0 {
			w.useWitness()
		}
		w.planProofs()
		if v := w.play(); v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
		sum.pauses += w.fencing.mounts.pauses
		sum.takeovers += w.fencing.mounts.takeovers
	}
	if sum.pauses == 0 {
		t.Error("no holder was paused, want some")
	}
	if sum.takeovers == 0 {
		t.Error("no unit was taken from a fenced host, want some")
	}
}
