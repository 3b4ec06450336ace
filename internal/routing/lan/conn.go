package lan

import (
	"net/netip"
	"sync"

	"srr/internal/routing/linkwatch"
)

// assertion is an ARP packet or neighbor advertisement in which a host asserts that it has an address.
type assertion struct {
	index int // of the interface
	addr  netip.Addr
	from  mac
	reply bool // it may come from the cache of a switch; an ARP request never does
	// unsolicited: it is a neighbor advertisement for all nodes, and may answer the probe of another one.
	unsolicited bool
}

// packetConn sends and receives ARP and neighbor discovery on all interfaces.
type packetConn struct {
	Packets
	handle  func(assertion)
	observe func(index int, p linkwatch.Packet) // may be nil
}

// openPacketConn invokes the callbacks with the lock held, until the result is closed.
func openPacketConn(k Kernel, lock sync.Locker, heard func(assertion), observe func(index int, p linkwatch.Packet)) (_ *packetConn, err error) {
	w := &packetConn{handle: heard, observe: observe}
	w.Packets, err = k.OpenPackets(lock, w.dispatch)
	if err != nil {
		return nil, err
	}
	return w, nil
}

func (w *packetConn) dispatch(f Frame) {
	p, ok := decode(f.Protocol, f.Payload, f.Peer)
	if !ok {
		return
	}
	p.Direct = f.Direct
	if a := claimed(f.Protocol, f.Payload); a.IsValid() {
		unsolicited := a.Is6() && f.Payload[ipv6Header+4]&flagSolicited == 0
		w.handle(assertion{index: f.Index, addr: a, from: mac(p.MAC), reply: p.Reply, unsolicited: unsolicited})
	}
	if w.observe != nil {
		w.observe(f.Index, p)
	}
}

func (w *packetConn) send(index int, f frame) {
	w.Send(Frame{Index: index, Protocol: f.protocol, Peer: f.to, Payload: f.payload})
}
