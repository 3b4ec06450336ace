package frr

import (
	"context"
	"errors"
	"hash/maphash"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/frr/redistribution"
	"srr/internal/ospf/lsdb"
	"srr/internal/ospf/packet"
)

// After a topology change other than the loss of a holder, routers have the new path to this node at once, but update
// the routes to its addresses a second later unless those are re-originated (docs/internals/decisions/ospf.md).
const (
	topologyQuiet   = 100 * time.Millisecond // all routers have computed their paths
	topologyLimit   = 300 * time.Millisecond // upper bound while changes continue, to stay within that second
	maxReroute      = 64                     // addresses; more would be a storm of LSAs just then
	rerouteBurst    = 4                      // at once
	rerouteEvery    = 5 * time.Second        // in the long run
	maxTopologyLSAs = 1 << 16
)

// maxEarlyReroute is the maximum number of addresses for an additional re-origination right after the routers' SPF
// runs: the change may be the loss of a holder, whose successor's LSAs are urgent.
const maxEarlyReroute = 16

// The end of another router's SPF run is not observable, and an LSA that arrives earlier has no effect. So there are
// several attempts, at these offsets from this router's own SPF run.
var (
	// A node whose own links have changed goes first: its addresses are likely to be unreachable.
	ownLags = []time.Duration{0, 2 * time.Millisecond, 4 * time.Millisecond}
	// All do it once when that node, or the successor of a lost one, has had its time.
	firstLags = []time.Duration{10 * time.Millisecond}
	// The changes that follow the first are computed together, after the hold time.
	holdLags = []time.Duration{3 * time.Millisecond, 10 * time.Millisecond}
)

// topology detects changes in the content of router and network LSAs. The LSDB owns it.
type topology struct {
	seed    maphash.Seed
	bodies  map[lsdb.Key]uint64
	changed chan routerid.ID // the advertising router; capacity 1
}

func newTopology() topology {
	return topology{seed: maphash.MakeSeed(), bodies: map[lsdb.Key]uint64{}, changed: make(chan routerid.ID, 1)}
}

// forget is called before a resync, whose LSAs are not changes.
func (t *topology) forget() { clear(t.bodies) }

// update handles a raw LSA.
func (t *topology) update(k lsdb.Key, raw []byte) {
	if k.Type != packet.TypeRouter && k.Type != packet.TypeNetwork {
		return
	}
	body := maphash.Bytes(t.seed, raw[packet.HeaderLen:])
	was, known := t.bodies[k]
	if !known && len(t.bodies) >= maxTopologyLSAs {
		return
	}
	t.bodies[k] = body
	if known && was != body {
		select {
		case t.changed <- k.AdvRouter:
		default:
		}
	}
}

// watchTopology has the addresses re-originated after a change.
func (a *Announcer) watchTopology(ctx context.Context) {
	changed := a.LSDB.topology.changed
	for {
		select {
		case first := <-changed:
			a.jobs.add(func() { a.rerouteEarly(first) })
		case <-ctx.Done():
			return
		}
		untilQuiet(ctx, changed)
		a.jobs.add(a.reroute)
	}
}

func untilQuiet(ctx context.Context, changed <-chan routerid.ID) {
	limit := time.After(topologyLimit)
	for {
		select {
		case <-changed:
			continue
		case <-time.After(topologyQuiet):
		case <-limit:
		case <-ctx.Done():
		}
		return
	}
}

// rerouteLimiter is a token bucket: a burst of four, refilled every five seconds. An unstable network must not be
// flooded with our LSAs as well; but a returning router, with one change per neighbor, must leave a token for the next
// failure.
type rerouteLimiter struct {
	rested time.Duration // when the bucket is full again
}

func (r *rerouteLimiter) allow(now time.Duration) bool {
	rested := max(r.rested, now) + rerouteEvery
	if rested-now > rerouteBurst*rerouteEvery {
		return false
	}
	r.rested = rested
	return true
}

// reroute re-originates the addresses, subject to the rate limit.
func (a *Announcer) reroute() {
	if a.worthRerouting(maxReroute) && a.rerouted.allow(clock.SinceBoot()) {
		go a.touch()
	}
}

// rerouteEarly re-originates the addresses while the topology may still be changing. router originated the first
// changed LSA.
func (a *Announcer) rerouteEarly(router routerid.ID) {
	if times := a.earlyTimes(router == a.RouterID); len(times) > 0 && a.reroutedEarly.allow(clock.SinceBoot()) {
		for _, after := range times {
			time.AfterFunc(after, func() { a.announceAgain(a.redist.Retag) })
		}
	}
}

// earlyTimes are when routers with this one's timers have computed their paths: for the first change, and
// after their hold time for those that follow it. There are none where a router may drop an LSA that follows
// another too soon: that would be the last one, which is sure to help.
func (a *Announcer) earlyTimes(own bool) (times []time.Duration) {
	if a.holdFor() > 0 || !a.worthRerouting(maxEarlyReroute) {
		return nil
	}
	add := func(dueMS int, lags []time.Duration) {
		for _, lag := range lags {
			if after := time.Duration(dueMS)*time.Millisecond + lag; after < topologyQuiet {
				times = append(times, after)
			}
		}
	}
	p := &a.ospfd.process
	if own {
		add(p.SPFDelay, ownLags)
	}
	add(p.SPFDelay, firstLags)
	add(p.SPFDelay+p.SPFHold, holdLags)
	return times
}

// worthRerouting reports whether re-origination helps: with a minimum interval between LSAs, ospfd would originate them
// too late.
func (a *Announcer) worthRerouting(most int) bool {
	announced := 0
	for _, w := range a.wants {
		if w.Announce {
			announced++
		}
	}
	return announced > 0 && announced <= most && a.ospfd.known() && a.ospfd.process.LSAInterval == 0
}

// touch has ospfd re-originate all addresses.
func (a *Announcer) touch() { a.announceAgain(a.redist.Touch) }

func (a *Announcer) announceAgain(by func(context.Context) error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	if err := by(ctx); err != nil && !errors.Is(err, redistribution.ErrForeign) {
		a.Log.Warn("the addresses were not announced again", "err", err)
	}
}
