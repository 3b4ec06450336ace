package status

import (
	"maps"
	"testing"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node/membership"
)

func TestSuspectedBy(t *testing.T) {
	says := func(id routerid.ID, reach medium.ReachState, suspects ...routerid.ID) membership.NodeView {
		return membership.NodeView{ID: id, Reach: medium.Reach{State: reach}, Node: &medium.Record{Node: &medium.Node{Suspects: suspects}}}
	}
	got := suspectedBy([]membership.NodeView{
		says(3, medium.ReachUp, 9), says(2, medium.ReachUp, 8, 9), says(1, medium.ReachDown, 7, 9),
		{ID: 4, Reach: medium.Reach{State: medium.ReachUp}},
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
