package lan

import (
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"srr/internal/routing"
	"srr/internal/routing/uplink"
)

// DefaultHops lists the next hops of the host's default routes, the best first. The prober may be nil.
func DefaultHops(k Tables, family int, prober *Gateway) (hops []uplink.Hop, _ error) {
	routes, err := k.DefaultRoutes(family)
	if err != nil || len(routes) == 0 {
		return nil, err
	}
	links, err := k.Interfaces()
	if err != nil {
		return nil, fmt.Errorf("read interfaces: %w", err)
	}
	for _, r := range routes {
		for _, next := range nextHopsOf(r) {
			at := slices.IndexFunc(links, func(l net.Interface) bool { return l.Index == next.LinkIndex })
			if at < 0 || links[at].Flags&net.FlagLoopback != 0 { // a blackhole or unreachable route
				continue
			}
			gateway, _ := netip.AddrFromSlice(next.Gw) // a point-to-point link has none
			h := uplink.Hop{Gateway: gateway.Unmap(), Interface: links[at].Name, Carrier: links[at].Flags&net.FlagRunning != 0}
			h.Sole = len(r.MultiPath) == 0 && r.Protocol != routing.KernelProtocol
			h.Responds = prober.responds(next.LinkIndex, h.Gateway)
			hops = append(hops, h)
		}
	}
	return hops, nil
}

func nextHopsOf(r netlink.Route) []*netlink.NexthopInfo {
	if len(r.MultiPath) > 0 {
		return r.MultiPath
	}
	return []*netlink.NexthopInfo{{LinkIndex: r.LinkIndex, Gw: r.Gw}}
}

// HasLearnedRoutes reports whether a routing daemon has installed a route to a network. The clients may be there, and not
// behind the default route. It reads the whole table.
func HasLearnedRoutes(k Tables, family int) bool {
	routes, err := k.Routes(family)
	return err != nil || slices.ContainsFunc(routes, isLearned)
}

// IsRoutedWithoutOSPF reports whether one of the addresses has a route that OSPF has not installed. It reads the whole table.
func IsRoutedWithoutOSPF(k Tables, addrs []netip.Addr) bool {
	return slices.ContainsFunc(addrs, func(a netip.Addr) bool {
		family := netlink.FAMILY_V6
		if a.Is4() {
			family = netlink.FAMILY_V4
		}
		routes, _ := k.Routes(family) // unreadable: no route is known
		return a.IsLoopback() || slices.ContainsFunc(routes, func(r netlink.Route) bool {
			covers := r.Dst == nil || r.Dst.Contains(a.AsSlice())
			return covers && r.Type == unix.RTN_UNICAST && r.Protocol != unix.RTPROT_OSPF
		})
	})
}

func isLearned(r netlink.Route) bool {
	others := []netlink.RouteProtocol{unix.RTPROT_RA, unix.RTPROT_DHCP, routing.KernelProtocol}
	if r.Dst == nil || r.Protocol <= unix.RTPROT_STATIC || slices.Contains(others, r.Protocol) {
		return false
	}
	length, bits := r.Dst.Mask.Size()
	return length > 0 && length < bits && r.Flags&unix.RTNH_F_LINKDOWN == 0
}
