package leases

import (
	"strings"
	"testing"

	"srr/internal/base/seedtest"
)

// TestPairedSchedules plays every kind of schedule with two servers and a storage witness.
func TestPairedSchedules(t *testing.T) {
	if *one >= 0 {
		var log strings.Builder
		v := RunPaired(uint64(*one), &log)
		t.Logf("%v\n%s", v, log.String())
		return
	}
	races, ties := 0, 0
	for seed := *from; seed < *from+seedtest.Count(max(*seeds/2, 50)); seed++ {
		w := newPairedWorld(seed, nil)
		if v := w.play(); v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
		races += len(w.witness.winners)
		ties += len(w.witness.conceded)
	}
	t.Logf("%d races, %d concessions", races, ties)
	racesOften := races >= 50 && ties >= 5
	if !racesOften && !testing.Short() {
		t.Error("the schedules hardly race")
	}
}

// TestClonedWitness: both servers would win, each on its own copy.
func TestClonedWitness(t *testing.T) {
	for seed := range uint64(5) {
		w := newWorld(seed, nil)
		w.useWitness()
		w.planClone()
		if v := w.play(); v != nil || len(w.witness.winners) > 0 {
			t.Errorf("seed %d: %v; winners %v", seed, v, w.witness.winners)
		}
	}
}
