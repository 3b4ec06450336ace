package lan

import (
	"encoding/binary"
	"net"
	"net/netip"

	"golang.org/x/sys/unix"

	"srr/internal/routing/linkwatch"
)

// The packets are written here and not by a library: there are four, of fixed length, and the
// libraries for neighbor discovery use a socket that cannot send from the unspecified address.

// mac is an Ethernet address.
type mac [6]byte

func (m mac) String() string { return net.HardwareAddr(m[:]).String() }

var broadcast = mac{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}

// unusedMAC is a locally administered unicast address, "srr" in ASCII, that no host has.
var unusedMAC = mac{0x02, 's', 'r', 'r', 0, 0}

// frame is an outgoing frame, without its Ethernet header.
type frame struct {
	protocol uint16
	to       mac
	payload  []byte
}

// Types of ICMPv6, and their options (RFC 4861, section 4).
const (
	solicitation  = 135
	advertisement = 136
	sourceOption  = 1
	targetOption  = 2
	flagRouter    = 0x80
	flagSolicited = 0x40
	flagOverride  = 0x20
	ipv6Header    = 40
	hopLimit      = 255 // a packet with any other value came through a router, and is ignored
)

var allNodes = netip.MustParseAddr("ff02::1")

// request builds an ARP request or a neighbor solicitation. Without a sender it is a probe, which updates no cache (RFC
// 5227, section 2.1.1; RFC 4862, section 5.4.2).
func request(own mac, sender, target netip.Addr) frame {
	if target.Is4() {
		if !sender.IsValid() {
			sender = netip.IPv4Unspecified()
		}
		return arp(1, own, sender, mac{}, target)
	}
	body := append([]byte{solicitation, 0, 0, 0, 0, 0, 0, 0}, target.AsSlice()...)
	if sender.IsValid() {
		body = append(append(body, sourceOption, 1), own[:]...)
	} else {
		sender = netip.IPv6Unspecified()
	}
	group, t := netip.MustParseAddr("ff02::1:ff00:0").As16(), target.As16()
	copy(group[13:], t[13:])
	return icmp6(sender, netip.AddrFrom16(group), body)
}

// announcement tells all hosts of a link that an address is here now (RFC 5227, section 2.3; RFC 4861, section 7.2.6).
// A host that forwards must set the Router flag, or neighbors remove it from their default router lists.
func announcement(own mac, a netip.Addr, router bool) frame {
	if a.Is4() {
		return arp(1, own, a, mac{}, a)
	}
	flags := byte(flagOverride)
	if router {
		flags |= flagRouter
	}
	body := append([]byte{advertisement, 0, 0, 0, flags, 0, 0, 0}, a.AsSlice()...)
	return icmp6(a, allNodes, append(append(body, targetOption, 1), own[:]...))
}

// arpHeader says Ethernet and IPv4, and how long their addresses are (RFC 826).
const arpHeader = "\x00\x01\x08\x00\x06\x04"

const arpReply = 2

func arp(operation uint16, own mac, sender netip.Addr, other mac, target netip.Addr) frame {
	b := binary.BigEndian.AppendUint16([]byte(arpHeader), operation)
	b = append(append(b, own[:]...), sender.AsSlice()...)
	b = append(append(b, other[:]...), target.AsSlice()...)
	return frame{unix.ETH_P_ARP, broadcast, b}
}

// icmp6 puts a message for a multicast group into a packet.
func icmp6(from, group netip.Addr, body []byte) frame {
	b := binary.BigEndian.AppendUint16([]byte{6 << 4, 0, 0, 0}, uint16(len(body)))
	b = append(b, unix.IPPROTO_ICMPV6, hopLimit)
	b = append(append(append(b, from.AsSlice()...), group.AsSlice()...), body...)
	binary.BigEndian.PutUint16(b[ipv6Header+2:], checksum(b))
	g := group.As16()
	return frame{unix.ETH_P_IPV6, mac{0x33, 0x33, g[12], g[13], g[14], g[15]}, b}
}

// checksum is that of ICMPv6 (RFC 4443, section 2.3), for a packet of even length. It is zero for a packet with a
// correct checksum.
func checksum(packet []byte) uint16 {
	sum := uint32(len(packet)-ipv6Header) + unix.IPPROTO_ICMPV6
	for b := packet[8:]; len(b) >= 2; b = b[2:] {
		sum += uint32(binary.BigEndian.Uint16(b))
	}
	for sum > 0xffff {
		sum = sum&0xffff + sum>>16
	}
	return ^uint16(sum)
}

// claimed returns the address that the sender of a packet says it has; an invalid one if it says no
// such thing.
func claimed(protocol uint16, b []byte) netip.Addr {
	var a netip.Addr
	switch {
	case protocol == unix.ETH_P_ARP && len(b) >= 28 && string(b[:len(arpHeader)]) == arpHeader:
		a = netip.AddrFrom4([4]byte(b[14:18]))
	case protocol == unix.ETH_P_IPV6 && len(b) >= ipv6Header+24 && b[6] == unix.IPPROTO_ICMPV6 && b[7] == hopLimit && b[ipv6Header] == advertisement:
		a = netip.AddrFrom16([16]byte(b[ipv6Header+8 : ipv6Header+24]))
	}
	if a.IsUnspecified() {
		return netip.Addr{}
	}
	return a
}

// claimant returns the MAC address at which a packet that claims an address says it is, and whether the
// packet is a reply. A switch that replies for a host may send the frame from its own MAC address, source.
func claimant(protocol uint16, b []byte, source mac) (_ mac, reply bool) {
	if protocol == unix.ETH_P_ARP {
		return mac(b[8:14]), binary.BigEndian.Uint16(b[6:]) == arpReply
	}
	for options := b[ipv6Header+24:]; len(options) >= 8 && options[1] > 0; options = options[min(len(options), 8*int(options[1])):] {
		if options[0] == targetOption {
			return mac(options[2:8]), true
		}
	}
	return source, true
}

// decode reads an ARP packet, or a neighbor solicitation or advertisement, that came from a MAC address.
func decode(protocol uint16, b []byte, source mac) (p linkwatch.Packet, ok bool) {
	isARP := protocol == unix.ETH_P_ARP && len(b) >= 28 && string(b[:len(arpHeader)]) == arpHeader
	isICMP := protocol == unix.ETH_P_IPV6 && len(b) >= ipv6Header+24 && b[6] == unix.IPPROTO_ICMPV6 && b[7] == hopLimit
	switch {
	case isARP, isICMP && b[ipv6Header] == advertisement:
		from, reply := claimant(protocol, b, source)
		p = linkwatch.Packet{MAC: linkwatch.MAC(from), Sender: claimed(protocol, b), Reply: reply}
		if !reply {
			p.Target = netip.AddrFrom4([4]byte(b[24:28]))
		}
	case isICMP && b[ipv6Header] == solicitation:
		p = linkwatch.Packet{MAC: linkwatch.MAC(source), Target: netip.AddrFrom16([16]byte(b[ipv6Header+8 : ipv6Header+24]))}
		if from := netip.AddrFrom16([16]byte(b[8:24])); !from.IsUnspecified() {
			p.Sender = from
		}
	default:
		return p, false
	}
	return p, true
}
