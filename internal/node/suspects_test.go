package node_test

import (
	"slices"
	"testing"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
)

// TestSuspects: a suspected node is listed in the node record, and otherwise counts as reachable.
func TestSuspects(t *testing.T) {
	n, at := joined(t)
	listed := func(want ...routerid.ID) {
		t.Helper()
		for _, r := range n.Output().Records {
			if r.Node != nil && !slices.Equal(r.Node.Suspects, want) {
				t.Errorf("it lists %v, want %v", r.Node.Suspects, want)
			}
		}
	}
	listed()
	const other = routerid.ID(0x0a000002)
	n.Step(at, node.Medium{Event: medium.Reachable{Routers: map[routerid.ID]medium.Reach{
		other: {State: medium.ReachSuspect, Source: "spf"}, 0x0a000003: {State: medium.ReachUp},
	}}})
	listed(other)
	if !n.Others().Up(other) {
		t.Error("a suspicion counts as a loss")
	}
	n.Step(at, node.Medium{Event: medium.Reachable{Routers: reach(other)}})
	listed()
}
