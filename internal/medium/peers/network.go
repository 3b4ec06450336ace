package peers

import (
	"context"
	"net"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"

	"srr/internal/transport"
)

// Network is the medium's interface to the host's sockets.
type Network interface {
	// Listen opens TCP and UDP at one address.
	Listen(netip.AddrPort) (net.Listener, net.PacketConn, error)
	// Dial connects by TCP. For a closed port the error is syscall.ECONNREFUSED.
	Dial(context.Context, netip.AddrPort) (net.Conn, error)
}

// host is the network of this host.
type host struct{}

// Listen also binds an address that is not yet assigned, or is temporarily missing.
func (host) Listen(at netip.AddrPort) (net.Listener, net.PacketConn, error) {
	return transport.ListenWithUDP(at)
}

// maxSegment fits into the smallest MTU of IPv6. Where a switch drops the jumbo frames of its hosts, heartbeats
// and probes pass, so the records must pass too.
const maxSegment = 1220

// Dial limits the segments of both directions.
func (host) Dial(ctx context.Context, to netip.AddrPort) (net.Conn, error) {
	d := net.Dialer{Control: func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_MAXSEG, maxSegment) }) // best effort
	}}
	return d.DialContext(ctx, "tcp", to.String())
}
