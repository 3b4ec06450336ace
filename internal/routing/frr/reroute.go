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

// When the topology has changed, other than by the loss of a holder, routers know
// the new way to this node at once, but take that of its addresses a second later,
// unless the addresses are announced anew (docs/decisions/ospf.md).
const (
	topologyQuiet   = 100 * time.Millisecond // all routers have computed their paths
	topologyLimit   = 300 * time.Millisecond // although changes go on: the second passes
	maxReroute      = 64                     // addresses; more would be a storm of LSAs just then
	rerouteBurst    = 4                      // at once
	rerouteEvery    = 5 * time.Second        // in the long run
	maxTopologyLSAs = 1 << 16
)

// maxEarlyReroute is up to how many addresses that is done right behind the routers' computations, too: the
// change may be the loss of a holder, whose successor is in a hurry.
const maxEarlyReroute = 16

// Nobody tells when a router has computed its paths, and an announcement that reaches it before is of no
// use. So there are several, this long after this router's own computation is due.
var (
	// A node whose own links have changed goes first: its addresses are likely to be dark.
	ownLags = []time.Duration{0, 2 * time.Millisecond, 4 * time.Millisecond}
	// All do it once when that node, or the successor of a lost one, has had its time.
	firstLags = []time.Duration{10 * time.Millisecond}
	// The changes that follow the first are computed together, after the hold time.
	holdLags = []time.Duration{3 * time.Millisecond, 10 * time.Millisecond}
)

// topology notices that router or network LSAs say something else. The database
// owns it.
type topology struct {
	seed    maphash.Seed
	bodies  map[lsdb.Key]uint64
	changed chan routerid.ID // whose LSA; capacity 1
}

func newTopology() topology {
	return topology{seed: maphash.MakeSeed(), bodies: map[lsdb.Key]uint64{}, changed: make(chan routerid.ID, 1)}
}

// forget: everything is shown again, and is no news.
func (t *topology) forget() { clear(t.bodies) }

// update takes an LSA with its bytes.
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

// watchTopology has the addresses announced anew after a change.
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

// rerouteLimiter bounds how often that is done: four times in a row, and again every five
// seconds. A network that does not come to rest shall not be flooded with our addresses on
// top; but a router that comes back, with a change for each of its neighbors, leaves
// something for the next that is lost.
type rerouteLimiter struct {
	rested time.Duration // by then all four may be used again
}

func (r *rerouteLimiter) allow(now time.Duration) bool {
	rested := max(r.rested, now) + rerouteEvery
	if rested-now > rerouteBurst*rerouteEvery {
		return false
	}
	r.rested = rested
	return true
}

// reroute has them announced anew.
func (a *Announcer) reroute() {
	if a.worthRerouting(maxReroute) && a.rerouted.allow(clock.SinceBoot()) {
		go a.touch()
	}
}

// rerouteEarly has them announced anew while the topology may still change. It began with an LSA of that router.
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

// worthRerouting: ospfd announces anew at once or, with a time between two LSAs, when it is too late.
func (a *Announcer) worthRerouting(most int) bool {
	announced := 0
	for _, w := range a.wants {
		if w.Announce {
			announced++
		}
	}
	return announced > 0 && announced <= most && a.ospfd.known() && a.ospfd.process.LSAInterval == 0
}

// touch has ospfd announce all addresses anew.
func (a *Announcer) touch() { a.announceAgain(a.redist.Touch) }

func (a *Announcer) announceAgain(by func(context.Context) error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	if err := by(ctx); err != nil && !errors.Is(err, redistribution.ErrForeign) {
		a.Log.Warn("the addresses were not announced again", "err", err)
	}
}
