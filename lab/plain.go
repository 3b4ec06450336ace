package lab

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// plainClient is the last byte of the client's address on the plain LAN.
const plainClient = 10

// Plain is one switch with three hosts, their gateway r1, and the client. No node runs FRR, all have IPv6 too, and
// their kernels have the defaults of distributions.
func Plain() Topology {
	t := Topology{Name: "lan", Plain: true, LANs: []LAN{{Name: "A"}}}
	add := func(name string, kind Kind, host int) {
		l := link("eth0", "A", "10.71.1", host, 0, 0)
		t.Nodes = append(t.Nodes, Node{Name: name, Kind: kind, RouterID: l.Addr.Addr(), Links: []Link{l}})
	}
	add("r1", Router, 251)
	add("n1", Host, 1)
	add("n2", Host, 2)
	add("n3", Host, 3)
	add("cl", Client, plainClient)
	return t
}

// PlainWithHosts is Plain with further hosts, from n4 on.
func PlainWithHosts(name string, hosts int) func() Topology {
	return func() Topology {
		t := Plain()
		t.Name = name
		for host := len(t.Hosts()) + 1; host <= hosts; host++ {
			number := host
			if number >= plainClient {
				number++
			}
			l := link("eth0", "A", "10.71.1", number, 0, 0)
			t.Nodes = append(t.Nodes, Node{Name: fmt.Sprint("n", host), Kind: Host, RouterID: l.Addr.Addr(), Links: []Link{l}})
		}
		return t
	}
}

// Uplink is Plain with a second switch, B, as a pair of routers or firewalls has it: the hosts are on it
// with eth1, and so is the provider's router r2. Their default route still leads to r1.
func Uplink() Topology {
	t := Plain()
	t.Name, t.LANs = "uplink", append(t.LANs, LAN{Name: "B"})
	for i, n := range t.Hosts() {
		n.Links = append(n.Links, link("eth1", "B", "10.71.2", i+1, 0, 0))
	}
	l := link("eth0", "B", "10.71.2", 252, 0, 0)
	// r2 takes the first port, whose interface index is that of a host's eth1. Linux reports the carrier
	// of a veth pair with equal indexes up to a second late.
	t.Nodes = slices.Insert(t.Nodes, 1, Node{Name: "r2", Kind: Router, RouterID: l.Addr.Addr(), Links: []Link{l}})
	return t
}

// VLANs is Uplink with a third switch, C: the hosts are on it with eth2, and so is r3. A serves as their management LAN.
func VLANs() Topology {
	t := Uplink()
	t.Name, t.LANs = "vlans", append(t.LANs, LAN{Name: "C"})
	for i, n := range t.Hosts() {
		n.Links = append(n.Links, link("eth2", "C", "10.71.3", i+1, 0, 0))
	}
	l := link("eth0", "C", "10.71.3", 253, 0, 0)
	t.Nodes = slices.Insert(t.Nodes, 2, Node{Name: "r3", Kind: Router, RouterID: l.Addr.Addr(), Links: []Link{l}})
	return t
}

// TrunkVLANs is the number of VLANs of Trunk.
const TrunkVLANs = 30

// Trunk is Plain with many more switches, which stand for the VLANs of a trunk. n1, n2 and the client are in 10.71.2.0/24
// with eth1, in 10.71.3.0/24 with eth2, and so on.
func Trunk() Topology {
	t := Plain()
	t.Name = "trunk"
	members := map[string]int{"n1": 1, "n2": 2, "cl": 10}
	for vlan := 1; vlan <= TrunkVLANs; vlan++ {
		name := fmt.Sprint("V", vlan)
		t.LANs = append(t.LANs, LAN{Name: name})
		for i := range t.Nodes {
			n := &t.Nodes[i]
			if host, is := members[n.Name]; is {
				n.Links = append(n.Links, link(fmt.Sprint("eth", vlan), name, fmt.Sprint("10.71.", vlan+1), host, 0, 0))
			}
		}
	}
	return t
}

// OnPlain is address number i of the plain LAN, in both families.
func OnPlain(i byte) (v4, v6 netip.Prefix) {
	a := netip.AddrFrom4([4]byte{10, 71, 1, i})
	return netip.PrefixFrom(a, 24), netip.PrefixFrom(IPv6(a), 64)
}

// bootPlain resets a node of the plain LAN to its state after a boot.
func (l *Lab) bootPlain(n *Node) error {
	err := InNamespace(l.NodeNamespace(n.Name), func() error {
		return sysctl(map[string]string{
			"net.ipv6.conf.all.disable_ipv6": "0", "net.ipv6.conf.default.disable_ipv6": "0",
			"net.ipv4.conf.all.arp_ignore": "0", "net.ipv4.conf.eth0.arp_ignore": "0", "net.ipv4.conf.all.arp_announce": "0",
		})
	})
	if err != nil {
		return fmt.Errorf("boot %s: %w", n.Name, err)
	}
	return l.withHandle(l.nodeName(n.Name), func(h *netlink.Handle) error {
		dev, err := h.LinkByName(n.Links[0].Name)
		if err != nil {
			return err
		}
		_, v6 := OnPlain(n.RouterID.As4()[3])
		own := address(v6.String())
		own.Flags = unix.IFA_F_NODAD
		if err := h.AddrReplace(dev, own); err != nil || n.Kind == Router {
			return err
		}
		return h.RouteReplace(&netlink.Route{Gw: net.IP(l.topo.Gateway(n).AsSlice())})
	})
}

// Gateway returns the address of the first router on the LAN of a node's first link, or else that of the first router.
func (t *Topology) Gateway(n *Node) netip.Addr {
	for _, router := range t.Routers() {
		if i := slices.IndexFunc(router.Links, func(at Link) bool { return at.LAN == n.Links[0].LAN }); i >= 0 {
			return router.Links[i].Addr.Addr()
		}
	}
	return t.Routers()[0].Links[0].Addr.Addr()
}

// flushAddresses removes from the links of a node the addresses with a lifetime, and on a plain LAN
// all that were added to its own: keepalived's are permanent.
func (l *Lab) flushAddresses(h *netlink.Handle, n *Node) error {
	for _, link := range n.Links {
		dev, err := h.LinkByName(link.Name)
		if err != nil {
			return err
		}
		all, err := h.AddrList(dev, netlink.FAMILY_ALL)
		if err != nil {
			return err
		}
		for _, a := range all {
			added := l.topo.Plain && !a.IP.IsLinkLocalUnicast() && a.IPNet.String() != link.Addr.String()
			if added || a.Flags&unix.IFA_F_PERMANENT == 0 {
				_ = h.AddrDel(dev, &a) // it may expire meanwhile
			}
		}
	}
	return nil
}
