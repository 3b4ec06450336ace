package journey

import (
	"context"
	"net/netip"
	"strings"
	"time"

	"srr/lab"
)

// The second site of the guide for a follower.
const (
	follower       = "dr1"
	followerAddr   = "198.51.100.11:5432"
	farServiceAddr = "198.51.100.80:5432"
	farGateway     = "drgateway"
)

// twoSites adds 198.51.100.0/24 to the tutorial's LAN, beyond a link with a round trip of 40 ms.
func twoSites() lab.Topology {
	t := topology("follower", servers, witnesses)
	t.LANs = append(t.LANs, lab.LAN{Name: "B"}, lab.LAN{Name: "W", Delay: 20 * time.Millisecond})
	add := func(name string, kind lab.Kind, number byte) {
		addr := netip.AddrFrom4([4]byte{198, 51, 100, number})
		link := lab.Link{Name: "eth0", LAN: "B", Addr: netip.PrefixFrom(addr, 24)}
		t.Nodes = append(t.Nodes, lab.Node{Name: name, Kind: kind, RouterID: addr, Links: []lab.Link{link}})
	}
	add(follower, lab.Guest, 11)
	add("dr2", lab.Host, 12)
	add("drwitness", lab.Host, 13)
	add(farGateway, lab.Router, 254)
	for i, n := range t.Routers() {
		addr := netip.AddrFrom4([4]byte{203, 0, 113, byte(i + 1)})
		n.Links = append(n.Links, lab.Link{Name: "wan", LAN: "W", Addr: netip.PrefixFrom(addr, 24)})
	}
	return t
}

// connectSites routes between the sites, at 100 Mbit/s.
func (s *site) connectSites(ctx context.Context) error {
	for router, route := range map[string]string{"gateway": "198.51.100.0/24 via 203.0.113.2", farGateway: "192.0.2.0/24 via 203.0.113.1"} {
		for _, command := range []string{"ip route add " + route, "tc qdisc add dev wan root tbf rate 100mbit burst 128k latency 40ms"} {
			if _, err := s.lab.Exec(ctx, router, strings.Fields(command)...); err != nil {
				return err
			}
		}
	}
	return nil
}

// cutSites starts or stops dropping all frames between the sites, silently.
func (s *site) cutSites(cut bool) task {
	return func(context.Context) error { return s.lab.Drop(farGateway, "eth0", cut) }
}
