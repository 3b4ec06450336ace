package anycast

import (
	"testing"
	"time"
)

// record returns two seconds of queries, spread evenly over the hosts. lost selects those without an answer.
func record(lost func(node string, at time.Duration) bool) loss {
	queries := make([]query, 2*time.Second/queryInterval)
	for i := range queries {
		at, node := time.Duration(i)*queryInterval, hosts[i%len(hosts)]
		queries[i].at = (time.Time{}).Add(at)
		if !lost(node, at) {
			queries[i].node = node
		}
	}
	return lossOf(queries)
}

// outageOf loses the queries to a node for some time; "": to all nodes.
func outageOf(node string, length time.Duration) loss {
	const start = 500 * time.Millisecond
	return record(func(n string, at time.Duration) bool {
		return (node == "" || n == node) && at >= start && at < start+length
	})
}

func TestGoals(t *testing.T) {
	none, floor := outageOf(victim, 0), outageOf(victim, 200*time.Millisecond)
	if floor.lost != 50 || floor.ports != sourcePorts/4 || floor.span != 196*time.Millisecond {
		t.Errorf("a quarter of the queries for 200 ms: %+v", floor)
	}
	for _, c := range []struct {
		name string
		err  error
		met  bool
	}{
		{"no loss", lossless(none, floor), true},
		{"one lost query", lossless(outageOf("", queryInterval), floor), false},
		{"the floor", withinFloor(floor, floor), true},
		{"a second above the floor", withinFloor(outageOf(victim, 1200*time.Millisecond), floor), false},
		{"other nodes' queries", withinFloor(outageOf("", 200*time.Millisecond), floor), false},
		{"no floor", withinFloor(none, none), false},
	} {
		if (c.err == nil) != c.met {
			t.Errorf("%s: %v", c.name, c.err)
		}
	}
}
