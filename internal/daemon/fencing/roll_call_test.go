package fencing

import (
	"testing"

	"srr/internal/api"
	"srr/internal/lease"
	"srr/internal/medium"
)

func TestRollCallFencesNobody(t *testing.T) {
	s := &api.Snapshot{Nodes: []api.Node{{RouterID: 2, State: api.NodeDown, Source: medium.SourceRollCall}}}
	if got := peerState(s, &s.Nodes[0]); got != lease.PeerPresent {
		t.Errorf("state %v, want the node to be present until the routers lose it", got)
	}
}
