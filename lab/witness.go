package lab

import (
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/vishvananda/netlink"
)

// Witness is two servers in two subnets, n1 on LAN A and n2 on LAN B, and a small machine, pi, with a round-trip time
// of 100 ms.
func Witness() Topology {
	const far = 50 * time.Millisecond
	t := Topology{Name: "witness", LANs: []LAN{{Name: "A"}, {Name: "B"}, {Name: "C"}, {Name: "W", Delay: far}}}
	add := func(name string, kind Kind, id string, links ...Link) {
		t.Nodes = append(t.Nodes, Node{Name: name, Kind: kind, RouterID: netip.MustParseAddr(id), Links: links})
	}
	add("r1", Router, "10.0.0.251",
		link("lana", "A", "10.71.1", 251, 10, 255), link("lanb", "B", "10.71.2", 251, 10, 255),
		link("client", "C", "10.71.9", 251, 10, 255), link("far", "W", "10.71.3", 251, 10, 0))
	add("n1", Host, "10.0.0.1", link("eth0", "A", "10.71.1", 1, 10, 0))
	add("n2", Host, "10.0.0.2", link("eth0", "B", "10.71.2", 2, 10, 0))
	add("pi", Voter, "10.0.0.3", link("eth0", "W", "10.71.3", 3, 10, 0))
	add("cl", Client, "10.0.0.10", link("eth0", "C", "10.71.9", 10, 10, 0))
	return t
}

// addDefaultRoute routes all traffic of a node through the router at the other end of its link.
func (l *Lab) addDefaultRoute(n *Node) error {
	for _, e := range l.ends(n.Links[0].LAN) {
		if e.node != n {
			return l.withHandle(l.nodeName(n.Name), func(h *netlink.Handle) error {
				return h.RouteReplace(&netlink.Route{Gw: net.IP(e.link.Addr.Addr().AsSlice())})
			})
		}
	}
	return fmt.Errorf("find the router of %s: nobody else is on LAN %s", n.Name, n.Links[0].LAN)
}
