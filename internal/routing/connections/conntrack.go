package connections

import (
	"bytes"
	"encoding/binary"
	"os"

	"golang.org/x/sys/unix"

	"srr/internal/routing/tickle"
)

// The constants of linux/netfilter/nfnetlink_conntrack.h.
const (
	conntrackGet    = unix.NFNL_SUBSYS_CTNETLINK<<8 | 1
	conntrackDelete = unix.NFNL_SUBSYS_CTNETLINK<<8 | 2

	ctaTupleOrig  = unix.NLA_F_NESTED | 1
	ctaTupleIP    = unix.NLA_F_NESTED | 1
	ctaTupleProto = unix.NLA_F_NESTED | 2
	ctaIPv4Source = 1 // the destination is the next type
	ctaIPv6Source = 3
	ctaProtoNum   = 1
	ctaSourcePort = 2
)

// openConntrack returns nil on a host without connection tracking, so that its module is not loaded.
func openConntrack() *netlink {
	if _, err := os.Stat("/proc/sys/net/netfilter/nf_conntrack_count"); err != nil {
		return nil
	}
	n, _ := openNetlink(unix.NETLINK_NETFILTER) // the entries then expire
	return n
}

// untrack deletes the entry that a tickle ACK has created in this host's firewall. That entry has this host as the
// initiator, so the SYN of a client that reconnects from the same port, as NFS does, would be dropped as invalid.
func untrack(conntrack *netlink, c tickle.Connection) {
	request, tuple := entryRequest(c)
	isOurs := false // the kernel also finds an entry that the client has initiated, which must stay
	err := conntrack.call(conntrackGet, unix.NLM_F_ACK, request, func(entry []byte) { isOurs = bytes.Contains(entry, tuple) })
	if err == nil && isOurs {
		deleteEntry(conntrack, c)
	}
}

// deleteEntry deletes the entry of a connection, whichever end has initiated it.
func deleteEntry(conntrack *netlink, c tickle.Connection) {
	request, _ := entryRequest(c)
	_ = conntrack.call(conntrackDelete, unix.NLM_F_ACK, request, func([]byte) {}) // it may be gone already
}

func entryRequest(c tickle.Connection) (request, tuple []byte) {
	family, source := byte(unix.AF_INET6), uint16(ctaIPv6Source)
	if c.Local.Addr().Is4() {
		family, source = unix.AF_INET, ctaIPv4Source
	}
	tuple = attribute(ctaTupleOrig,
		attribute(ctaTupleIP,
			attribute(source, c.Local.Addr().AsSlice()),
			attribute(source+1, c.Remote.Addr().AsSlice())),
		attribute(ctaTupleProto,
			attribute(ctaProtoNum, []byte{unix.IPPROTO_TCP}),
			attribute(ctaSourcePort, binary.BigEndian.AppendUint16(nil, c.Local.Port())),
			attribute(ctaSourcePort+1, binary.BigEndian.AppendUint16(nil, c.Remote.Port()))))
	return append([]byte{family, unix.NFNETLINK_V0, 0, 0}, tuple...), tuple
}
