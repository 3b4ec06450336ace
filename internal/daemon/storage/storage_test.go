package storage

import (
	"net/netip"
	"slices"
	"testing"

	"srr/internal/medium"
	"srr/internal/mirror/server"
	"srr/internal/node"
)

// TestOwnMirrorBehindNAT: srrd does not depend on a router to reach its own mirror process.
func TestOwnMirrorBehindNAT(t *testing.T) {
	for _, c := range [][3]string{
		{"n1", "0.0.0.0:8445", "127.0.0.1:8445"},
		{"n1", "[::]:8445", "[::1]:8445"},
		{"n1", "192.0.2.1:8445", "192.0.2.1:8445"},
		{"n1", "", "192.0.2.1:8445"}, // an older process does not say where it listens
		{"n2", "0.0.0.0:8445", "192.0.2.1:8445"},
	} {
		own, _ := netip.ParseAddrPort(c[1])
		if got := mirrorAddress(netip.MustParseAddrPort("192.0.2.1:8445"), c[0] == "n1", own); got.String() != c[2] {
			t.Errorf("%q: %s", c, got)
		}
	}
}

// TestDeparted: a node counts as shut down from its last record until its next one, even if the withdrawal follows at once.
func TestDeparted(t *testing.T) {
	record := func(flags medium.NodeFlags) node.Input {
		return node.Medium{Event: medium.Seen{Record: medium.Record{Node: &medium.Node{Name: "n2", Flags: flags}}}}
	}
	st := &Storage{client: server.NewClient(server.ClientOptions{})}
	st.Observe([]node.Input{record(0), record(medium.NodeLeaving), node.Medium{Event: medium.Gone{}}, node.Tick{}})
	if !slices.Equal(st.departed, []string{"n2"}) {
		t.Errorf("after the shutdown, %q have departed, want n2", st.departed)
	}
	st.Observe([]node.Input{record(0)})
	if len(st.departed) > 0 {
		t.Errorf("after the return, %q have departed, want none", st.departed)
	}
}
