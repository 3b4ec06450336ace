package lab

import (
	"fmt"
	"net/netip"
	"time"
)

// Wide returns a topology of thirty routers in three areas. The backbone is a ring through three sites of four routers
// each, with the given round-trip time between any two sites. The client and n1 are at the first site. Each other site has an
// area with a ring of nine more routers, at whose far side is n2 or n3.
func Wide(roundTrip time.Duration) func() Topology {
	return func() Topology {
		b := wiring{Topology: Topology{Name: fmt.Sprint("wide", roundTrip.Milliseconds())}}
		const backbone, perSite, perArea = 12, 4, 9
		for k := range backbone {
			b.add(fmt.Sprint("b", k), Router, 0, 1, k+1)
		}
		for k := range backbone {
			delay := time.Duration(0)
			if k%perSite == perSite-1 {
				delay = roundTrip / 2
			}
			b.connect(k, (k+1)%backbone, 0, delay)
		}
		for area := 1; area <= 2; area++ {
			border, first := area*perSite+1, len(b.Nodes)
			for k := range perArea {
				b.add(fmt.Sprintf("a%d%d", area, k), Router, area, area+1, k+1)
			}
			for k := range perArea - 1 {
				b.connect(first+k, first+k+1, area, 0)
			}
			b.connect(border, first, area, 0)
			b.connect(border, first+perArea-1, area, 0)
			b.connect(first+perArea/2, b.add(fmt.Sprint("n", area+1), Host, area, 0, area+1), area, 0)
		}
		b.connect(2, b.add("n1", Host, 0, 0, 1), 0, 0)
		b.connect(1, b.add("cl", Client, 0, 0, 10), 0, 0)
		return b.Topology
	}
}

// wiring builds a topology from links with two ends.
type wiring struct{ Topology }

// add returns the index of the new node, whose router ID is 10.0.net.host.
func (b *wiring) add(name string, kind Kind, area, net, host int) int {
	b.Nodes = append(b.Nodes, Node{Name: name, Kind: kind, Area: area, RouterID: netip.AddrFrom4([4]byte{10, 0, byte(net), byte(host)})})
	return len(b.Nodes) - 1
}

func (b *wiring) connect(from, to, area int, delay time.Duration) {
	lan := LAN{Name: fmt.Sprint("w", len(b.LANs)), Area: area, Delay: delay}
	b.LANs = append(b.LANs, lan)
	for end, k := range []int{from, to} {
		n := &b.Nodes[k]
		n.Links = append(n.Links, link(fmt.Sprint("eth", len(n.Links)), lan.Name, fmt.Sprint("10.72.", len(b.LANs)), end+1, 10, 1-end))
	}
}
