package pki

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"srr/internal/api"
	"srr/internal/config"
	"srr/internal/daemon/subsystem/subsystemtest"
	"srr/internal/lease"
)

// TestSyncEndpoints: a peer is reached on its peer port over all links, a renumbered voter at its new address first,
// and a node that counts as absent is still listed.
func TestSyncEndpoints(t *testing.T) {
	at := netip.MustParseAddrPort
	host, loop := subsystemtest.New(t, &config.Config{
		Name:   "n1",
		Peers:  []config.Peer{{Name: "n2", Address: at("192.0.2.2:8446")}},
		Links:  map[string][]netip.Addr{"n2": {netip.MustParseAddr("192.0.2.2"), netip.MustParseAddr("198.51.100.2")}},
		Shared: &config.Shared{Members: []config.Member{{Name: "pi", Witness: true, Vote: at("203.0.113.9:8444"), Renumbered: true}}},
	})
	loop.SetSnapshot(&api.Snapshot{Nodes: []api.Node{
		{Name: "n1", RouterID: 1, Self: true, Console: "192.0.2.1:8443"},
		{Name: "n2", RouterID: 2, State: api.NodeUp, Console: "192.0.2.2:8443"},
		{Name: "n3", RouterID: 3, State: api.NodeSuspect, Console: "192.0.2.3:8443"},
		{Name: "n4", RouterID: 4, State: api.NodeUp},
	}})
	voters := []lease.Member{{Node: "n2", Address: at("192.0.2.2:8444")}, {Node: "pi", Address: at("192.0.2.9:8444")}}
	p := &PKI{host: host, voters: func() []lease.Member { return voters }}
	var got []string
	for _, e := range p.syncEndpoints() {
		got = append(got, fmt.Sprint(e.Member, " ", e.RouterID, " ", e.Addresses))
	}
	want := []string{
		"n2 192.0.2.2 [192.0.2.2:8446 198.51.100.2:8446]",
		"pi 0.0.0.0 [203.0.113.9:8444 192.0.2.9:8444]",
		"n3 0.0.0.3 [192.0.2.3:8443]",
	}
	if !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
