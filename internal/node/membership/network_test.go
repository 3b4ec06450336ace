package membership

import (
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
)

// TestTwoNeighborsLost: only OSPF needs time for a retransmission before lost neighbors return.
func TestTwoNeighborsLost(t *testing.T) {
	for direct, want := range map[bool]time.Duration{false: reconvergeHere, true: reconverge} {
		v := New(1, clockAt(time.Hour), Options{Direct: direct})
		v.Reach(map[routerid.ID]medium.Reach{9: {State: medium.ReachUp}})
		v.SetLinks(medium.Links{Full: []routerid.ID{2, 3, 9}})
		v.SetLinks(medium.Links{Full: []routerid.ID{9}})
		v.clock.Set(time.Hour + want - 1)
		if v.Converging() == "" {
			t.Errorf("direct %v: it has stopped waiting, want it to wait for %v", direct, want)
		}
		v.clock.Set(time.Hour + want)
		if why := v.Converging(); why != "" {
			t.Errorf("direct %v: after %v it still waits (%s), want no wait", direct, want, why)
		}
	}
}
