package connections

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"srr/internal/routing/tickle"
)

// perSocket is how many segments fit into a send buffer, which they occupy while a neighbor is being resolved.
const perSocket = 128

// Tickle sends segments from addresses of this host, and does not block. It needs CAP_NET_RAW.
func (TCP) Tickle(acks []tickle.ACK) (err error) {
	conntrack := openConntrack()
	if conntrack != nil {
		defer conntrack.close()
	}
	bySource := map[netip.Addr][]tickle.ACK{}
	for _, a := range acks {
		bySource[a.Local.Addr()] = append(bySource[a.Local.Addr()], a)
	}
	for source, all := range bySource {
		for some := range slices.Chunk(all, perSocket) {
			err = cmp.Or(err, sendFrom(source, some, conntrack))
		}
	}
	return cmp.Or(err, abortOwnClients(acks))
}

// sendFrom keeps its socket only briefly, since a raw socket gets a copy of every segment for its address.
func sendFrom(source netip.Addr, acks []tickle.ACK, conntrack *netlink) error {
	family := unix.AF_INET6
	if source.Is4() {
		family = unix.AF_INET
	}
	fd, err := unix.Socket(family, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.IPPROTO_TCP)
	if err != nil {
		return fmt.Errorf("open a raw socket, which needs CAP_NET_RAW: %w", err)
	}
	defer unix.Close(fd)
	if err := unix.Bind(fd, sockaddr(source)); err != nil {
		return fmt.Errorf("bind a raw socket to %s: %w", source, err)
	}
	for _, a := range acks {
		err := unix.Sendto(fd, segment(a), 0, sockaddr(a.Remote.Addr())) // the next round may have a route
		if err == nil && conntrack != nil {
			untrack(conntrack, a.Connection)
		}
	}
	return nil
}

func sockaddr(a netip.Addr) unix.Sockaddr {
	if a.Is4() {
		return &unix.SockaddrInet4{Addr: a.As4()}
	}
	return &unix.SockaddrInet6{Addr: a.As16()}
}

// segment encodes a TCP header (RFC 9293, section 3.1).
func segment(a tickle.ACK) []byte {
	const size, flagACK, window = 20, 0x10, 1024
	b := make([]byte, size)
	binary.BigEndian.PutUint16(b, a.Local.Port())
	binary.BigEndian.PutUint16(b[2:], a.Remote.Port())
	binary.BigEndian.PutUint32(b[4:], a.Seq)
	binary.BigEndian.PutUint32(b[8:], a.Ack)
	b[12] = size / 4 << 4
	b[13] = flagACK
	binary.BigEndian.PutUint16(b[14:], window)
	sum := uint32(unix.IPPROTO_TCP + size)
	for word := range slices.Chunk(slices.Concat(a.Local.Addr().AsSlice(), a.Remote.Addr().AsSlice(), b), 2) {
		sum += uint32(binary.BigEndian.Uint16(word))
	}
	for sum > 0xffff {
		sum = sum>>16 + sum&0xffff
	}
	binary.BigEndian.PutUint16(b[16:], ^uint16(sum))
	return b
}
