package lab

import (
	"context"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// DualStack is Two with IPv6 beside IPv4, and ospf6d beside ospfd.
func DualStack() Topology {
	t := Two()
	t.Name, t.IPv6 = "dual", true
	return t
}

// Fabric is DualStack with BGP in place of OSPF. The routers are one AS, the hosts another one, the
// client a third. Each session carries both families, and hosts get a default route.
func Fabric() Topology {
	t := DualStack()
	t.Name, t.BGP = "bgp", true
	return t
}

// IPv6 is the counterpart of an address of the lab: fd71:1::50 for 10.71.1.80.
func IPv6(v4 netip.Addr) netip.Addr {
	return netip.AddrFrom16([16]byte{0xfd, 0x71, 0, v4.As4()[2], 15: v4.As4()[3]})
}

// enableIPv6 gives a node the counterparts of its addresses.
func (l *Lab) enableIPv6(n *Node) error {
	err := InNamespace(l.NodeNamespace(n.Name), func() error {
		settings := map[string]string{"net.ipv6.conf.all.disable_ipv6": "0", "net.ipv6.conf.default.disable_ipv6": "0"}
		if n.Kind == Router {
			settings["net.ipv6.conf.all.forwarding"] = "1"
		}
		return sysctl(settings)
	})
	if err != nil {
		return fmt.Errorf("enable IPv6 on %s: %w", n.Name, err)
	}
	own := map[string]netip.Prefix{"lo": netip.PrefixFrom(IPv6(n.RouterID), 128)}
	for _, link := range n.Links {
		own[link.Name] = netip.PrefixFrom(IPv6(link.Addr.Addr()), 64)
	}
	return l.withHandle(l.nodeName(n.Name), func(h *netlink.Handle) error {
		for name, p := range own {
			dev, err := h.LinkByName(name)
			if err != nil {
				return err
			}
			a := address(p.String())
			a.Flags = unix.IFA_F_NODAD
			if err := h.AddrReplace(dev, a); err != nil {
				return fmt.Errorf("give %s to %s: %w", p, n.Name, err)
			}
		}
		return nil
	})
}

// ospf6Config renders the configuration of ospf6d, which has no subsecond hellos.
func (l *Lab) ospf6Config(b *strings.Builder, n *Node) {
	fmt.Fprintf(b, "router ospf6\n ospf6 router-id %s\n", n.RouterID)
	if !l.timers.Default {
		b.WriteString(" timers throttle spf 0 50 1000\n timers lsa min-arrival 0\n")
	}
	b.WriteString("exit\n")
	for _, link := range n.Links {
		fmt.Fprintf(b, "interface %s\n ipv6 ospf6 area 0\n ipv6 ospf6 priority %d\n ipv6 ospf6 cost %d\n", link.Name, link.Priority, link.Cost)
		if !l.timers.Default {
			b.WriteString(" ipv6 ospf6 hello-interval 1\n ipv6 ospf6 dead-interval 3\n ipv6 ospf6 retransmit-interval 1\n")
		}
		// Sessions on all links, in addition to those of ospfd, would take most of two CPUs.
		if l.timers.BFD > 0 && (link.LAN == "A" || link.LAN == "B") {
			b.WriteString(" ipv6 ospf6 bfd profile lab\n")
		}
		b.WriteString("exit\n")
	}
}

var autonomousSystems = map[Kind]int{Router: 65000, Host: 65001, Client: 65002}

// sessions lists a node's BGP neighbors on a LAN: every router peers with each host and with the client.
func (l *Lab) sessions(n *Node, lan string) []end {
	return slices.DeleteFunc(l.ends(lan), func(e end) bool { return (e.node.Kind == Router) == (n.Kind == Router) })
}

func (l *Lab) bgpConfig(b *strings.Builder, n *Node) {
	fmt.Fprintf(b, "router bgp %d\n bgp router-id %s\n no bgp ebgp-requires-policy\n", autonomousSystems[n.Kind], n.RouterID)
	var v4, v6 strings.Builder
	for _, link := range n.Links {
		for _, end := range l.sessions(n, link.LAN) {
			neighbor := " neighbor " + end.link.Addr.Addr().String()
			fmt.Fprintf(b, "%s remote-as %d\n", neighbor, autonomousSystems[end.node.Kind])
			if !l.timers.Default {
				fmt.Fprintf(b, "%s timers 1 3\n%[1]s timers connect 1\n", neighbor)
			}
			if l.timers.BFD > 0 {
				fmt.Fprintf(b, "%s bfd\n%[1]s bfd profile lab\n", neighbor)
			}
			fmt.Fprintf(&v6, "%s activate\n", neighbor)
			if end.node.Kind == Host {
				fmt.Fprintf(&v4, "%s default-originate\n", neighbor)
				fmt.Fprintf(&v6, "%s default-originate\n", neighbor)
			}
		}
		if n.Kind == Router {
			fmt.Fprintf(&v4, " network %s\n", link.Addr.Masked())
			fmt.Fprintf(&v6, " network %s\n", netip.PrefixFrom(IPv6(link.Addr.Addr()), 64).Masked())
		}
	}
	fmt.Fprintf(b, "address-family ipv4 unicast\n network %s/32\n%sexit-address-family\n", n.RouterID, &v4)
	fmt.Fprintf(b, "address-family ipv6 unicast\n network %s/128\n%sexit-address-family\nexit\n", IPv6(n.RouterID), &v6)
}

// sessionPending matches the states of a BGP session, or of its BFD, that is not up yet.
var sessionPending = regexp.MustCompile(`BGP state = (Idle|Connect|Active|Open)|Status: (Down|Unknown|Init)`)

// waitSessions waits until a node has BGP sessions to all powered neighbors, and BFD monitors them.
func (l *Lab) waitSessions(ctx context.Context, n *Node) error {
	var commands []string
	for _, link := range n.Links {
		for _, end := range l.sessions(n, link.LAN) {
			if !l.Off(end.node.Name) {
				commands = append(commands, "show bgp neighbors "+end.link.Addr.Addr().String())
			}
		}
	}
	return l.waitUntilGone(ctx, n.Name, sessionPending, commands)
}
