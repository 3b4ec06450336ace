package transport_test

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/transport"
)

var (
	first  = netip.MustParseAddrPort("192.0.2.1:8446")
	second = netip.MustParseAddrPort("198.51.100.1:8446")
)

// outcome is how an address responds.
type outcome struct {
	after time.Duration
	err   error
}

type fakeConn struct {
	net.Conn
	to     netip.AddrPort
	closed chan struct{}
}

func (c fakeConn) Close() error {
	close(c.closed)
	return nil
}

func TestRace(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		first, second outcome
		winner        netip.AddrPort
		took          time.Duration
	}{
		"the first is preferred": {outcome{after: 90 * ms}, outcome{}, first, 90 * ms},
		"the first is silent":    {outcome{after: time.Hour}, outcome{after: ms}, second, 101 * ms},
		"the first refuses":      {outcome{ms, syscall.ECONNREFUSED}, outcome{after: ms}, second, 2 * ms},
		"the second refuses":     {outcome{after: 300 * ms}, outcome{err: syscall.ECONNREFUSED}, first, 300 * ms},
		"both fail":              {outcome{300 * ms, syscall.EHOSTUNREACH}, outcome{err: syscall.ECONNREFUSED}, netip.AddrPort{}, 300 * ms},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				loser, began := make(chan struct{}), time.Now()
				conn, err := transport.Race(t.Context(), []netip.AddrPort{first, second}, 100*ms, func(_ context.Context, to netip.AddrPort) (net.Conn, error) {
					o := map[netip.AddrPort]outcome{first: c.first, second: c.second}[to]
					time.Sleep(o.after)
					if o.err != nil {
						return nil, o.err
					}
					return fakeConn{to: to, closed: loser}, nil
				})
				won, _ := conn.(fakeConn)
				if took := time.Since(began); won.to != c.winner || took != c.took {
					t.Errorf("%v after %v (%v), want %v after %v", won.to, took, err, c.winner, c.took)
				}
				if err != nil && (!errors.Is(err, c.first.err) || !errors.Is(err, c.second.err) || strings.Contains(err.Error(), "\n")) {
					t.Errorf("error %q", err)
				}
				if c.first.after == time.Hour {
					<-loser // a late connection is closed
				}
			})
		})
	}
}

func TestServeFollowsLinks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		listed, served := []netip.Addr{first.Addr()}, map[netip.AddrPort]bool{}
		locked := func(f func()) {
			mu.Lock()
			defer mu.Unlock()
			f()
		}
		links := transport.Links(func(string) (all []netip.Addr) {
			locked(func() { all = slices.Clone(listed) })
			return all
		})
		go links.Serve(t.Context(), "n1", first, func(ctx context.Context, at netip.AddrPort) {
			locked(func() { served[at] = true })
			<-ctx.Done()
			locked(func() { delete(served, at) })
		})
		for _, next := range [][]netip.Addr{{first.Addr(), second.Addr()}, nil} {
			locked(func() { listed = next })
			time.Sleep(2 * time.Second)
			locked(func() {
				if served[first] || served[second] != (next != nil) {
					t.Errorf("with %v it serves %v", next, served)
				}
			})
		}
	})
}
