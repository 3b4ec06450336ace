package config

import (
	"net/netip"
	"slices"
	"testing"
)

func TestPlanPeers(t *testing.T) {
	peer := func(name, at string) Peer { return Peer{Name: name, Address: netip.MustParseAddrPort(at)} }
	n1, n2 := peer("n1", "192.0.2.1:8446"), peer("n2", "192.0.2.2:8446")
	for name, c := range map[string]struct {
		peers        []Peer
		direct, live bool
	}{
		"removed":      {[]Peer{n1}, false, true},
		"replaced":     {[]Peer{n1, peer("n3", "192.0.2.3:8446")}, false, true},
		"own port":     {[]Peer{peer("n1", "192.0.2.1:9000"), n2}, false, false},
		"no peers":     {nil, false, false},
		"other medium": {[]Peer{n1}, true, false},
	} {
		old, next := &Config{Name: "n1", Peers: []Peer{n1, n2}}, &Config{Name: "n1", Peers: c.peers, Direct: c.direct}
		p, want := PlanReload(old, next, Running{}), old.Peers
		if c.live {
			want = next.Peers
		}
		if !slices.Equal(p.Now.Peers, want) || (len(p.Blocked) == 0) != c.live {
			t.Errorf("%s: peers %v, blocked %v", name, p.Now.Peers, p.Blocked)
		}
	}
}
