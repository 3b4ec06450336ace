package transport

import (
	"log/slog"
	"net"
	"net/netip"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/base/sockets"
)

// TestBind: a missing address falls back to all addresses, and a lasting failure is a fault until it ends.
func TestBind(t *testing.T) {
	own, all := netip.MustParseAddrPort("192.0.2.1:8445"), netip.MustParseAddrPort("0.0.0.0:8445")
	inUse := Binding{Fault: "cannot listen for mirrors: " + syscall.EADDRINUSE.Error()}
	for name, c := range map[string]struct {
		own, all error
		want     [3]Binding // after 4 s, 8 s and 12 s
		repaired netip.AddrPort
	}{
		"free":           {nil, nil, [3]Binding{{Address: own}, {Address: own}, {Address: own}}, own},
		"in use":         {syscall.EADDRINUSE, nil, [3]Binding{{}, inUse, inUse}, own},
		"late address":   {syscall.EADDRNOTAVAIL, nil, [3]Binding{1: {Address: own}, 2: {Address: own}}, own},
		"NAT":            {syscall.EADDRNOTAVAIL, nil, [3]Binding{2: {Address: all}}, all},
		"NAT and in use": {syscall.EADDRNOTAVAIL, syscall.EADDRINUSE, [3]Binding{2: inUse}, all},
	} {
		synctest.Test(t, func(t *testing.T) {
			var freed atomic.Bool
			began := time.Now()
			listen := func(at netip.AddrPort) (net.Listener, error) {
				err := map[netip.AddrPort]error{own: c.own, all: c.all}[at]
				if name == "late address" && time.Since(began) > 6*time.Second {
					err = nil
				}
				if err == nil || err == syscall.EADDRINUSE && freed.Load() {
					return &singleConnListener{ended: make(chan struct{})}, nil
				}
				return nil, err
			}
			s := NewServer("mirrors", scriptedNetwork{listen: listen}, nil, slog.New(slog.DiscardHandler))
			go s.Run(t.Context(), own)
			for i, want := range c.want {
				time.Sleep(4 * time.Second)
				if s.Binding() != want {
					t.Errorf("%s, after %d s: %+v, want %+v", name, 4*(i+1), s.Binding(), want)
				}
			}
			freed.Store(true)
			time.Sleep(time.Second)
			if s.Binding() != (Binding{Address: c.repaired}) {
				t.Errorf("%s, once the port is free: %+v", name, s.Binding())
			}
		})
	}
}

type scriptedNetwork struct {
	sockets.Host
	listen func(netip.AddrPort) (net.Listener, error)
}

func (n scriptedNetwork) Listen(at netip.AddrPort) (net.Listener, error) { return n.listen(at) }
