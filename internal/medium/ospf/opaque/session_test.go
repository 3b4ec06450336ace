package opaque

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/service"
)

func options() Options {
	return Options{
		RouterID: self, OpaqueType: opaqueType, Timeout: 3 * time.Second, Audit: 30 * time.Second,
		Codec: Cluster("lab"), Place: func() uint16 { return 0 },
	}
}

// opened is a core whose connection has just been opened.
func opened(t *testing.T) *Core {
	t.Helper()
	c := New(options(), &Signatures{})
	if err := c.Open(start); err != nil {
		t.Fatal(err)
	}
	return c
}

// Leftovers of this node's former incarnations are flushed. Records of another node with the same router ID are not,
// once both know of each other: they would flush each other's forever.
func TestSharedRouterID(t *testing.T) {
	for _, s := range []struct {
		name        string
		flags       medium.NodeFlags
		incarnation uint64
		want        int
	}{
		{"the past", 0, 4, 1},
		{"a higher incarnation", 0, 7, 0},
		{"below, and known", medium.Duplicate, 4, 0},
		{"ours, purged, and back", medium.Duplicate, 5, 1},
	} {
		c := opened(t)
		mine := record(self, 5, 1)
		mine.Instance, mine.Node = nil, &medium.Node{Name: "n1", Flags: s.flags}
		c.outbox.set([]medium.Record{mine}, start)
		c.flooded = 5
		r := record(self, s.incarnation, 1)
		if !strings.HasPrefix(s.name, "ours") {
			r.Nonce = 99
		}
		c.ownUpdate(lsaOf(t, r, 1).Name, &r, start)
		if n := len(c.outbox.flushes); n != s.want {
			t.Errorf("%s: flushes %d, want %d", s.name, n, s.want)
		}
	}
}

// Of two nodes with one router ID and one incarnation, each is shown the other, whichever has the higher counter.
func TestSameIncarnation(t *testing.T) {
	c := opened(t)
	var seen []uint64
	for id, counter := range []uint64{9, 3} {
		r := record(self, 5, counter)
		r.Nonce = uint64(id)
		_, events := c.db.update(lsaOf(t, r, uint32(id)), start)
		for _, e := range events {
			seen = append(seen, e.(medium.Seen).Record.Nonce)
		}
	}
	if !slices.Equal(seen, []uint64{0, 1}) {
		t.Errorf("shown: nonces %v", seen)
	}
}

// A version that comes while the last one is under way has to wait for the answer.
func TestNextVersionAfterTheAnswer(t *testing.T) {
	c := opened(t)
	first, second := record(self, 1, 1), record(self, 1, 2)
	for _, wanted := range []medium.Record{first, second} {
		k := c.place(&first)
		k.ID = uint32(wanted.Version.Counter)
		c.request(Request{Kind: Originate, LSA: k}, &first, start)
		c.outbox.markRequested(&first, k)
		c.outbox.set([]medium.Record{wanted}, start)
		if n := len(missing(c.outbox, start, c.place)); n != 0 {
			t.Errorf("version %d is wanted: %d missing before the answer", wanted.Version.Counter, n)
		}
		c.HandleResponse(start, Response{})
		if n := len(missing(c.outbox, start, c.place)); (n == 1) != (wanted.Version != first.Version) {
			t.Errorf("version %d is wanted: %d missing after the answer", wanted.Version.Counter, n)
		}
	}
}

// ospfd responds slowly but notifies quickly: the connection is up only when responses and notifications have both
// arrived.
func TestUpWaitsForAnswers(t *testing.T) {
	c := opened(t)
	kinds := func() (ks []Kind) {
		o, err := c.Step(start)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range o.Requests {
			ks = append(ks, r.Kind)
		}
		return ks
	}
	if ks := kinds(); len(ks) != 1 || ks[0] != RouterID {
		t.Fatalf("first %v", ks)
	}
	c.HandleResponse(start, Response{})
	c.HandleNotification(start, RouterIs{ID: self, Asked: true})
	n := len(kinds())
	c.HandleNotification(start, RouterIs{ID: self, Asked: true})
	kinds()
	if c.up {
		t.Fatal("up before the opaque types are registered")
	}
	for range n {
		c.HandleResponse(start, Response{})
	}
	kinds()
	if !c.up {
		t.Error("not up")
	}
}

// Messages queued behind an oversized LSA may be lost, so the barrier is repeated.
func TestBarrierIsRepeated(t *testing.T) {
	c := opened(t)
	if _, err := c.Step(start); err != nil {
		t.Fatal(err)
	}
	c.HandleResponse(start, Response{})
	at := start.Add(barrierRetry)
	if d := c.Deadline(start); !d.Equal(at) {
		t.Errorf("deadline after %s", d.Sub(start))
	}
	o, err := c.Step(at)
	if err != nil || len(o.Requests) != 1 || o.Requests[0].Kind != RouterID {
		t.Errorf("%v, %v", o.Requests, err)
	}
	for range 2 {
		at = c.Deadline(at)
		_, err = c.Step(at)
	}
	if waited := at.Sub(start) - barrierRetry; err == nil || waited != c.o.Timeout {
		t.Errorf("after %s without a reply: %v", waited, err)
	}
}

// A request does not time out during a stall of the host, in which ospfd could not reply.
func TestRequestOutlastsStall(t *testing.T) {
	c := opened(t)
	for _, at := range []time.Duration{0, 20 * time.Second, 20*time.Second + 100*time.Millisecond} {
		if _, err := c.Step(start.Add(at)); err != nil {
			t.Fatalf("after %s: %v", at, err)
		}
	}
}

// up is a core whose connection is up, in one area.
func up(t *testing.T) *Core {
	t.Helper()
	c := opened(t)
	for range 2 {
		for range requests(t, c, start) {
			c.HandleResponse(start, Response{})
		}
		c.HandleNotification(start, Interface{Addr: 1, State: InterfaceOther})
		c.HandleNotification(start, RouterIs{ID: self, Asked: true})
	}
	requests(t, c, start)
	if !c.up {
		t.Fatal("not up")
	}
	return c
}

// requests are those of a step.
func requests(t *testing.T, c *Core, now time.Time) []Request {
	t.Helper()
	o, err := c.Step(now)
	if err != nil {
		t.Fatal(err)
	}
	return o.Requests
}

// The areas change between the answer and the echo: the record moves with the echo.
// TestRandomOspfd found it (seed 215).
func TestAreasChangeBeforeTheEcho(t *testing.T) {
	c := up(t)
	c.Set(start, []medium.Record{record(self, 1, 1)})
	asked := requests(t, c, start)
	if len(asked) != 1 || asked[0].LSA.Type != OfArea {
		t.Fatalf("%v", asked)
	}
	c.HandleResponse(start, Response{})
	c.HandleNotification(start, Interface{Addr: 2, Area: 7})
	if again := requests(t, c, start); len(again) != 0 {
		t.Fatalf("before the echo: %v", again)
	}
	c.HandleNotification(start, Update{LSA: LSA{Name: asked[0].LSA, Payload: asked[0].Payload}})
	if again := requests(t, c, start); len(again) != 1 || again[0].LSA.Type != OfAS {
		t.Errorf("%v", again)
	}
}

// An overdue record that waits for the end of a burst causes no busy loop. TestRandomOspfd found it (seed 102).
func TestOverdueInABurst(t *testing.T) {
	c := up(t)
	c.Set(start, []medium.Record{record(self, 1, 1)})
	requests(t, c, start)
	c.HandleResponse(start, Response{Verdict: Refused, Err: errors.New("not ready")})
	now := start.Add(retryRefused)
	c.burst.add(now, 500)
	if asked := requests(t, c, now); len(asked) != 0 {
		t.Fatalf("in a burst: %v", asked)
	}
	if d := c.Deadline(now); !d.Equal(c.burst.over()) {
		t.Errorf("deadline after %s, want %s", d.Sub(now), c.burst.over().Sub(now))
	}
	// The session reads the clock once for Step and again for Deadline. A burst may end in between.
	over := c.burst.over()
	if asked := requests(t, c, over.Add(-time.Microsecond)); len(asked) != 0 {
		t.Fatalf("just before its end: %v", asked)
	}
	if d := c.Deadline(over); d.After(over) {
		t.Errorf("a record is due, and the next step is in %s", d.Sub(over))
	}
	if asked := requests(t, c, over); len(asked) != 1 || asked[0].Kind != Originate {
		t.Errorf("after the burst: %v", asked)
	}
}

// Many services that have started at once leave the routers to their routes first; a few do not wait.
func TestManyStartedWait(t *testing.T) {
	for n, waits := range map[int]bool{bulk: false, bulk + 1: true} {
		c := up(t)
		set := func(counter uint64, state service.State, now time.Time) {
			records := make([]medium.Record, n)
			for i := range records {
				records[i] = record(self, 1, counter+uint64(i))
				records[i].Instance.Service, records[i].Instance.State = fmt.Sprint("vip", i), state
			}
			c.Set(now, records)
		}
		set(1, service.Stopped, start)
		for asked := requests(t, c, start); len(asked) > 0; asked = requests(t, c, start) {
			for range asked {
				c.HandleResponse(start, Response{})
			}
		}
		now := start.Add(time.Second)
		set(1000, service.Started, now)
		some := func(at time.Time) bool {
			return slices.ContainsFunc(requests(t, c, at), func(r Request) bool { return r.Kind == Originate })
		}
		if some(now) == waits {
			t.Errorf("%d records wait: %t", n, !waits)
		}
		if waits && !some(now.Add(time.Duration(n)*burstEach)) {
			t.Errorf("none of %d records goes after their routes", n)
		}
	}
}

// ospfd has no interface for an LSA of an area or of the AS, and says so when an older connection has taken the opaque
// type away. A retry is useless then.
func TestTypeTakenAway(t *testing.T) {
	c := up(t)
	c.Set(start, []medium.Record{record(self, 1, 1)})
	requests(t, c, start)
	c.HandleResponse(start, Response{Verdict: NoSuchInterface, Err: errors.New("no such interface")})
	if _, err := c.Step(start); err == nil || !strings.Contains(err.Error(), "opaque type") {
		t.Errorf("the connection goes on: %v", err)
	}
}

// An LSA that does not age on its way (RFC 1793) is there like any other, until it is flushed.
func TestDoNotAge(t *testing.T) {
	const abr, far routerid.ID = 7, 8
	for age, there := range map[uint16]bool{0: true, doNotAge | 1: true, doNotAge | 3599: true, doNotAge | maxAge: false, maxAge: false} {
		c := up(t)
		record, border := lsaOf(t, record(other, 1, 1), 1), summary(abr, far, 1)
		record.Age, border.Age = age, age
		c.HandleNotification(start, Reachable{All: true, Add: []routerid.ID{abr}})
		c.HandleNotification(start, Update{LSA: *record})
		c.HandleNotification(start, Update{LSA: *border})
		o, err := c.Step(start)
		if err != nil {
			t.Fatal(err)
		}
		if seen := say(o.Events) != ""; seen != there {
			t.Errorf("age %#x: a record is seen: %t", age, seen)
		}
		if _, reached := c.reach.level().Routers[far]; reached != there {
			t.Errorf("age %#x: a router of another area is reached: %t", age, reached)
		}
	}
}

// On a busy host the replacement of a type-4 LSA comes long after the deletion, which must not make a router
// unreachable. A real deletion takes effect once ospfd answers a barrier, even if the first barrier was dropped.
func TestReplacedLate(t *testing.T) {
	const abr, far routerid.ID = 7, 8
	c := up(t)
	now := start
	reached := func() bool {
		_, there := c.reach.level().Routers[far]
		return there
	}
	// untilBarrier advances time until the core sends a barrier, and returns how long that took.
	untilBarrier := func() time.Duration {
		t.Helper()
		for began := now; now.Sub(began) < time.Second; now = c.Deadline(now) {
			for _, r := range requests(t, c, now) {
				c.HandleResponse(now, Response{})
				if r.Kind == RouterID {
					return now.Sub(began)
				}
			}
		}
		t.Fatal("no fence")
		return 0
	}
	c.HandleNotification(now, Reachable{All: true, Add: []routerid.ID{abr}})
	c.HandleNotification(now, Update{LSA: *summary(abr, far, 1)})
	requests(t, c, now)
	c.HandleNotification(now, Delete{summary(abr, far, 1).Name})
	untilBarrier()
	now = now.Add(10 * replaceGrace)
	requests(t, c, now)
	if !reached() {
		t.Error("unreachable in the middle of a refresh")
	}
	c.HandleNotification(now, Update{LSA: *summary(abr, far, 1)})
	c.HandleNotification(now, RouterIs{ID: self, Asked: true})
	requests(t, c, now.Add(replaceGrace))
	if !reached() {
		t.Error("unreachable after a refresh")
	}
	c.HandleNotification(now, Delete{summary(abr, far, 1).Name})
	untilBarrier() // dropped
	if after := untilBarrier(); after != barrierRetry {
		t.Errorf("asked again after %s", after)
	}
	if !reached() {
		t.Error("unreachable before ospfd has told everything")
	}
	c.HandleNotification(now, RouterIs{ID: self, Asked: true})
	requests(t, c, now)
	if reached() {
		t.Error("still reached")
	}
}

// ospfd dropped the notification of a flush. The next audit shows the LSA at MaxAge.
func TestFlushedUntold(t *testing.T) {
	c := up(t)
	l := lsaOf(t, record(other, 1, 1), 1)
	var told []medium.Event
	step := func(now time.Time) {
		t.Helper()
		o, err := c.Step(now)
		if err != nil {
			t.Fatal(err)
		}
		told = append(told, o.Events...)
	}
	c.HandleNotification(start, Update{LSA: *l})
	step(start)
	l.Age = maxAge
	c.HandleNotification(start, Update{LSA: *l})
	step(start)
	step(start.Add(replaceGrace))
	c.HandleNotification(start.Add(replaceGrace), Update{LSA: *l})
	step(start.Add(time.Second))
	if got := say(told); got != "seen 1.1, gone 1.1" {
		t.Errorf("%s", got)
	}
}

// In ospfd's queue, messages ahead of an oversized LSA are lost as soon as another follows it (msg_fifo_push). However
// slowly ospfd writes, the connection is not up without the routers that are reached, the neighbors and the areas.
func TestLargeLSA(t *testing.T) {
	c := opened(t)
	var queue []Notification
	cut := false
	push := func(n Notification) {
		if cut {
			queue = nil
		}
		queue, cut = append(queue, n), false
	}
	var last medium.Reachable
	for range 9 {
		o, err := c.Step(start)
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range o.Events {
			if r, ok := e.(medium.Reachable); ok {
				last = r
			}
		}
		if c.up {
			break
		}
		for _, r := range o.Requests {
			switch r.Kind {
			case RouterID:
				push(RouterIs{ID: self, Asked: true})
			case SyncInterfaces:
				push(Interface{Addr: 1, State: InterfaceOther})
			case SyncNeighbors:
				push(Neighbor{IfAddr: 1, Addr: 2, ID: other, State: NeighborFull})
			case SyncReachable:
				push(Reachable{All: true, Add: []routerid.ID{other}})
			case SyncLSDB:
				cut = true // of another opaque type
				push(Update{LSA: *lsaOf(t, record(other, 1, 1), 1)})
			}
			c.HandleResponse(start, Response{})
		}
		for _, n := range queue {
			c.HandleNotification(start, n)
		}
		queue, cut = nil, false
	}
	if !c.up || len(last.Routers) != 1 || len(c.links.level().Full) != 1 || c.links.onlyArea == nil || len(c.db.lsas) != 1 {
		t.Errorf("up %t, reached %v, neighbors %v, %d LSAs", c.up, last.Routers, c.links.level(), len(c.db.lsas))
	}
}

// The node record goes where the instances go, also from a node of several areas: one of
// AS scope does not get into an NSSA in which all its services are.
func TestNodeRecordFollows(t *testing.T) {
	in := func(name string, scope service.Scope) medium.Record {
		r := record(self, 1, 1)
		r.Instance.Service, r.Instance.Scope = name, scope
		return r
	}
	area := func(a uint32) service.Scope { return service.Scope{Kind: service.ScopeArea, Area: a} }
	all := service.Scope{Kind: service.ScopeAS}
	ofAS := Name{Author: self, Type: OfAS}
	ofArea := func(a uint32) Name { return Name{Author: self, Type: OfArea, Area: a} }
	for name, c := range map[string]struct {
		more   bool // a second area
		scopes []service.Scope
		want   Name
	}{
		"no service":                {false, nil, ofArea(0)},
		"no service, two areas":     {true, nil, ofAS},
		"the only area":             {false, []service.Scope{area(0), {}}, ofArea(0)},
		"one of two areas":          {true, []service.Scope{area(7), area(7)}, ofArea(7)},
		"both areas":                {true, []service.Scope{area(7), area(0)}, ofAS},
		"an area and default":       {true, []service.Scope{area(7), {}}, ofAS},
		"default":                   {true, []service.Scope{{}}, ofAS},
		"the AS, from the only one": {false, []service.Scope{all}, ofAS},
		"an area that is not there": {false, []service.Scope{area(7)}, ofArea(0)},
		"the AS and an area":        {true, []service.Scope{all, area(7)}, ofAS},
	} {
		core := up(t)
		if c.more {
			core.HandleNotification(start, Interface{Addr: 2, Area: 7, State: InterfaceOther})
		}
		node := record(self, 1, 1)
		node.Instance, node.Node = nil, &medium.Node{Name: "n"}
		wanted := []medium.Record{node}
		for i, s := range c.scopes {
			wanted = append(wanted, in(string(rune('a'+i)), s))
		}
		core.Set(start, wanted)
		if got := core.place(&node); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}
