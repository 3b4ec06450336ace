//go:build lab

package frr

import (
	"log/slog"
	"net/netip"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/vishvananda/netns"

	"srr/internal/base/clock"
	"srr/internal/frr/frrpair"
	"srr/internal/frr/redistribution"
	"srr/internal/frr/vty"
	"srr/internal/routing"
	"srr/internal/routing/address"
	"srr/internal/routing/announcetest"
)

func conf(routerID string) frrpair.Conf {
	return frrpair.Conf{OSPFd: "interface eth0\n ip ospf area 0\n ip ospf network point-to-point\n ip ospf dead-interval minimal hello-multiplier 10\nexit\n" +
		"router ospf\n ospf router-id " + routerID + "\n capability opaque\n timers throttle lsa all 0\n timers lsa min-arrival 0\nexit\n"}
}

// TestLabConformance asks a second router what it is told.
func TestLabConformance(t *testing.T) {
	announcetest.Run(t, func(t *testing.T) announcetest.Harness {
		n, peer := frrpair.Pair(t, "shc", conf("10.0.0.1"), conf("10.0.0.2"))
		frrpair.Eventually(t, 30*time.Second, "adjacency", func() bool {
			return strings.Contains(peer.Show(t, vty.OSPFd, "show ip ospf neighbor"), "Full")
		})
		var ahead time.Duration
		return announcetest.Harness{
			Open: func(t *testing.T) routing.Announcer {
				a := New(Options{
					RouterID: 0x0a000001, VTY: n.VTY, Addresses: openIn(t, n.NS, func() time.Duration { return clock.SinceBoot() + ahead }),
					LSDB: NewLSDB(0x0a000001), Log: slog.New(slog.NewTextHandler(t.Output(), nil)), Operator: nopOperator{},
				}, Config{})
				a.OSPFdStarted()
				return a
			},
			Owned: func(a netip.Addr) bool {
				return strings.Contains(n.IP(t, "route", "show", "table", "local", "proto", "222"), a.String())
			},
			Announced: func(a netip.Addr) bool { return settled(t, peer, a) },
			Advance:   func(d time.Duration) { ahead += d },
			Refuse: func(t *testing.T, a netip.Addr) {
				err := n.VTY.Configure(t.Context(), vty.OSPFd, "ip prefix-list OPS seq 5 deny "+a.String()+"/32", "ip prefix-list OPS seq 10 permit any",
					"route-map OPS permit 10", "match ip address prefix-list OPS", "exit", "router ospf", "redistribute connected route-map OPS", "exit")
				if err != nil {
					t.Fatal(err)
				}
			},
			A: netip.MustParseAddr("10.71.100.1"), B: netip.MustParseAddr("10.71.100.2"),
		}
	})
}

// settled is whether a router has an address, once it has said the same for half a second.
func settled(t *testing.T, peer *frrpair.Node, a netip.Addr) (there bool) {
	t.Helper()
	since := time.Now()
	frrpair.Eventually(t, 30*time.Second, "a lasting answer about "+a.String(), func() bool {
		all, err := redistribution.New(peer.VTY).Announced(t.Context(), netip.PrefixFrom(a, 32))
		if err != nil {
			t.Fatal(err)
		}
		if now := len(all) > 0; now != there {
			there, since = now, time.Now()
		}
		return time.Since(since) > 500*time.Millisecond
	})
	return there
}

// openIn opens a driver in a network namespace.
func openIn(t *testing.T, name string, now func() time.Duration) *address.Driver {
	t.Helper()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	here, err := netns.Get()
	if err != nil {
		t.Fatal(err)
	}
	defer here.Close()
	there, err := netns.GetFromName(name)
	if err != nil {
		t.Fatal(err)
	}
	defer there.Close()
	if err := netns.Set(there); err != nil {
		t.Fatal(err)
	}
	d, err := address.Open(address.Options{Now: now})
	if back := netns.Set(here); err != nil || back != nil {
		t.Fatal(err, back)
	}
	return d
}
