package peers

import (
	"context"
	"errors"
	"net"
	"net/netip"

	"srr/internal/transport"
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

// dial connects by TCP. Where a switch drops large frames, heartbeats and probes pass, so the records must pass too.
// For a closed port the error is syscall.ECONNREFUSED.
func (m *Medium) dial(ctx context.Context, to netip.AddrPort) (net.Conn, error) {
	return transport.SmallFrames(m.Network).Dial(ctx, &net.Dialer{}, "tcp", to.String())
}
