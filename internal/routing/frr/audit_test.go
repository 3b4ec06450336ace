package frr

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/doctor/frrcheck"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
	"srr/internal/routing"
)

// TestAnnouncedToNobody: the kernel has the address, and ospfd's route-map permits it, but a component between or
// behind them may be dead.
func TestAnnouncedToNobody(t *testing.T) {
	addr := netip.MustParseAddr("10.71.100.1")
	x := newTested(t, "10.71.100.1")
	x.sync.done, x.ospfd = true, ospfd{process: frrcheck.Process{RouterID: "0.0.0.1"}} // which has no min-arrival
	x.applyHold()
	kernel := func(announced bool) { x.set(routing.Want{Addr: addr, Announce: announced}) }
	look := func(want string) {
		t.Helper()
		x.see(RemoteState{Routes: x.LSDB.HostRoutes()})
		texts := x.heard.texts()
		if (len(texts) > 0) != (want != "") || want != "" && !strings.Contains(texts[0], want) {
			t.Errorf("want %q, got %q", want, texts)
		}
	}
	const missing, stale = "announces no host route for 10.71.100.1", "still announces 10.71.100.1"

	kernel(true)
	look("") // it may just have been announced
	look(missing)
	look(missing)
	x.server.mu.Lock()
	x.server.external = ownExternal
	x.server.mu.Unlock()
	look("") // the database has a gap

	x.LSDB.Update(lsdb.Where{}, externalLSA(t, addr))
	look("")
	if len(x.audit.mismatches) > 0 {
		t.Errorf("all is well: %v", x.audit.mismatches)
	}
	kernel(false)
	look("") // it may just have been withdrawn
	look(stale)
	x.sync.done = false // the medium is lost
	look("")
}

// TestMoveThatWaitsIsTold: clients miss nothing while the holder serves on, but a drain would never end.
func TestMoveThatWaitsIsTold(t *testing.T) {
	addr := netip.MustParseAddr("10.71.100.1")
	x := newTested(t, "10.71.100.1")
	x.sync.done = true
	own, next := HostRoute{Router: x.RouterID}, HostRoute{Router: 2}
	const waits = "the move of 10.71.100.1 is delayed: no router has the route that n2 announces, so this node keeps serving"
	for _, c := range []struct {
		name      string
		successor routerid.ID
		announced bool
		routes    []HostRoute
		want      []string
	}{
		{"no move", 0, true, []HostRoute{own}, nil},
		{"the next node is not ready", 2, false, []HostRoute{own}, nil},
		{"its route is missing", 2, true, []HostRoute{own}, []string{waits}},
		{"its route has arrived", 2, true, []HostRoute{own, next}, nil},
	} {
		x.audit.seen = nil
		x.set(routing.Want{Addr: addr, Announce: true, Successor: c.successor})
		for range 2 {
			x.see(RemoteState{
				Routes:  map[netip.Addr][]HostRoute{addr: c.routes},
				Serving: []Serving{{Router: 2, Node: "n2", Addr: addr, Announced: c.announced}},
			})
		}
		if got := x.heard.texts(); !slices.Equal(got, c.want) {
			t.Errorf("%s: want %q, got %q", c.name, c.want, got)
		}
	}
}

// TestTheSameIsNotComparedAgain, until the kernel or the others have something else.
func TestTheSameIsNotComparedAgain(t *testing.T) {
	addr := netip.MustParseAddr("10.71.100.1")
	x := newTested(t, "10.71.100.1")
	x.sync.done = true
	doubts := func(o *RemoteState) int {
		x.SetRemote(o)
		x.work()
		return len(x.audit.mismatches)
	}
	none := &RemoteState{}
	if doubts(none) > 0 || x.audit.agreed != none {
		t.Fatalf("nothing is announced anywhere: %v", x.audit.mismatches)
	}
	if doubts(&RemoteState{Routes: map[netip.Addr][]HostRoute{addr: {{Router: x.RouterID}}}}) != 1 {
		t.Error("a route that should not be there is not seen")
	}
	doubts(none)
	x.set(routing.Want{Addr: addr, Announce: true})
	if doubts(none) != 1 {
		t.Error("a route that is missing since the last Set is not seen")
	}
}

// see sets the remote state and waits for the resulting jobs.
func (x *tested) see(o RemoteState) {
	x.set(slices.Collect(maps.Values(x.wants))...)
	x.SetRemote(&o)
	x.work()
	for x.audit.busy {
		x.work()
	}
}

// TestChooseRemedy: routes that ospfd withholds for no known reason are re-originated periodically.
func TestChooseRemedy(t *testing.T) {
	mine := wrongRoute{hostRoute: hostRoute{router: 1}, should: true}
	stale, explained, theirs := mine, mine, mine
	stale.should, explained.why, theirs.router = false, "it is in a subnet of this host", 2
	var a routeAudit
	if a.chooseRemedy(1, []wrongRoute{stale, explained, theirs}, 1, time.Second) != noRemedy {
		t.Error("nothing is held back")
	}
	look := func(announced int, at time.Duration, want remedy) {
		t.Helper()
		if got := a.chooseRemedy(1, []wrongRoute{theirs, mine}, announced, at); got != want {
			t.Errorf("after %s: %v", at, got)
		}
	}
	look(2, time.Second, remedyTouch)
	look(2, time.Minute, noRemedy)
	look(2, time.Second+remedyInterval, remedyTouch)
	a = routeAudit{}
	look(1, time.Second, remedyTouch)
	look(1, 5*time.Second, noRemedy)
	look(1, time.Second+remedyGrace, remedyRecreate) // nothing else is taken away by that
	look(1, 30*time.Second, noRemedy)
	look(1, time.Second+remedyGrace+remedyInterval, remedyTouch)
}

// ownExternal is how ospfd shows an externalLSA.
const ownExternal = "  LS age: 7\n  Advertising Router: 0.0.0.1\n  Network Mask: /32\n        Metric: 1000\n"

// externalLSA is an AS-external LSA of router 0.0.0.1.
func externalLSA(t *testing.T, addr netip.Addr) []byte {
	t.Helper()
	l := packet.LSA{
		Header: packet.Header{Type: packet.TypeExternal, ID: packet.QuadFrom(addr), AdvRouter: 1, Seq: packet.InitialSeq},
		Body:   &packet.External{Mask: 0xffffffff, ExternalMetric: packet.ExternalMetric{Type2: true, Metric: 1000}},
	}
	b, err := l.AppendBinary(nil)
	if err != nil {
		t.Fatal(err)
	}
	return b
}
