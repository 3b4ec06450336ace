package status

import (
	"maps"
	"testing"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/discovery"
	"srr/internal/node/membership"
)

func TestSuspectedBy(t *testing.T) {
	says := func(id routerid.ID, reach discovery.ReachState, suspects ...routerid.ID) membership.NodeView {
		return membership.NodeView{ID: id, Reach: discovery.Reach{State: reach}, Node: &discovery.Record{Node: &discovery.Node{Suspects: suspects}}}
	}
	got := suspectedBy([]membership.NodeView{
		says(3, discovery.ReachUp, 9), says(2, discovery.ReachUp, 8, 9), says(1, discovery.ReachDown, 7, 9),
		{ID: 4, Reach: discovery.Reach{State: discovery.ReachUp}},
	})
	if want := map[routerid.ID]routerid.ID{8: 2, 9: 2}; !maps.Equal(got, want) {
		t.Errorf("%v, want %v: who cannot be reached says nothing any more", got, want)
	}
}

// TestConfirmCanBeTyped: the command that the core suggests gets the name of the node.
func TestConfirmCanBeTyped(t *testing.T) {
	s := api.Snapshot{Nodes: []api.Node{{RouterID: 2, Name: "n2"}}}
	got := Named(&s, "could not start: disk is unknown on 0.0.0.2: srrd there is silent (srrctl confirm-stopped 0.0.0.2 disk)")
	if want := "could not start: disk is unknown on n2: srrd there is silent (srrctl confirm-stopped n2 disk)"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
