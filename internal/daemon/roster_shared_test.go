package daemon

import (
	"slices"
	"testing"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/config"
)

func TestRemovedNodes(t *testing.T) {
	s := &api.Snapshot{
		Nodes: []api.Node{
			{RouterID: 1, Name: "member", State: api.NodeDown},
			{RouterID: 2, Name: "removed", State: api.NodeDown},
			{RouterID: 3, Name: "running", State: api.NodeUp},
			{RouterID: 4, Name: "holder", State: api.NodeDown},
		},
		Services: []api.Service{{Name: "web", Instances: []api.Instance{{RouterID: 4, Hold: api.Unknown}}}},
	}
	if got := removedNodes(s, &config.Shared{Members: []config.Member{{Name: "member"}}}); !slices.Equal(got, []routerid.ID{2}) {
		t.Errorf("shared: %v", got)
	}
	reused := &config.Shared{Members: []config.Member{{Name: "member"}, {Name: "removed", Witness: true}}}
	if got := removedNodes(s, reused); !slices.Equal(got, []routerid.ID{2}) {
		t.Errorf("a witness has the name of the removed server: %v", got)
	}
	if got := removedNodes(s, nil); got != nil {
		t.Errorf("not shared: %v", got)
	}
}
