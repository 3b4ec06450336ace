// Package announcetest is the conformance suite for routing.Announcer: the guarantees that the daemon needs of every
// implementation.
package announcetest

import (
	"context"
	"net/netip"
	"slices"
	"testing"
	"time"

	"srr/internal/routing"
)

// Harness is a driver's initially empty environment, observed from outside.
type Harness struct {
	// Open returns a new driver on the same world; a second one is the successor of the first.
	Open func(t *testing.T) routing.Announcer
	// Owned reports whether the node accepts packets for the address. Nil: the driver only announces.
	Owned func(netip.Addr) bool
	// Announced reports whether the address is advertised to routers.
	Announced func(netip.Addr) bool
	// Advance lets time pass for the driver, such as a hold after a withdrawal.
	Advance func(time.Duration)
	// Refuse makes the network filter any announcement of the address. It is called before a driver is opened. Nil: the
	// network cannot filter.
	Refuse func(*testing.T, netip.Addr)
	// Place says in a Want where the address is announced. Nil: by OSPF.
	Place func(*routing.Want)
	// Probes: the driver probes the network, in real time, before it announces an address.
	Probes bool
	// A and B are addresses that may be announced.
	A, B netip.Addr
}

// maxHold exceeds the time for which any driver delays an announcement.
const maxHold = 2 * time.Second

// Run runs the suite. setup makes an empty world for each test.
func Run(t *testing.T, setup func(t *testing.T) Harness) {
	for _, c := range []struct {
		name string
		test func(*testing.T, *world)
	}{
		{"own, announce, withdraw, disown", testLife},
		{"twice is once", testIdempotent},
		{"others are left alone", testOthers},
		{"announced again", testBounce},
		{"close withdraws", testClose},
		{"leave stays for the successor", testLeave},
		{"inherited is left as it is", testInherited},
		{"what nobody wants any more goes", testLeftOver},
		{"prepared", testPrepared},
		{"refused", testRefused},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := &world{Harness: setup(t), t: t, changed: make(chan struct{}, 1)}
			if w.Refuse != nil && c.name == "refused" {
				w.Refuse(t, w.A)
			}
			w.open()
			defer func() { w.stop() }()
			c.test(t, w)
		})
	}
}

type world struct {
	Harness
	t       *testing.T
	driver  routing.Announcer
	changed chan struct{} // capacity 1
	stop    func()        // ends the driver's Run
}

// open opens a driver, whose predecessor has ended.
func (w *world) open() {
	w.t.Helper()
	if w.stop != nil {
		w.stop()
	}
	w.driver = w.Open(w.t)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		w.driver.Run(ctx, func() {
			select {
			case w.changed <- struct{}{}:
			default:
			}
		})
	}()
	w.stop = func() { cancel(); <-ended }
}

// settled calls Set until no address is Pending.
func (w *world) settled(want ...routing.Want) map[netip.Addr]routing.State {
	w.t.Helper()
	for {
		states, asking := w.once(want...), false
		for _, s := range states {
			asking = asking || s.Pending
		}
		if !asking {
			return states
		}
		<-w.changed
	}
}

func (w *world) once(want ...routing.Want) map[netip.Addr]routing.State {
	for i := range want {
		if w.Place != nil {
			w.Place(&want[i])
		}
	}
	return w.driver.Set(want)
}

func (w *world) set(want ...routing.Want) map[netip.Addr]routing.State {
	w.t.Helper()
	states := w.once(want...)
	probed := func(x routing.Want) bool { return x.Announce && !states[x.Addr].Announced && states[x.Addr].Err == nil }
	for w.Probes && slices.ContainsFunc(want, probed) {
		<-w.changed
		states = w.once(want...)
	}
	for a, s := range states {
		if s.Err != nil {
			w.t.Errorf("set %s: %v", a, s.Err)
		}
	}
	for _, x := range want {
		if _, ok := states[x.Addr]; !ok {
			w.t.Errorf("no state for %s", x.Addr)
		}
	}
	return states
}

func (w *world) expect(a netip.Addr, owned, announced bool) {
	w.t.Helper()
	if w.Owned != nil && w.Owned(a) != owned {
		w.t.Errorf("%s owned: %v, want %v", a, !owned, owned)
	}
	if w.Announced(a) != announced {
		w.t.Errorf("%s announced: %v, want %v", a, !announced, announced)
	}
}

func own(a netip.Addr) routing.Want { return routing.Want{Addr: a, Service: "s"} }

func announce(a netip.Addr) routing.Want { return routing.Want{Addr: a, Service: "s", Announce: true} }

func testLife(t *testing.T, w *world) {
	w.expect(w.A, false, false)
	if s := w.set(own(w.A))[w.A]; s.Announced {
		t.Errorf("own: %+v", s)
	}
	w.expect(w.A, true, false)
	if s := w.set(announce(w.A))[w.A]; !s.Owned || !s.Announced {
		t.Errorf("announce: %+v", s)
	}
	w.expect(w.A, true, true)
	if s := w.set(own(w.A))[w.A]; s.Announced {
		t.Errorf("withdraw: %+v", s)
	}
	w.expect(w.A, true, false)
	if s := w.set(); len(s) != 0 {
		t.Errorf("disown: %+v", s)
	}
	w.expect(w.A, false, false)
}

func testIdempotent(t *testing.T, w *world) {
	for range 3 {
		w.set(announce(w.A), own(w.B))
		w.expect(w.A, true, true)
		w.expect(w.B, true, false)
		if _, err := w.driver.Renew(); err != nil {
			t.Error(err)
		}
		w.Advance(time.Second)
	}
	for range 2 {
		w.set()
		w.expect(w.A, false, false)
		w.expect(w.B, false, false)
	}
}

func testOthers(_ *testing.T, w *world) {
	w.set(announce(w.A))
	w.set(announce(w.A), announce(w.B))
	w.set(announce(w.B))
	w.expect(w.A, false, false)
	w.expect(w.B, true, true)
}

func testBounce(t *testing.T, w *world) {
	w.set(announce(w.A))
	w.set(own(w.A))
	w.set(announce(w.A)) // now or after a hold
	w.Advance(maxHold)
	if s := w.set(announce(w.A))[w.A]; !s.Announced {
		t.Errorf("after the hold: %+v", s)
	}
	w.expect(w.A, true, true)
}

func testClose(t *testing.T, w *world) {
	w.set(announce(w.A), own(w.B))
	if err := w.driver.Close(0); err != nil {
		t.Error(err)
	}
	w.expect(w.A, false, false)
	w.expect(w.B, false, false)
}

func testLeave(t *testing.T, w *world) {
	w.set(announce(w.A), own(w.B))
	if err := w.driver.Close(5 * time.Second); err != nil {
		t.Error(err)
	}
	w.expect(w.A, true, true)
	w.open()
	w.set(announce(w.A), own(w.B))
	w.expect(w.A, true, true)
	w.expect(w.B, true, false)
}

func inherited(a netip.Addr) routing.Want {
	return routing.Want{Addr: a, Service: "s", Announce: true, Inherited: true}
}

func testInherited(t *testing.T, w *world) {
	w.set(announce(w.A))
	if err := w.driver.Close(5 * time.Second); err != nil {
		t.Error(err)
	}
	w.open()
	states := w.once(inherited(w.A), inherited(w.B))
	if s := states[w.A]; !s.Announced || s.Err != nil {
		t.Errorf("left by the predecessor: %+v", s)
	}
	if s := states[w.B]; s.Announced {
		t.Errorf("never announced: %+v", s)
	}
	if _, err := w.driver.Renew(); err != nil {
		t.Error(err)
	}
	w.expect(w.A, true, true)
	w.expect(w.B, true, false)
	if s := w.set(announce(w.A), own(w.B))[w.A]; !s.Announced {
		t.Errorf("its own: %+v", s)
	}
	w.expect(w.A, true, true)
	if s := w.set(own(w.A), own(w.B))[w.A]; s.Announced {
		t.Errorf("withdrawn: %+v", s)
	}
	w.expect(w.A, true, false)
}

func testLeftOver(t *testing.T, w *world) {
	w.set(announce(w.A), announce(w.B))
	if err := w.driver.Close(5 * time.Second); err != nil {
		t.Error(err)
	}
	w.open()
	w.set(announce(w.A))
	w.expect(w.A, true, true)
	w.expect(w.B, false, false)
	w.set()
	w.expect(w.A, false, false)
}

func prepare(a netip.Addr) routing.Want { return routing.Want{Addr: a, Service: "s", Prepare: true} }

func testPrepared(t *testing.T, w *world) {
	for _, want := range [][]routing.Want{{prepare(w.A), own(w.B)}, {announce(w.A), prepare(w.B)}, {prepare(w.A), prepare(w.B)}} {
		for a, s := range w.settled(want...) {
			if s.Err != nil || s.Unable != nil {
				t.Errorf("%s: %+v", a, s)
			}
		}
		w.set(want...)
		for _, x := range want {
			w.expect(x.Addr, !x.Prepare, x.Announce)
		}
	}
}

// testRefused: the refusal of one address does not affect the others.
func testRefused(t *testing.T, w *world) {
	if w.Refuse == nil {
		return
	}
	states := w.settled(prepare(w.A), prepare(w.B))
	if states[w.A].Unable == nil || states[w.B].Unable != nil {
		t.Errorf("refused: %+v, not refused: %+v", states[w.A], states[w.B])
	}
}
