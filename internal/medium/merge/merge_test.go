package merge

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/service"
)

const (
	self, other routerid.ID = 1, 2
	router      routerid.ID = 9
)

// bench is a merger with the view that its events give the core.
type bench struct {
	*Merger
	t       *testing.T
	now     time.Duration
	records map[string]uint64 // counters by service
	reach   map[routerid.ID]medium.Reach
	links   medium.Links
	seen    int
	ups     []uint64
}

func newBench(t *testing.T) *bench {
	b := &bench{Merger: New(self), t: t, now: time.Second, records: map[string]uint64{}}
	b.Configure([]routerid.ID{other}, []uint32{1})
	return b
}

func (b *bench) apply(events []medium.Event) {
	for _, event := range events {
		switch e := event.(type) {
		case medium.Seen:
			b.records[e.Record.Key().Service] = e.Record.Version.Counter
			b.seen++
		case medium.Gone:
			delete(b.records, e.Key.Service)
		case medium.Reachable:
			b.reach = e.Routers
		case medium.Links:
			b.links = e
		case medium.Up:
			b.ups = append(b.ups, e.OwnHighest)
		case medium.Down:
			b.reach = nil
			clear(b.records)
		}
	}
}

func (b *bench) ospf(events ...medium.Event) {
	for _, e := range events {
		b.apply(b.FromOSPF(b.now, e))
	}
}

func (b *bench) peers(events ...medium.Event) {
	for _, e := range events {
		b.apply(b.FromPeers(b.now, e))
	}
}

func (b *bench) wait(d time.Duration) {
	b.now += d
	b.apply(b.Tick(b.now))
}

func (b *bench) want(view string) {
	b.t.Helper()
	var parts []string
	for _, id := range slices.Sorted(maps.Keys(b.reach)) {
		parts = append(parts, fmt.Sprintf("%d by %s", uint32(id), b.reach[id].Source))
	}
	if got := fmt.Sprint(strings.Join(parts, ", "), " ", b.records); got != view {
		b.t.Errorf("the core sees %q, want %q", got, view)
	}
}

func (b *bench) wantMissing(want Missing) {
	b.t.Helper()
	b.wait(missingAfter)
	if got := b.Missing(b.now)[other]; got != want {
		b.t.Errorf("fault %d, want %d", got, want)
	}
}

func seen(name string, counter uint64) medium.Seen {
	r := medium.Record{Author: other, Version: medium.Version{Incarnation: 1, Counter: counter}, Node: &medium.Node{}}
	if name != "" {
		r.Node, r.Instance = nil, &medium.Instance{Service: name}
	}
	return medium.Seen{Record: r}
}

func gone(name string, counter uint64) medium.Gone {
	return medium.Gone{Key: medium.Key{Author: other, Service: name}, Version: seen(name, counter).Record.Version}
}

func reaches(ids ...routerid.ID) medium.Reachable {
	r := medium.Reachable{Routers: map[routerid.ID]medium.Reach{}}
	for _, id := range ids {
		r.Routers[id] = medium.Reach{State: medium.ReachUp, Source: "spf"}
	}
	return r
}

var adjacent = medium.Links{Full: []routerid.ID{router}}

func healthy(t *testing.T) *bench {
	b := newBench(t)
	b.ospf(adjacent, reaches(router, other), seen("", 1), medium.Up{})
	b.peers(seen("", 1), reaches(other))
	b.want("2 by spf, 9 by spf map[:1]")
	return b
}

func TestRecordIsReportedOnce(t *testing.T) {
	b := healthy(t)
	b.peers(seen("web", 2), seen("web", 3))
	b.ospf(seen("web", 2), seen("web", 3))
	if b.seen != 3 {
		t.Errorf("%d records were reported, want 3", b.seen)
	}
	b.wantMissing(Nothing)
}

func TestLostRouteFailsOverDespiteThePeerLink(t *testing.T) {
	b := healthy(t)
	b.ospf(reaches(router))
	b.want("9 by spf map[:1]")
	b.wantMissing(Route)

	restarted := newBench(t) // ospfd still has the LSAs
	restarted.peers(seen("", 1), reaches(other))
	restarted.ospf(adjacent, reaches(router), seen("", 1), medium.Up{})
	restarted.want("9 by spf map[:1]")
}

func TestLostPeerLinkChangesNothing(t *testing.T) {
	b := healthy(t)
	b.peers(gone("", 1))
	b.want("2 by spf, 9 by spf map[:1]")
	b.peers(seen("", 1), reaches())
	b.wantMissing(PeerLink)
	b.ospf(gone("", 1)) // srrd ends there
	b.want("2 by spf, 9 by spf map[]")
}

func TestFloodingEnds(t *testing.T) {
	b := healthy(t)
	b.peers(seen("", 2))
	b.wantMissing(LSAs)
	b.peers(reaches())
	b.want("2 by spf, 9 by spf map[:2]")
	b.peers(reaches(other), gone("", 2)) // the stale LSA does not keep the node alive
	b.want("2 by spf, 9 by spf map[]")
}

func TestRouterWithoutOpaqueLSAs(t *testing.T) {
	b := newBench(t)
	b.ospf(reaches(), medium.Up{}, adjacent)
	b.wait(convergeWithin - time.Second)
	b.want(" map[]") // the routes to the peers may still be missing
	b.peers(seen("", 1), reaches(other))
	b.want("2 by peer link, 9 by adjacency map[:1]")
	b.wantMissing(LSAs)

	cutOff := seen("", 2)
	cutOff.Record.Node.Flags = medium.CutOff
	b.peers(cutOff)
	b.want("9 by adjacency map[:2]")
	b.peers(seen("", 3), reaches())
	b.want("9 by adjacency map[:3]")
}

// At a first start, a peer whose certificate has not arrived may already run a service.
func TestUnidentifiedPeerDelaysTheJoin(t *testing.T) {
	b := newBench(t)
	b.SetUnidentified(1)
	b.ospf(reaches(), medium.Up{}, adjacent)
	b.peers(seen("", 1), reaches(other))
	b.want("2 by peer link map[:1]")
	b.wait(convergeWithin)
	b.want("2 by peer link, 9 by adjacency map[:1]")
}

func TestSlowConvergenceOpensNoGate(t *testing.T) {
	b := newBench(t)
	b.ospf(reaches(), medium.Up{}, seen("", 1), adjacent)
	b.wait(time.Minute)
	b.want(" map[:1]")
}

func TestOSPFRestarts(t *testing.T) {
	b := healthy(t)
	own := func(incarnation uint64) []medium.Record {
		return []medium.Record{{Author: self, Version: medium.Version{Incarnation: incarnation}}}
	}
	b.Set(own(5))
	b.ospf(medium.Down{})
	b.peers(seen("web", 2))
	b.want(" map[]")
	b.ospf(adjacent, reaches(router, other), medium.Up{})
	b.want("2 by spf, 9 by spf map[:1 web:2]")
	if b.Set(own(5)) != nil || b.Set(own(6)) == nil {
		t.Error("the peers must get the new incarnation, and only that")
	}
	b.peers(medium.Up{OwnHighest: 6}, medium.Up{OwnHighest: 8})
	if got := fmt.Sprint(b.ups); got != "[0 0 8]" {
		t.Errorf("the medium came up above the incarnations %s", got)
	}
}

func TestScopes(t *testing.T) {
	b := healthy(t)
	for name, scope := range map[string]service.Scope{
		"here": {Kind: service.ScopeArea, Area: 1}, "there": {Kind: service.ScopeArea, Area: 2}, "link": {Kind: service.ScopeLink},
	} {
		s := seen(name, 2)
		s.Record.Instance.Scope = scope
		b.peers(s)
	}
	b.want("2 by spf, 9 by spf map[:1 here:2]")
	b.Configure([]routerid.ID{other}, []uint32{1, 2})
	b.wait(time.Second)
	b.want("2 by spf, 9 by spf map[:1 here:2 there:2]")
}

// TestAnyInterleaving delivers one history over both media at random speeds.
func TestAnyInterleaving(t *testing.T) {
	for seed := range uint64(500) {
		random, b := rand.New(rand.NewPCG(seed, 0)), healthy(t)
		var history []medium.Event
		want := map[string]uint64{"": 1}
		for counter := uint64(2); counter < 20; counter++ {
			name := fmt.Sprint("s", random.IntN(3))
			if want[name] != 0 && random.IntN(3) == 0 {
				history = append(history, gone(name, want[name]))
				delete(want, name)
			} else {
				history, want[name] = append(history, seen(name, counter)), counter
			}
		}
		for byOSPF, byPeers := history, history; len(byOSPF)+len(byPeers) > 0; {
			if len(byPeers) == 0 || len(byOSPF) > 0 && random.IntN(2) == 0 {
				b.ospf(byOSPF[0])
				byOSPF = byOSPF[1:]
			} else {
				b.peers(byPeers[0])
				byPeers = byPeers[1:]
			}
		}
		if !maps.Equal(b.records, want) || len(b.Merger.records) != len(want) {
			t.Fatalf("seed %d: the core has %v of %d entries, want %v", seed, b.records, len(b.Merger.records), want)
		}
	}
}

// This node reboots while the routers still have the LSAs of a member whose ospfd has died.
func TestStaleLSAsReviveNoMember(t *testing.T) {
	b := newBench(t)
	b.peers(reaches(other))
	b.ospf(reaches(), medium.Up{})
	b.ospf(adjacent, seen("", 1), reaches(router))
	b.want("9 by spf map[:1]")
}

func TestPeerLinkDecidesUntilTheRouteArrives(t *testing.T) {
	b := newBench(t)
	b.peers(seen("", 1), reaches(other))
	b.ospf(reaches(router), medium.Up{}, adjacent, seen("", 1))
	b.want("2 by peer link, 9 by spf map[:1]")
	b.wait(convergeWithin)
	b.want("9 by spf map[:1]")
}

func TestRouterLosesOpaqueLSAs(t *testing.T) {
	b := healthy(t)
	b.ospf(reaches())
	b.wait(convergeWithin)
	b.want("2 by peer link, 9 by adjacency map[:1]")
	b.wantMissing(LSAs)
}

func TestFlushOfAnOlderVersionWhileThePeerLinkIsLost(t *testing.T) {
	b := healthy(t)
	b.peers(seen("", 4), reaches())
	b.ospf(gone("", 1))
	b.want("2 by spf, 9 by spf map[]")
}

func TestRefusedStream(t *testing.T) {
	refused := medium.Reachable{Routers: map[routerid.ID]medium.Reach{other: {State: medium.ReachUp, Untrusted: true}}}
	for _, closed := range []bool{false, true} {
		b := newBench(t)
		b.SetClosed(closed)
		b.ospf(adjacent, reaches(router), medium.Up{})
		b.peers(refused)
		if b.reach[other].Untrusted != closed {
			t.Errorf("an older version, in closed areas %t: %+v", closed, b.reach[other])
		}
		b.peers(seen("", 1), gone("", 1), refused)
		if !b.reach[other].Untrusted {
			t.Errorf("an expired certificate, in closed areas %t: %+v", closed, b.reach[other])
		}
	}
}
