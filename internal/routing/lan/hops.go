package lan

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"srr/internal/routing"
	"srr/internal/routing/uplink"
)

// HopReader asks the kernel for next hops. It reads the interfaces once.
type HopReader struct {
	kernel Tables
	links  func() ([]net.Interface, error)
	prober *Gateway
}

// NewHopReader returns a reader for one round of lookups. The prober may be nil.
func NewHopReader(k Tables, prober *Gateway) *HopReader {
	return &HopReader{kernel: k, links: sync.OnceValues(k.Interfaces), prober: prober}
}

// Read returns the next hops from an address of this host to a distant client.
func (reader *HopReader) Read(from netip.Addr) (hops []uplink.Hop, _ error) {
	routes, err := reader.kernel.OutsideRoute(from)
	if err != nil || len(routes) == 0 {
		return nil, err
	}
	links, err := reader.links()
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
			h.Responds = reader.prober.responds(next.LinkIndex, h.Gateway)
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
