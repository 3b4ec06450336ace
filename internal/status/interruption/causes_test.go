package interruption

import (
	"testing"

	"srr/internal/api"
	"srr/internal/service"
)

// A service often fails its first check, which is not why it had left the node.
func TestCheckOfALaterStartIsNoCause(t *testing.T) {
	n := &api.Node{RouterID: 1, Name: "n1", State: api.NodeUp}
	for claim, want := range map[uint64]string{2000: "its health check fails on n1", 2002: ""} {
		i := api.Instance{RouterID: 1, State: service.Started.String(), Health: service.Down.String(), Claim: claim}
		if got := faultOfInstance(&api.Service{Instances: []api.Instance{i}}, n, &holder{id: 1, claim: 2000}); got != want {
			t.Errorf("with claim %d the cause is %q, want %q", claim, got, want)
		}
	}
}
