package node_test

import (
	"testing"

	"srr/internal/base/routerid"
	"srr/internal/discovery"
	"srr/internal/lease"
	"srr/internal/node"
)

// TestPeerStates: only a node that is unreachable and has announced no restart may be fenced. It is known by name even
// after its records are gone.
func TestPeerStates(t *testing.T) {
	const other = routerid.ID(0x0a000002)
	for flags, want := range map[discovery.NodeFlags][3]lease.PeerState{
		0:                  {lease.PeerPresent, lease.PeerUnknown, lease.PeerLost},
		discovery.Detached: {lease.PeerRestarting, lease.PeerRestarting, lease.PeerRestarting},
	} {
		n, at := joined(t)
		n.Step(at, node.Medium{Event: discovery.Reachable{Routers: reach(other)}})
		record, web := nodeOf(other, 1), stranger(other, 1, "web")
		record.Node = &discovery.Node{Name: "n2", Flags: flags}
		var got [3]lease.PeerState
		for i, inputs := range [][]node.Input{
			{seen(record), seen(web)},
			{gone(web), gone(record)},
			{node.Medium{Event: discovery.Reachable{Routers: reach()}}},
		} {
			for _, in := range inputs {
				n.Step(at, in)
			}
			got[i] = n.PeerStates()["n2"]
		}
		if got != want {
			t.Errorf("flags %v: running, silent and unreachable give %v, want %v", flags, got, want)
		}
	}
}
