package leases

import (
	"testing"

	"srr/internal/base/seedtest"
)

// TestStallSchedules: a stall below the tolerance, or one of all disks, ends no lease and fences no node.
func TestStallSchedules(t *testing.T) {
	for seed := *from; seed < *from+seedtest.Count(max(*seeds/20, 5)); seed++ {
		w := newWorld(seed, nil)
		w.planStalls()
		if v := w.play(); v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
	}
}
