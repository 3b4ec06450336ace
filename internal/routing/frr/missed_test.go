package frr

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"

	"srr/internal/ospf/lsdb"
	"srr/internal/routing"
	"srr/internal/routing/address"
)

// TestZebraHasMissed: the kernel repeats exactly the changes that zebra has missed.
func TestZebraHasMissed(t *testing.T) {
	const (
		connected = "C>* 10.71.100.1/32 is directly connected, lo, weight 1, 00:00:05\n"
		elsewhere = "O>* 10.71.100.1/32 [110/999] via 10.71.2.251, eth0, weight 1, 00:00:02\n"
	)
	addr := netip.MustParseAddr("10.71.100.1")
	for name, tt := range map[string]struct {
		announce bool // ospfd does the opposite
		zebra    string
		want     []address.Action
	}{
		"that it went":        {false, elsewhere + connected, []address.Action{address.Announce, address.Withdraw}},
		"that it came":        {true, elsewhere, []address.Action{address.Withdraw}}, // until the hold ends
		"ospfd keeps it":      {false, elsewhere, nil},
		"ospfd holds it back": {true, connected, nil},
	} {
		t.Run(name, func(t *testing.T) {
			x := newTested(t, addr.String())
			x.sync.done = true
			x.server.mu.Lock()
			x.server.routes = tt.zebra
			if !tt.announce {
				x.server.external = ownExternal
				x.LSDB.Update(lsdb.Where{}, externalLSA(t, addr))
			}
			x.server.mu.Unlock()
			x.audit.anew = 1 << 62 // no remedy runs
			x.set(routing.Want{Addr: addr, Announce: tt.announce})
			x.kernel.done = nil
			looks := 0
			for ; looks < 4*missedChecks && x.kernel.done == nil; looks++ {
				x.see(RemoteState{Routes: x.LSDB.HostRoutes()})
			}
			if looks < missedChecks {
				t.Errorf("after %d looks zebra may only be behind", looks)
			}
			if !slices.Equal(x.kernel.done, tt.want) {
				t.Errorf("%v, want %v", x.kernel.done, tt.want)
			}
		})
	}
}

// TestZebraHides: an address that zebra will never tell ospfd of is lost here, until FRR is restarted.
func TestZebraHides(t *testing.T) {
	const (
		local     = "L * 10.71.100.1/32 is directly connected, lo, weight 1, 00:00:03\n"
		connected = "C%s* 10.71.100.1/32 is directly connected, lo, weight 1, 00:00:03\n"
		old       = "L>* 10.71.100.1/32 is directly connected, lo, weight 1, 00:00:16\n"
	)
	want := routing.Want{Addr: netip.MustParseAddr("10.71.100.1"), Announce: true}
	for routes, hidden := range map[string]bool{local + fmt.Sprintf(connected, " ") + old: true, local + fmt.Sprintf(connected, ">"): false} {
		x := newTested(t, want.Addr.String())
		x.sync.done, x.audit.anew = true, 1<<62
		x.server.mu.Lock()
		x.server.routes = routes
		x.server.mu.Unlock()
		x.set(want)
		for range missedChecks {
			x.see(RemoteState{Routes: x.LSDB.HostRoutes()})
		}
		if s := x.Set([]routing.Want{want})[want.Addr]; s.Lost != hidden || (s.Unable != nil) != hidden {
			t.Errorf("%s: %+v", routes, s)
		}
		x.OSPFdStarted()
		if s := x.Set([]routing.Want{want})[want.Addr]; s.Lost {
			t.Errorf("%s: with a new ospfd: %+v", routes, s)
		}
	}
}
