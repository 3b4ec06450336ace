package peers

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"srr/internal/base/sockets"
	"srr/internal/transport"
)

// probeTimeout is how long a peer's kernel has to respond: just under the local SYN retransmission timeout.
const probeTimeout = 950 * time.Millisecond

// addresses returns all addresses of a peer, beginning with that of its last stream.
func (m *Medium) addresses(p Peer) []netip.AddrPort {
	all := m.Links.Of(p.Name, p.Address)
	if last, known := m.paths.Load(p.ID); known {
		if at := slices.Index(all, last.(netip.AddrPort)); at > 0 {
			all[0], all[at] = all[at], all[0]
		}
	}
	return all
}

// linkDelay is the head start of each address of a peer over the next. All of them are tried within one heartbeat interval.
func (m *Medium) linkDelay() time.Duration {
	return min(m.Heartbeat/transport.MaxLinks, 50*time.Millisecond)
}

func remoteOf(c net.Conn) netip.AddrPort {
	at, _ := netip.ParseAddrPort(c.RemoteAddr().String()) // an invalid one equals no address
	return netip.AddrPortFrom(at.Addr().Unmap(), at.Port())
}

// knock connects to any of the addresses, and closes the connection. It returns the address that has accepted it. A
// refusal is the result once no other address has accepted for a while, since a node of an earlier version
// refuses at all but its first.
func (m *Medium) knock(ctx context.Context, to []netip.AddrPort) (netip.AddrPort, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c, err := transport.Race(ctx, to, m.linkDelay(), func(ctx context.Context, at netip.AddrPort) (net.Conn, error) {
		c, err := m.dial(ctx, at)
		sockets.ResetOnClose(c)
		if errors.Is(err, syscall.ECONNREFUSED) && len(to) > 1 {
			time.AfterFunc(m.Heartbeat/2, cancel)
		}
		return c, err
	})
	if err != nil {
		return netip.AddrPort{}, err
	}
	defer c.Close()
	return remoteOf(c), nil
}

// probe checks a peer's host with a TCP connect, which needs no privileges, passes the same firewall rules as the
// records, and is accepted or refused by the kernel whatever the state of srrd.
func (s *session) probe(p Peer) {
	ctx, cancel := context.WithTimeout(s.ctx, max(probeTimeout, s.Heartbeat))
	defer cancel()
	to := s.addresses(p)
	at, err := s.knock(ctx, to)
	if err != nil && !errors.Is(err, syscall.ECONNREFUSED) {
		return
	}
	s.post(s.ctx, func(now time.Duration) {
		if err == nil && slices.Contains(to[1:], at) {
			s.paths.Store(p.ID, at)
			s.core.HandleDetour(now, p.ID)
		}
		s.core.HandleProbeResult(now, p.ID, err == nil)
	})
}
