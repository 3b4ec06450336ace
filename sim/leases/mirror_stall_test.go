package leases

import (
	"strings"
	"testing"

	"srr/internal/base/seedtest"
)

// TestMirrorStalls: with an even seed, stalls are below the tolerance or hit all replicas together, and they outdate no
// replica, fail no request and move nothing. With an odd one they are longer, and fail requests only in a failover.
func TestMirrorStalls(t *testing.T) {
	first, n := *from, seedtest.Count(max(*seeds/5, 1))
	var log *strings.Builder
	if *one >= 0 {
		first, n, log = uint64(*one), 1, &strings.Builder{}
		defer func() { t.Log(log.String()) }()
	}
	waits, failovers := 0, 0
	for seed := first; seed < first+n; seed++ {
		w := newWorld(seed, log)
		w.planMirrorStalls(seed%2 == 0)
		if v := w.play(); v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
		waits, failovers = waits+w.stalls.waits, failovers+w.stalls.failovers
	}
	t.Logf("%d waits beyond a timeout, %d failovers", waits, failovers)
	if n >= 20 && min(waits, failovers) == 0 {
		t.Error("the schedules do not reach both")
	}
}
