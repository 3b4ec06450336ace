package lan

import (
	"net"
	"net/netip"
	"sync"
)

// NeighborProbe tests directly connected routers by ARP, which no firewall drops and no route diverts.
type NeighborProbe struct {
	kernel Kernel
	conn   *packetConn

	mu    sync.Mutex
	asked map[nextHop]bool // without the sender
}

// OpenNeighborProbe opens a prober. responded is called for each reply, and must not block.
func OpenNeighborProbe(k Kernel, responded func()) (_ *NeighborProbe, err error) {
	p := &NeighborProbe{kernel: k, asked: map[nextHop]bool{}}
	p.conn, err = openPacketConn(k, &p.mu, func(a assertion) {
		hop := nextHop{index: a.index, gateway: a.addr}
		if a.reply && p.asked[hop] { // a request would not prove that the router hears this host
			delete(p.asked, hop)
			responded()
		}
	}, nil)
	return p, err
}

// Ask sends a request on each Ethernet interface that has the address own; unnumbered interfaces share one.
func (p *NeighborProbe) Ask(own, neighbor netip.Addr) {
	host, _ := p.kernel.Subnets() // unreadable: nothing responds
	for _, c := range host {
		if c.Addr != own {
			continue
		}
		i, err := findInterface(p.kernel, func(i net.Interface) bool { return i.Name == c.Interface })
		if err != nil || len(i.HardwareAddr) != len(mac{}) {
			continue
		}
		p.mu.Lock()
		p.asked[nextHop{index: i.Index, gateway: neighbor}] = true
		p.mu.Unlock()
		p.conn.send(i.Index, request(mac(i.HardwareAddr), own, neighbor))
	}
}

// Close closes the sockets.
func (p *NeighborProbe) Close() error { return p.conn.Close() }
