package pki

import (
	"net/netip"
	"slices"
	"testing"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/daemon/subsystem/subsystemtest"
	"srr/internal/identity/certsync"
	"srr/internal/lease"
)

// TestEndpoints: a peer is reached on its peer port, and a node that counts as absent is still listed.
func TestEndpoints(t *testing.T) {
	peer := config.Peer{Name: "n2", Address: netip.MustParseAddrPort("192.0.2.2:8446")}
	host, loop := subsystemtest.New(t, &config.Config{Peers: []config.Peer{peer}})
	d := &PKI{host: host, voters: func() []lease.Member { return nil }}
	loop.SetSnapshot(&api.Snapshot{Nodes: []api.Node{
		{Name: "n2", RouterID: 2, State: api.NodeUp, Console: "192.0.2.2:8443"},
		{Name: "n3", RouterID: 3, State: api.NodeSuspect, Console: "192.0.2.3:8443"},
		{Name: "n4", RouterID: 4, State: api.NodeUp},
	}})
	want := []certsync.Endpoint{{Node: "n2", RouterID: peer.RouterID(), Address: "192.0.2.2:8446"}, {Node: "n3", RouterID: 3, Address: "192.0.2.3:8443"}}
	if got := d.endpoints(); !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
}
