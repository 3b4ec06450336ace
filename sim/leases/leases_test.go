package leases

import (
	"context"
	"flag"
	"os"
	"strings"
	"testing"

	"srr/internal/base/seedtest"
)

var (
	seeds = flag.Uint64("seeds", 100, "how many schedules to play")
	from  = flag.Uint64("from", 0, "the first of them")
	one   = flag.Int64("seed", -1, "play one, and print what happens")
)

// TestSchedules: under any faults, leases are exclusive, epochs only rise, and no committed value is lost. Afterwards
// each unit gets a stable holder.
func TestSchedules(t *testing.T) {
	if *one >= 0 {
		var log strings.Builder
		v := Run(uint64(*one), &log)
		t.Logf("%v\n%s", v, log.String())
		return
	}
	if !(Batch{From: *from, Seeds: seedtest.Count(*seeds), Out: os.Stdout}).Run(context.Background()) {
		t.Fail()
	}
}

// TestMirrorWorks checks the coverage of the schedules with a mirrored disk.
func TestMirrorWorks(t *testing.T) {
	counts := map[string]int{}
	play := func(schedule int) {
		seed := uint64(mirrored) + uint64(schedule)*uint64(kinds)
		w := newWorld(seed, nil)
		w.kind = mirrored
		w.planMirror()
		if v := w.play(); v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
		c, r := &w.contents, &w.reached
		for what, n := range map[string]int{
			"primaries": c.takes, "flushes": c.flushes, "salvaged blocks": c.salvages, "zeroed ranges": r.zeros, "comparisons": r.compares,
			"sweeps during a resync": r.checkpointClears, "growths": r.growths, "verifications": r.verifications, "corruptions": r.corruptions,
			"quick restores": r.quickRestores, "blocks read from a standby": r.remoteReads, "changes outside SRR": r.outsideChanges,
		} {
			counts[what] += n
		}
	}
	for schedule := range seedtest.Count(40) {
		play(schedule)
	}
	if testing.Short() {
		return
	}
	// Few schedules sweep during a resync. The search begins at one that is known to.
	for schedule := 353; schedule < 700 && counts["sweeps during a resync"] == 0; schedule++ {
		play(schedule)
	}
	t.Log(counts)
	for what, n := range counts {
		if n == 0 || what == "primaries" && n < 80 || what == "flushes" && n < 2000 {
			t.Errorf("%d %s in 40 schedules", n, what)
		}
	}
}
