package node_test

import (
	"testing"

	"srr/internal/medium"
	"srr/internal/node"
)

// TestMissing: a dead node that had a service is listed as missing from when its records age out until its srrd
// returns.
func TestMissing(t *testing.T) {
	n, now := watching(1)
	want := func(when string, want int) {
		t.Helper()
		got := n.Snapshot().Missing["s0"]
		if len(got) != want || want == 1 && got[0] != 0x0a000002 {
			t.Errorf("%s: %v", when, got)
		}
	}
	want("it is there", 0)
	n.Step(now, node.Medium{Event: medium.Reachable{Routers: reach(0x0a0000fe)}})
	want("it is gone, and its record is there", 0)
	flushed := medium.Version{Incarnation: 1, Counter: 99}
	n.Step(now, node.Medium{Event: medium.Gone{Key: medium.Key{Author: 0x0a000002, Service: "s0"}, Version: flushed}})
	n.Step(now, node.Medium{Event: medium.Gone{Key: medium.Key{Author: 0x0a000002}, Version: flushed}})
	want("nothing is left of it", 1)
	n.Step(now, node.Medium{Event: medium.Reachable{Routers: reach(0x0a0000fe, 0x0a000002)}})
	want("it can be reached again, but its srrd is not heard", 1)
}
