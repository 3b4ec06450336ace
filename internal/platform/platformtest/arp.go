package platformtest

import (
	"encoding/binary"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/routing/lan"
)

const (
	// A host resolves a neighbor again after about as long as Linux takes to find that an entry is wrong.
	hostNeighborLifetime = 30 * time.Second
	// A router keeps its entries for long, so that a missing gratuitous ARP is an outage.
	routerNeighborLifetime = time.Hour
	// resolvePause separates the requests for a neighbor that does not reply.
	resolvePause = time.Second
)

type neighborKey struct {
	link *Link
	addr netip.Addr
}

// neighbor is an entry of the ARP cache.
type neighbor struct {
	mac       mac
	confirmed time.Time // zero: it is not resolved
	asked     time.Time
}

// arpPacket is a packet of RFC 826 for Ethernet and IPv4.
type arpPacket struct {
	isReply              bool
	senderMAC, targetMAC mac
	sender, target       netip.Addr
}

const (
	arpHeader = "\x00\x01\x08\x00\x06\x04"
	arpLength = 28
)

func (p *arpPacket) encode() []byte {
	operation := byte(1)
	if p.isReply {
		operation = 2
	}
	return slices.Concat([]byte(arpHeader), []byte{0, operation}, p.senderMAC[:], p.sender.AsSlice(), p.targetMAC[:], p.target.AsSlice())
}

func decodeARP(b []byte) (_ arpPacket, ok bool) {
	if len(b) < arpLength || string(b[:len(arpHeader)]) != arpHeader {
		return arpPacket{}, false
	}
	return arpPacket{
		isReply:   binary.BigEndian.Uint16(b[6:]) == 2,
		senderMAC: mac(b[8:14]),
		sender:    netip.AddrFrom4([4]byte(b[14:18])),
		targetMAC: mac(b[18:24]),
		target:    netip.AddrFrom4([4]byte(b[24:28])),
	}, true
}

// sendARP delivers a packet to the kernels and the packet sockets of its receivers, without delay.
func (l *Link) sendARP(to mac, payload []byte) {
	p, valid := decodeARP(payload)
	if !valid {
		return
	}
	for _, other := range l.receivers(to) {
		f := lan.Frame{Index: other.index, Protocol: unix.ETH_P_ARP, Peer: l.mac, Direct: to != broadcast, Payload: payload}
		for s := range other.host.kernel.packets {
			s.enqueue(f)
		}
		other.handleARP(&p)
	}
}

// handleARP updates a known sender, and replies to a request for an address of the host.
func (l *Link) handleARP(p *arpPacket) {
	k := l.host.kernel
	key := neighborKey{link: l, addr: p.sender}
	answers := !p.isReply && p.sender != p.target && l.answersFor(p.target)
	isProbe := p.sender.IsUnspecified()
	if l.host.hasAddress(p.sender) { // Linux drops it as a martian
		return
	}
	if !isProbe && (answers || k.neighbors[key] != nil) {
		k.neighbors[key] = &neighbor{mac: p.senderMAC, confirmed: time.Now()}
	}
	if answers {
		reply := arpPacket{isReply: true, senderMAC: l.mac, sender: p.target, targetMAC: p.senderMAC, target: p.sender}
		l.sendARP(p.senderMAC, reply.encode())
	}
}

// answersFor follows arp_ignore: by default, Linux also replies for a mere local route.
func (l *Link) answersFor(a netip.Addr) bool {
	k := l.host.kernel
	return l.host.hasAddress(a) || k.owned[a] && k.setting(l.Name, "arp_ignore") == "0"
}

// resolve returns the interface that gets the packets for a neighbor; nil if they are lost.
func (l *Link) resolve(a netip.Addr) *Link {
	k := l.host.kernel
	key := neighborKey{link: l, addr: a}
	if k.neighbors[key] == nil {
		k.neighbors[key] = &neighbor{}
	}
	lifetime := hostNeighborLifetime
	if l.host.forwards {
		lifetime = routerNeighborLifetime
	}
	if n := k.neighbors[key]; time.Since(n.confirmed) > lifetime && time.Since(n.asked) >= resolvePause {
		*n = neighbor{asked: time.Now()}
		own, _ := l.addressFor(a)
		request := arpPacket{senderMAC: l.mac, sender: own, target: a}
		l.sendARP(broadcast, request.encode())
	}
	n := k.neighbors[key]
	if all := l.receivers(n.mac); len(all) > 0 {
		return all[0]
	}
	return nil
}
