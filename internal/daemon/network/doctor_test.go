package network

import (
	"testing"

	"srr/internal/api"
)

func TestMissingFindings(t *testing.T) {
	s := &api.Snapshot{Nodes: []api.Node{
		{Name: "n1", State: api.NodeUp}, {Name: "n2", State: api.NodeDown, Expected: api.ExpectedPeer}, {Name: "n3", State: api.NodeDown},
	}}
	if got := missingFindings(s); len(got) != 2 {
		t.Errorf("with OSPF: %+v", got)
	}
	s.Medium.Kind = api.MediumPeers
	if got := missingFindings(s); len(got) != 1 || got[0].On != "n3" {
		t.Errorf("with peers: %+v", got)
	}
}
