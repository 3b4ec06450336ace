package connections

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"srr/internal/routing/tickle"
)

// connectedStates are those in which a socket would take the segments of a later connection between the same ports.
const connectedStates = awaitedStates | 1<<unix.BPF_TCP_FIN_WAIT2 | 1<<unix.BPF_TCP_CLOSING

// Abort closes this host's connections on addresses that it has lost, and deletes their entries in the firewall. It
// spares an address that is on an interface, whoever has put it there.
func (TCP) Abort(lost map[netip.Addr]bool) error {
	diag, err := openNetlink(unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return fmt.Errorf("list sockets: %w", err)
	}
	defer diag.close()
	var stale []socket
	err = walkSockets(diag, connectedStates, func(s socket) {
		if lost[s.connection().Local.Addr()] {
			stale = append(stale, slices.Clone(s))
		}
	})
	if err != nil || len(stale) == 0 {
		return err
	}
	present, err := interfaceAddresses() // after the walk, in case an address has just returned
	if err != nil {
		return err
	}
	conntrack := openConntrack()
	if conntrack != nil {
		defer conntrack.close()
	}
	for _, s := range stale {
		c := s.connection()
		if present[c.Local.Addr()] {
			continue
		}
		err = cmp.Or(err, destroy(diag, s))
		if conntrack != nil && !present[c.Remote.Addr()] { // a client on this host needs the entry for its tickle ACK
			deleteEntry(conntrack, c)
		}
	}
	return err
}

// abortOwnClients closes the IPv6 clients on this host. Linux keeps their cached route to the former holder, so their
// response to a tickle ACK would be lost.
func abortOwnClients(acks []tickle.ACK) error {
	diag, err := openNetlink(unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return fmt.Errorf("find sockets: %w", err)
	}
	defer diag.close()
	for _, a := range acks {
		if a.Local.Addr().Is4() {
			continue
		}
		client := findIPv6(diag, tickle.Connection{Local: a.Remote, Remote: a.Local})
		if client != nil && findIPv6(diag, a.Connection) == nil {
			err = cmp.Or(err, destroy(diag, client))
		}
	}
	return err
}

// findIPv6 returns the socket of a connection, or nil.
func findIPv6(diag *netlink, c tickle.Connection) (found socket) {
	id := binary.BigEndian.AppendUint16(nil, c.Local.Port())
	id = binary.BigEndian.AppendUint16(id, c.Remote.Port())
	id = slices.Concat(id, c.Local.Addr().AsSlice(), c.Remote.Addr().AsSlice(), make([]byte, 4)) // on any interface
	id = binary.NativeEndian.AppendUint64(id, math.MaxUint64)                                    // with any cookie
	_ = diag.call(unix.SOCK_DIAG_BY_FAMILY, unix.NLM_F_ACK, socketRequest(unix.AF_INET6, id), func(m []byte) {
		if len(m) >= diagMessageSize && socket(m).connection() == c { // the kernel falls back to a listener
			found = slices.Clone(m)
		}
	})
	return found
}

// destroy closes a socket, whose program gets ECONNABORTED. The cookie in its ID protects a listener or a successor.
func destroy(diag *netlink, s socket) error {
	err := diag.call(unix.SOCK_DESTROY, unix.NLM_F_ACK, socketRequest(s.family(), s.id()), func([]byte) {})
	if err == nil || errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ESTALE) {
		return nil
	}
	if errors.Is(err, unix.EOPNOTSUPP) && s.isClosed() { // older kernels cannot destroy what only awaits its timeout
		return nil
	}
	return fmt.Errorf("close a socket, which needs a kernel with CONFIG_INET_DIAG_DESTROY: %w", err)
}

// socketRequest encodes an inet_diag_req_v2 for one socket.
func socketRequest(family byte, id []byte) []byte {
	return append([]byte{family, unix.IPPROTO_TCP, 0, 0, 0, 0, 0, 0}, id...)
}

func interfaceAddresses() (map[netip.Addr]bool, error) {
	list, err := net.InterfaceAddrs()
	if err != nil {
		return nil, fmt.Errorf("list addresses: %w", err)
	}
	all := map[netip.Addr]bool{}
	for _, a := range list {
		if p, err := netip.ParsePrefix(a.String()); err == nil {
			all[p.Addr()] = true
		}
	}
	return all, nil
}
