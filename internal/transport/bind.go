package transport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"srr/internal/base/clock"
)

const (
	// bindRetry is the pause before an address is tried again.
	bindRetry = 200 * time.Millisecond
	// bindGrace is how long a port may be unavailable without a fault: a predecessor may still be exiting.
	bindGrace = 5 * time.Second
	// natAfter is how long an address may be missing on this host, as on an interface that is not up yet.
	// Then it is taken for the public address of a NAT, as in a cloud or behind a home router.
	natAfter = 10 * time.Second
)

// Binding is the state of the listener of Run. It is zero while the first attempts last.
type Binding struct {
	Address netip.AddrPort // where it listens; behind NAT the unspecified address
	Fault   string         // why it cannot listen, for an alarm
}

// Binding returns the state of the listener. It is safe for concurrent use.
func (s *Server) Binding() Binding { return *s.binding.Load() }

// Run serves at the address at which other nodes look for this one, until ctx ends. It retries for as long
// as it cannot bind. If the host does not have the address, it binds the port on all addresses.
func (s *Server) Run(ctx context.Context, address netip.AddrPort) {
	stopOthers := s.serveOthers(ctx, address)
	defer stopOthers()
	for ctx.Err() == nil {
		l := s.bind(ctx, address, stopOthers)
		if l == nil {
			return
		}
		s.log.Info("listening", "what", s.purpose, "to", l.Addr())
		if err := s.Serve(ctx, l); err != nil {
			s.log.Error("the listener has failed; retrying", "what", s.purpose, "to", l.Addr(), "err", err)
			clock.Pause(ctx, bindRetry)
		}
	}
}

// serveOthers serves at the member's other addresses, until stop is called. Other members report one that fails.
func (s *Server) serveOthers(ctx context.Context, first netip.AddrPort) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var serving sync.WaitGroup
	serving.Go(func() {
		s.Links.Serve(ctx, s.Member, first, func(ctx context.Context, at netip.AddrPort) {
			l, err := s.network.ListenFree(at)
			if err == nil {
				err = s.Serve(ctx, l)
			}
			if err != nil {
				s.log.Debug("cannot listen at a further address", "what", s.purpose, "to", at, "err", err)
			}
		})
	})
	return func() {
		cancel()
		serving.Wait()
	}
}

// bind returns nil when ctx has ended. Before it binds all addresses, it calls release.
func (s *Server) bind(ctx context.Context, address netip.AddrPort, release func()) net.Listener {
	for began, first := time.Now(), true; ; first = false {
		at, grace := address, bindGrace
		l, err := s.network.Listen(at)
		if errors.Is(err, syscall.EADDRNOTAVAIL) {
			grace = natAfter
			if time.Since(began) >= natAfter {
				release()
				at = wildcard(address)
				l, err = s.network.Listen(at)
			}
		}
		switch {
		case err == nil:
			s.binding.Store(&Binding{Address: at})
			return l
		case time.Since(began) >= grace:
			s.binding.Store(&Binding{Fault: fmt.Sprintf("cannot listen for %s: %v", s.purpose, err)})
		case first && ctx.Err() == nil:
			s.log.Warn("cannot listen yet; retrying", "what", s.purpose, "to", address, "err", err)
		}
		if !clock.Pause(ctx, bindRetry) {
			return nil
		}
	}
}

func wildcard(a netip.AddrPort) netip.AddrPort {
	if a.Addr().Is4() {
		return netip.AddrPortFrom(netip.IPv4Unspecified(), a.Port())
	}
	return netip.AddrPortFrom(netip.IPv6Unspecified(), a.Port())
}
