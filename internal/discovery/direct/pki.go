package direct

import (
	"context"
	"net"
	"net/netip"
	"sync"

	"srr/internal/base/clock"
	"srr/internal/transport"
)

// RunPKI replaces Run and serves only PKIHandler. It is for clusters whose records travel in another medium, which
// cannot carry certificates and CRLs. unbound receives the reason why the port cannot be bound, and "" once it is
// bound.
func (m *Medium) RunPKI(ctx context.Context, unbound func(why string)) {
	var others sync.WaitGroup
	defer others.Wait()
	others.Go(func() { m.serveOtherAddresses(ctx, m.servePKI) })
	last := ""
	report := func(why string) {
		if why != last && ctx.Err() == nil {
			last = why
			unbound(why)
		}
	}
	for ; ctx.Err() == nil; clock.Pause(ctx, retryEvery) {
		l, datagrams, err := m.Network.Listen(m.Self.Address)
		if err == nil {
			report("")
			err = m.servePKI(ctx, m.Self.Address, l, datagrams)
		}
		if err != nil {
			report("cannot listen for peers: " + err.Error())
		}
	}
}

func (m *Medium) servePKI(ctx context.Context, _ netip.AddrPort, l net.Listener, datagrams net.PacketConn) error {
	datagrams.Close() // no heartbeats in this mode
	return m.newServer().Serve(ctx, l)
}

// newServer returns the server of the peer port, with the routes for certificates.
func (m *Medium) newServer() *transport.Server {
	s := transport.NewServer("peers", m.Identity, m.Log)
	if s.Guests = m.Guests; m.PKIHandler != nil {
		s.HandleHTTP(transport.Node|transport.Guest, m.PKIHandler)
	}
	return s
}
