package api

import (
	"testing"

	"srr/internal/base/routerid"
)

func TestHeardLeavesOutTheGateway(t *testing.T) {
	s := Snapshot{Nodes: []Node{{RouterID: 1, Self: true}, {RouterID: 2}}}
	for kind, want := range map[string]string{MediumPeers: "1 peer", "ospf (frr)": "2 Full neighbors"} {
		s.Medium = (Medium{Kind: kind, Neighbors: []routerid.ID{2, 254}})
		if s.Heard() != want {
			t.Errorf("%s: %q, want %q", kind, s.Heard(), want)
		}
	}
}
