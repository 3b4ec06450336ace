package lab

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
)

// ECMP is one router with four hosts on LAN A, all at the same cost, and the client on another LAN. The router
// selects among equal-cost next hops by the 5-tuple of a packet.
func ECMP() Topology {
	t := Topology{Name: "ecmp", FlowHash: true, LANs: []LAN{{Name: "A"}, {Name: "C"}}}
	add := func(name string, kind Kind, id byte, links ...Link) {
		t.Nodes = append(t.Nodes, Node{Name: name, Kind: kind, RouterID: netip.AddrFrom4([4]byte{10, 0, 0, id}), Links: links})
	}
	add("r1", Router, 251, link("lana", "A", "10.71.1", 251, 10, 255), link("client", "C", "10.71.9", 251, 10, 255))
	for i := 1; i <= 4; i++ {
		add(fmt.Sprint("n", i), Host, byte(i), link("eth0", "A", "10.71.1", i, 10, 0))
	}
	add("cl", Client, 10, link("eth0", "C", "10.71.9", 10, 10, 0))
	return t
}

// ECMPDualStack is ECMP with IPv6 beside IPv4, and ospf6d beside ospfd.
func ECMPDualStack() Topology {
	t := ECMP()
	t.Name, t.IPv6 = "ecmp-dual", true
	return t
}

// ECMPFabric is ECMPDualStack with BGP in place of OSPF, see [Fabric].
func ECMPFabric() Topology {
	t := ECMPDualStack()
	t.Name, t.BGP = "ecmp-bgp", true
	return t
}

// hashFlows makes the calling thread's namespace hash the 5-tuple. It uses a custom field list, because policy 1 reuses
// the hash of the sending socket, which a veth pair preserves and a wire does not.
func hashFlows() error {
	const fiveTuple = "0x37"
	return sysctl(map[string]string{
		"net.ipv4.fib_multipath_hash_fields": fiveTuple, "net.ipv4.fib_multipath_hash_policy": "3",
		"net.ipv6.fib_multipath_hash_fields": fiveTuple, "net.ipv6.fib_multipath_hash_policy": "3",
	})
}

// NextHops returns the sorted names of the nodes that are the next hops of a host route in a node's kernel.
func (l *Lab) NextHops(node string, to netip.Addr) (names []string, err error) {
	owners, err := l.addressOwners()
	if err != nil {
		return nil, err
	}
	family := netlink.FAMILY_V6
	if to.Is4() {
		family = netlink.FAMILY_V4
	}
	err = l.withHandle(l.nodeName(node), func(h *netlink.Handle) error {
		dst := &net.IPNet{IP: to.AsSlice(), Mask: net.CIDRMask(to.BitLen(), to.BitLen())}
		routes, err := h.RouteListFiltered(family, &netlink.Route{Dst: dst}, netlink.RT_FILTER_DST)
		for i := range routes {
			if gateway := routes[i].Gw; gateway != nil {
				names = append(names, owners[gateway.String()])
			}
			for _, hop := range routes[i].MultiPath {
				names = append(names, owners[hop.Gw.String()])
			}
		}
		return err
	})
	slices.Sort(names)
	return names, err
}

// addressOwners maps the addresses of all nodes to their names. It includes the link-local ones, which are the next
// hops of IPv6.
func (l *Lab) addressOwners() (map[string]string, error) {
	owners := map[string]string{}
	for _, n := range slices.Concat(l.topo.Hosts(), l.topo.Routers()) {
		err := l.withHandle(l.nodeName(n.Name), func(h *netlink.Handle) error {
			all, err := h.AddrList(nil, netlink.FAMILY_ALL)
			for i := range all {
				owners[all[i].IP.String()] = n.Name
			}
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("list the addresses of %s: %w", n.Name, err)
		}
	}
	return owners, nil
}
