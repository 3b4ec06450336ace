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
		v := New(1, time.Hour, Options{Direct: direct})
		v.Reach(map[routerid.ID]medium.Reach{9: {State: medium.ReachUp}})
		v.SetLinks(medium.Links{Full: []routerid.ID{2, 3, 9}})
		v.SetLinks(medium.Links{Full: []routerid.ID{9}})
		if _, until := v.Converging(); until != time.Hour+want {
			t.Errorf("direct %v: it waits for %v, want %v", direct, until-time.Hour, want)
		}
	}
}
