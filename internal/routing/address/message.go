package address

import (
	"cmp"
	"encoding/binary"
	"errors"
	"net/netip"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/tolerance"
)

// Rtnetlink messages are written here and not by a library because a library
// sends one message per system call, waits for each answer, and knows no
// IFA_PROTO: 1,000 renewals a second must cost next to nothing.

const (
	ifaProto                  = 11 // IFA_PROTO, Linux 5.18
	devconfPromoteSecondaries = 20 // IPV4_DEVCONF_PROMOTE_SECONDARIES
	loopbackIndex             = 1  // LOOPBACK_IFINDEX of the kernel, the same in every namespace
)

var native = binary.NativeEndian

// addressFlags spare an address the second that the kernel's duplicate address detection takes. On lo there is none,
// and on a LAN package lan has already probed.
const addressFlags = unix.IFA_F_NODAD

var errTruncated = errors.New("netlink message is truncated")

// appendOp appends op as a message with the sequence number seq.
func appendOp(b []byte, op Op, seq uint32, ack bool) []byte {
	if op.Action == Disown && op.Addr.Is6() {
		b = appendPrefixRouteRemoval(b, op.Addr)
	}
	if op.Promote {
		b = appendPromotion(b, op.Place.Index)
	}
	start := len(b)
	b = append(b, make([]byte, unix.SizeofNlMsghdr)...)
	var kind, flags uint16 = 0, unix.NLM_F_REQUEST
	switch op.Action {
	case Withdraw, Hide:
		kind = unix.RTM_DELADDR
	case Disown:
		kind = unix.RTM_DELROUTE
	case Own:
		kind, flags = unix.RTM_NEWROUTE, flags|unix.NLM_F_CREATE|unix.NLM_F_EXCL
	case Announce, Show:
		kind, flags = unix.RTM_NEWADDR, flags|unix.NLM_F_CREATE|unix.NLM_F_REPLACE
	case Raise:
		kind = unix.RTM_NEWLINK
	}
	if ack {
		flags |= unix.NLM_F_ACK
	}
	switch kind {
	case unix.RTM_NEWADDR, unix.RTM_DELADDR:
		b = appendAddress(b, op)
	case unix.RTM_NEWLINK:
		b = appendUp(b)
	default:
		b = appendRoute(b, op)
	}
	putHeader(b[start:], kind, flags, seq)
	return b
}

// putHeader fills in the struct nlmsghdr with which a whole message begins.
func putHeader(message []byte, kind, flags uint16, seq uint32) {
	native.PutUint32(message[0:], uint32(len(message)))
	native.PutUint16(message[4:], kind)
	native.PutUint16(message[6:], flags)
	native.PutUint32(message[8:], seq)
}

// appendPrefixRouteRemoval removes the route to lo that the kernel adds with an IPv6 address, and keeps for ever if
// that had a lifetime (6.18, measured): this host would never reach the next holder. IFA_F_NOPREFIXROUTE would hide the
// address from newer releases of zebra. The message has sequence number 0, so the error for a missing route is ignored.
func appendPrefixRouteRemoval(b []byte, a netip.Addr) []byte {
	start := len(b)
	b = append(b, make([]byte, unix.SizeofNlMsghdr)...)
	b = append(b, unix.AF_INET6, 128, 0, 0, unix.RT_TABLE_MAIN, unix.RTPROT_KERNEL, unix.RT_SCOPE_UNIVERSE, unix.RTN_UNICAST, 0, 0, 0, 0)
	b = appendAttr(b, unix.RTA_DST, a.AsSlice())
	b = appendAttr(b, unix.RTA_OIF, native.AppendUint32(nil, loopbackIndex))
	putHeader(b[start:], unix.RTM_DELROUTE, unix.NLM_F_REQUEST, 0)
	return b
}

// appendPromotion sets promote_secondaries of an interface, in a message with sequence number 0.
func appendPromotion(b []byte, index int) []byte {
	start := len(b)
	b = append(b, make([]byte, unix.SizeofNlMsghdr+4)...)
	b = native.AppendUint32(b, uint32(index))
	b = native.AppendUint64(b, 0) // no flag changes
	setting := appendAttr(nil, devconfPromoteSecondaries, native.AppendUint32(nil, 1))
	b = appendAttr(b, unix.IFLA_AF_SPEC, appendAttr(nil, unix.AF_INET, appendAttr(nil, unix.IFLA_INET_CONF, setting)))
	putHeader(b[start:], unix.RTM_SETLINK, unix.NLM_F_REQUEST, 0)
	return b
}

// appendUp appends struct ifinfomsg, which changes one flag of lo (rtnetlink(7)).
func appendUp(b []byte) []byte {
	b = append(b, unix.AF_UNSPEC, 0, 0, 0)
	b = native.AppendUint32(b, loopbackIndex)
	b = native.AppendUint32(b, unix.IFF_UP)
	return native.AppendUint32(b, unix.IFF_UP)
}

// appendAddress appends struct ifaddrmsg and its attributes (rtnetlink(7)).
func appendAddress(b []byte, op Op) []byte {
	at := cmp.Or(op.Place, Place{Index: loopbackIndex, Bits: op.Addr.BitLen()})
	scope := byte(unix.RT_SCOPE_UNIVERSE)
	if op.Action == Show {
		scope = unix.RT_SCOPE_HOST
	}
	b = append(b, family(op.Addr), byte(at.Bits), 0, scope)
	b = native.AppendUint32(b, uint32(at.Index))
	b = appendAttr(b, unix.IFA_LOCAL, op.Addr.AsSlice())
	b = appendAttr(b, unix.IFA_ADDRESS, op.Addr.AsSlice())
	if op.Action == Withdraw || op.Action == Hide {
		return b
	}
	seconds := uint32(cmp.Or(op.Life, tolerance.MinAddressLifetime) / time.Second)
	preferred, flags := seconds, uint32(addressFlags)
	if op.Addr.Is6() {
		preferred = 0 // or the host would open its own connections from it (RFC 6724, rule 3)
	}
	switch {
	case at.prefixed(op.Addr): // as a primary address it has to provide the route to the subnet
		b = appendAttr(b, unix.IFA_RT_PRIORITY, native.AppendUint32(nil, subnetMetric))
	case at.Index != loopbackIndex:
		flags |= unix.IFA_F_NOPREFIXROUTE // the route to the subnet is the host's, and must not end with this
	}
	if at.Label != "" {
		b = appendAttr(b, unix.IFA_LABEL, append([]byte(at.Label), 0))
	}
	var life [16]byte // struct ifa_cacheinfo: preferred, valid, created, changed
	native.PutUint32(life[0:], preferred)
	native.PutUint32(life[4:], seconds)
	b = appendAttr(b, unix.IFA_CACHEINFO, life[:])
	b = appendAttr(b, unix.IFA_FLAGS, native.AppendUint32(nil, flags))
	return appendAttr(b, ifaProto, []byte{Protocol})
}

// appendRoute appends struct rtmsg and its attributes (rtnetlink(7)).
func appendRoute(b []byte, op Op) []byte {
	scope := byte(unix.RT_SCOPE_HOST)
	if op.Addr.Is6() {
		scope = unix.RT_SCOPE_UNIVERSE
	}
	b = append(b, family(op.Addr), byte(op.Addr.BitLen()), 0, 0, unix.RT_TABLE_LOCAL, Protocol, scope, unix.RTN_LOCAL)
	b = native.AppendUint32(b, 0)
	b = appendAttr(b, unix.RTA_DST, op.Addr.AsSlice())
	b = appendAttr(b, unix.RTA_OIF, native.AppendUint32(nil, loopbackIndex))
	return appendAttr(b, unix.RTA_PRIORITY, native.AppendUint32(nil, routeMetric))
}

func appendAttr(b []byte, kind uint16, value []byte) []byte {
	b = native.AppendUint16(b, uint16(unix.SizeofRtAttr+len(value)))
	b = native.AppendUint16(b, kind)
	b = append(b, value...)
	for len(b)%4 != 0 {
		b = append(b, 0)
	}
	return b
}

func family(a netip.Addr) byte {
	if a.Is4() {
		return unix.AF_INET
	}
	return unix.AF_INET6
}

// attributes parses the attributes that follow the fixed part of a message.
func attributes(b []byte) (map[uint16][]byte, error) {
	all := map[uint16][]byte{}
	for len(b) >= unix.SizeofRtAttr {
		n := int(native.Uint16(b))
		if n < unix.SizeofRtAttr || n > len(b) {
			return nil, errTruncated
		}
		all[native.Uint16(b[2:])&^unix.NLA_F_NESTED] = b[unix.SizeofRtAttr:n]
		b = b[min(len(b), (n+3)&^3):]
	}
	return all, nil
}

// parsedAddress is an RTM_NEWADDR message of a dump.
type parsedAddress struct {
	addr          netip.Addr
	index         int
	bits          int  // of its prefix
	hasLifetime   bool // has a finite lifetime
	proto         byte
	noProto       bool   // no IFA_PROTO: not set, or a kernel before 5.18
	label         string // "": it is the name of the interface
	noPrefixRoute bool
	hostScope     bool
}

func parseAddress(b []byte) (parsedAddress, error) {
	if len(b) < unix.SizeofIfAddrmsg {
		return parsedAddress{}, errTruncated
	}
	attrs, err := attributes(b[unix.SizeofIfAddrmsg:])
	if err != nil {
		return parsedAddress{}, err
	}
	p := parsedAddress{index: int(native.Uint32(b[4:])), noProto: true}
	raw := attrs[unix.IFA_LOCAL] // of a point-to-point link IFA_ADDRESS is the peer
	if raw == nil {
		raw = attrs[unix.IFA_ADDRESS]
	}
	p.addr, _ = netip.AddrFromSlice(raw)
	p.bits = int(b[1])
	p.hostScope = b[3] == unix.RT_SCOPE_HOST
	if c := attrs[unix.IFA_CACHEINFO]; len(c) >= 8 {
		p.hasLifetime = native.Uint32(c[4:]) != ^uint32(0)
	}
	if v := attrs[unix.IFA_FLAGS]; len(v) == 4 {
		p.noPrefixRoute = native.Uint32(v)&unix.IFA_F_NOPREFIXROUTE != 0
	}
	if label := unix.ByteSliceToString(attrs[unix.IFA_LABEL]); strings.Contains(label, ":") { // no interface name contains a colon
		p.label = label
	}
	if v := attrs[ifaProto]; len(v) == 1 {
		p.proto, p.noProto = v[0], false
	}
	return p, nil
}

// parseRoute returns the address of a local route of ours; invalid for others.
func parseRoute(b []byte) (netip.Addr, error) {
	if len(b) < unix.SizeofRtMsg {
		return netip.Addr{}, errTruncated
	}
	attrs, err := attributes(b[unix.SizeofRtMsg:])
	if err != nil {
		return netip.Addr{}, err
	}
	a, _ := netip.AddrFromSlice(attrs[unix.RTA_DST])
	metric := attrs[unix.RTA_PRIORITY]
	if b[4] != unix.RT_TABLE_LOCAL || b[5] != Protocol || b[7] != unix.RTN_LOCAL ||
		!a.IsValid() || int(b[1]) != a.BitLen() || len(metric) != 4 || native.Uint32(metric) != routeMetric {
		return netip.Addr{}, nil
	}
	return a, nil
}
