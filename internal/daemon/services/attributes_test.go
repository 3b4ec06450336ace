package services

import (
	"testing"

	"srr/internal/api"
	"srr/internal/service"
)

// TestDrainedPeer: a node that is drained with --stop is no candidate for promotion.
func TestDrainedPeer(t *testing.T) {
	s := &api.Snapshot{RouterID: 1, Nodes: []api.Node{
		{RouterID: 2, Flags: []string{api.FlagDrained}},
		{RouterID: 3, Flags: []string{api.FlagDrained, api.FlagDrainedHard}},
	}}
	stopped := service.Stopped.String()
	peers := peersOf(s, &api.Service{Instances: []api.Instance{{RouterID: 2, State: stopped}, {RouterID: 3, State: stopped}}})
	if !peers[0].Ready || peers[1].Ready {
		t.Errorf("%+v", peers)
	}
}
