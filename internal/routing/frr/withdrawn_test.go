package frr

import (
	"math"
	"net/netip"
	"strings"
	"testing"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/routerid"
	"srr/internal/doctor/frrcheck"
	"srr/internal/ospf/lsdb"
	"srr/internal/routing"
)

// TestWithdrawnByOspfd: every withdrawal of this router's routes is detected, by the notification of the FRR release in
// use or by polling.
func TestWithdrawnByOspfd(t *testing.T) {
	addr := netip.MustParseAddr("10.71.100.1")
	lsa := externalLSA(t, addr)
	old := append([]byte(nil), lsa...)
	old[0], old[1] = 3600>>8, 3600&0xff
	asked := func(b *LSDB, router string) {
		b.flushed(time.Now(), []byte("\n   MaxAge Link States:\n\nLink type: 11\nLink State ID: 10.71.100.1\nAdvertising Router: 0.0.0.1\nLSA lock count: 3\n"+
			"\nLink type: 5\nLink State ID: 10.71.100.1\nAdvertising Router: "+router+"\nLSA lock count: 5\n\n"))
	}
	for name, c := range map[string]struct {
		do   func(b *LSDB)
		want bool
	}{
		"replaced, before 10.4":                    {func(b *LSDB) { b.Delete(lsdb.Where{}, lsa); b.Update(lsdb.Where{}, lsa) }, false},
		"withdrawn and announced again, so":        {func(b *LSDB) { b.Delete(lsdb.Where{}, old); b.Update(lsdb.Where{}, lsa) }, true},
		"withdrawn, from 10.4":                     {func(b *LSDB) { b.Delete(lsdb.Where{}, old) }, true},
		"read again":                               {func(b *LSDB) { b.Update(lsdb.Where{}, old) }, true},
		"asked":                                    {func(b *LSDB) { asked(b, "0.0.0.1") }, true},
		"asked, of another router":                 {func(b *LSDB) { asked(b, "0.0.0.2") }, false},
		"by this node itself":                      {func(b *LSDB) { b.withdrew(addr); asked(b, "0.0.0.1") }, false},
		"asked before it was announced once again": {func(b *LSDB) { b.withdrawals.withdrawn(addr, 1) }, false},
	} {
		b := NewLSDB(1)
		b.Update(lsdb.Where{}, lsa)
		if !b.announcing() {
			t.Fatal("it is not announced")
		}
		c.do(b)
		if there := len(b.HostRoutes()) > 0; strings.HasPrefix(name, "asked") && there == c.want {
			t.Errorf("%s: in the database: %v", name, there)
		}
		if _, got := b.takeWithdrawals()[addr]; got != c.want || len(b.withdrawals.some) > 0 != c.want {
			t.Errorf("%s: noticed: %v", name, got)
		}
	}
}

// TestDarkElsewhere: another node runs a service, and no router has a route to it. The alarm stays even if that node no
// longer reports the address as announced.
func TestDarkElsewhere(t *testing.T) {
	x := newTested(t)
	x.sync.done = true
	addr := netip.MustParseAddr("10.71.100.9")
	look := func(runs, announces bool, want string) {
		t.Helper()
		for range 2 {
			o := RemoteState{Routes: x.LSDB.HostRoutes(), Up: map[routerid.ID]bool{2: true}}
			if runs {
				o.Serving = []Serving{{Router: 2, Node: "n2", Addr: addr, Announced: announces}}
			}
			x.see(o)
		}
		if got := x.heard.alarms[2][alarm.Announcement]; got != want {
			t.Errorf("want %q, got %q", want, got)
		}
	}
	const dark = "no router has a route to 10.71.100.9, which n2 runs"
	look(true, false, "") // its first check is still to come
	look(true, true, dark)
	raw := externalLSA(t, addr)
	raw[11] = 2 // of its router
	x.LSDB.Update(lsdb.Where{}, raw)
	look(true, true, "")
	x.LSDB.Delete(lsdb.Where{}, raw)
	look(true, false, dark)
	look(false, false, "")
}

// TestManyDarkHideNoOthers: ospfd is queried for few addresses at a time, and a node with many missing routes does not
// use up the queries, whatever its router ID.
func TestManyDarkHideNoOthers(t *testing.T) {
	x := newTested(t)
	x.RouterID, x.sync.done, x.ospfd = 4, true, ospfd{process: frrcheck.Process{RouterID: "0.0.0.4"}}
	x.applyHold()
	x.set(routing.Want{Addr: netip.MustParseAddr("10.71.100.4"), Announce: true})
	o := RemoteState{Serving: []Serving{{Router: 3, Node: "n3", Addr: netip.MustParseAddr("10.71.100.3"), Announced: true}}}
	for i := range byte(2 * maxQueries) {
		o.Serving = append(o.Serving, Serving{Router: 2, Node: "n2", Addr: netip.AddrFrom4([4]byte{10, 71, 101, i}), Announced: true})
	}
	x.audit.anew = math.MaxInt64 // no remedy runs during the test
	x.see(o)
	x.see(o)
	for id, want := range map[routerid.ID]string{2: "10.71.101.0", 3: "10.71.100.3", 4: "10.71.100.4"} {
		if got := x.heard.alarms[id][alarm.Announcement]; !strings.Contains(got, want) {
			t.Errorf("of %s: %q, want %s in it", id, got, want)
		}
	}
}
