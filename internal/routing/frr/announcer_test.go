package frr

import (
	"log/slog"
	"net/netip"
	"testing"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/routerid"
	"srr/internal/frr/vty"
	"srr/internal/routing"
	"srr/internal/routing/address"
	"srr/internal/routing/announcetest"
)

// TestConformance: an ospfd that answers, and a kernel; lab/cluster has the real ones.
func TestConformance(t *testing.T) {
	announcetest.Run(t, func(t *testing.T) announcetest.Harness {
		dir, now := t.TempDir(), time.Hour
		clock := func() time.Duration { return now }
		server, k := newServer(t, dir), newKernel(clock)
		return announcetest.Harness{
			Open: func(t *testing.T) routing.Announcer {
				a := New(Options{
					RouterID: 1, VTY: vty.New(vty.Options{RunDir: dir}), Addresses: address.New(k, address.Options{Now: clock}),
					LSDB: NewLSDB(1), Log: slog.New(slog.DiscardHandler), Operator: nopOperator{},
				}, Config{})
				a.OSPFdStarted()
				return a
			},
			Owned:     func(a netip.Addr) bool { return k.routes[a] },
			Announced: func(a netip.Addr) bool { _, there := k.announced[a]; return there },
			Advance:   func(d time.Duration) { now += d },
			Refuse:    func(*testing.T, netip.Addr) { server.set(foreign) },
			A:         netip.MustParseAddr("10.71.100.1"), B: netip.MustParseAddr("10.71.100.2"),
		}
	})
}

// nopOperator discards all reports.
type nopOperator struct{}

func (nopOperator) Alarm(alarm.Code, routerid.ID, string) {}
func (nopOperator) ConfigRestored(int)                    {}
