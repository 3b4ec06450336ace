package peers

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"
)

// listen binds TCP and UDP at one address. The address identifies the node, so there is no fallback for NAT, but it may
// be missing for the moment.
func (m *Medium) listen(at netip.AddrPort) (net.Listener, net.PacketConn, error) {
	l, err := m.Network.ListenFree(at)
	if err != nil {
		return nil, nil, err
	}
	datagrams, err := m.Network.ListenUDP(at)
	if err != nil {
		return nil, nil, errors.Join(err, l.Close())
	}
	return l, datagrams, nil
}

// maxSegment fits into the smallest MTU of IPv6. Where a switch drops the jumbo frames of its hosts, heartbeats
// and probes pass, so the records must pass too.
const maxSegment = 1220

// dial connects by TCP, and limits the segments of both directions. For a closed port the error is syscall.ECONNREFUSED.
func (m *Medium) dial(ctx context.Context, to netip.AddrPort) (net.Conn, error) {
	d := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_MAXSEG, maxSegment) }) // best effort
	}}
	return m.Network.Dial(ctx, &d, "tcp", to.String())
}
