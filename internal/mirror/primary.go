package mirror

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"
)

// Effects is what a Holder wants done, once.
type Effects struct {
	Sends     []Send
	Responses []Response // to programs
	Hangups   []string   // nodes to which the connection has to be closed, and opened again
}

// Send is an op for the copy of a node.
type Send struct {
	Node string
	Op   Op
}

// Response is that to a request of a program. Without OK it was not done, or not everywhere.
type Response struct {
	Request uint64
	OK      bool
}

// Primary decides for the node that has the disk. It is not safe for concurrent use.
type Primary struct {
	geometry Geometry
	settings Settings
	budget   *Budget
	local    *peer
	peers    []*peer // in the order of the record

	now   time.Duration
	until time.Duration // when everything has to fail, for the lease ends
	wall  time.Time     // when now was 0
	wake  time.Duration // when the budget allows the next piece; 0: nothing waits for that

	record   Record  // what a majority of the voters has
	proposed *Record // what they are to have instead; nil: nothing else

	dirty     DirtyBitmap // where anything was written since all copies were equal
	written   DirtyBitmap // and since the last sweep
	peerDirty DirtyBitmap // with which other copies have come: nobody else ends these
	sweep     sweep
	zeros     zeros

	generation uint64 // the highest that any replica is known to have
	changed    bool   // the data have changed since the generation was last raised
	advanced   bool   // it was raised under this holder

	unreadable error // the last read error of its own replica that could not be repaired
	donors     donors
	peersAlive bool // its own replica has failed, and the others have answered since

	inFlight []*pending // copies are doing them
	queue    []*pending // something else is done in the same place
	last     uint64     // number of an op. A later process begins with a higher one
	ending   []*pending // memory for settle

	commits commits
	zeroing zeroing
	verify  *scrub
	fresh   *scrub // of Record.Fresh

	edits []func(*Record) // of operators
	began bool            // the voters know that it has the disk
	phase stopPhase
	ended error // from then on everything fails
	out   Effects
}

// Options are with what a holder begins.
type Options struct {
	Node       string
	Record     Record // what the voters have
	Geometry   Geometry
	Bitmap     DirtyBitmap // of its own copy
	Zeros      DirtyBitmap // regions of its own copy that are known to read as zeros, and to take no space
	Generation uint64      // of its own header
	Settings   Settings
	Budget     *Budget       // nil: one of its own
	Until      time.Duration // as in Renew
	Wall       time.Time     // now, for people
}

// NewPrimary begins to hold the disk under a new lease, or goes on after its process was killed. It is
// not Ready before the voters have what it asks for.
func NewPrimary(now time.Duration, o Options) (*Primary, error) {
	if err := o.Record.MayStartFrom(o.Node, o.Generation); err != nil {
		return nil, err
	}
	n := o.Geometry.Regions()
	h := &Primary{
		geometry: o.Geometry, budget: cmp.Or(o.Budget, &Budget{}), now: now, until: o.Until, wall: o.Wall.Add(-now), record: o.Record,
		dirty: NewDirtyBitmap(n), written: NewDirtyBitmap(n), peerDirty: NewDirtyBitmap(n), zeros: zeros{NewDirtyBitmap(n), NewDirtyBitmap(n)},
		sweep: sweep{due: now + sweepEvery}, generation: o.Generation, last: uint64(now), commits: commits{written: 1},
	}
	h.Configure(o.Settings)
	h.dirty.Add(o.Bitmap)
	next := h.record.clone()
	next.Clean = false
	if next.Size != 0 { // The voters that had recorded a growth may be lost.
		next.grow(o.Geometry.Size)
	}
	h.zeros.holes.Add(o.Zeros)
	h.verify, h.fresh = h.newScrub(next.Verify), h.newScrub(Verify{})
	if next.Fresh != 0 { // Other replicas may have anything there.
		h.zeros.remove(h.geometry, next.Fresh, o.Geometry.Size-next.Fresh)
		h.fresh.Next, h.fresh.To, h.fresh.primary = next.Fresh, o.Geometry.Size, true
	}
	for i := range next.Copies {
		c := &next.Copies[i]
		p := h.addPeer(c.Node)
		if p.excluded, p.good = c.Aside, c.Good; !c.Good {
			h.outdate(p)
		}
		h.generation = max(h.generation, c.Generation)
		if c.Node == o.Node {
			h.local = p
			p.connected, p.extended = true, true
			c.New, c.Overwrite = false, false
		} else if !o.Record.Clean && c.Good { // the last holder may have written to some only
			c.Good, c.Since = false, o.Wall.Unix()
			h.donors.replicas = append(h.donors.replicas, *c)
		}
	}
	h.setProposed(&next)
	return h, nil
}

// Ready reports whether programs may use the disk.
func (h *Primary) Ready() bool { return h.began && h.ended == nil }

// Ended is why everything fails; nil: it does not.
func (h *Primary) Ended() error { return h.ended }

// Effects returns what is to be done since the last call.
func (h *Primary) Effects() Effects {
	out := h.out
	h.out = Effects{}
	return out
}

// Proposed is what the voters are to have; nil: they have it.
func (h *Primary) Proposed() *Record { return h.proposed }

// Record is what a majority of the voters has.
func (h *Primary) Record() Record { return h.record }

// Done takes the answer of a replica to an op. Only that to a Compare has checksums.
func (h *Primary) Done(now time.Duration, node string, number uint64, err error, sums ...Sum) {
	h.clock(now)
	c := h.peer(node)
	if c == nil || c.evicting { // it is about to be left out, whatever it says
		return
	}
	defer h.step()
	i := slices.IndexFunc(h.inFlight, func(p *pending) bool { return p.Number == number })
	if i < 0 || h.inFlight[i].awaiting&c.bit() == 0 {
		return
	}
	switch p := h.inFlight[i]; {
	case p.Kind == Repair:
		h.repaired(p, err)
	case p.Kind == Compare && err != nil: // the range is rewritten there
		p.awaiting &^= c.bit()
	case err != nil:
		h.evict(c, err)
	case p.Kind == Compare && int64(len(sums)) != p.Length/BlockSize:
		h.evict(c, fmt.Errorf("it has sent %d checksums for %d bytes", len(sums), p.Length))
	default:
		p.awaiting, p.first, c.acked = p.awaiting&^c.bit(), cmp.Or(p.first, now), max(c.acked, number)
		if p.fromApplication() {
			c.lag.observe(p.first, now)
		} else if p.Kind == Compare {
			p.sums[c] = sums
		}
	}
}

// Superseded: a copy has refused this holder for a newer one.
func (h *Primary) Superseded(now time.Duration, epoch uint64) {
	h.clock(now)
	h.end(&SupersededError{epoch})
}

// End has everything fail.
func (h *Primary) End(now time.Duration, why error) {
	h.clock(now)
	h.end(why)
}

// Renew sets when everything has to fail, because nothing may run after the end of the lease.
func (h *Primary) Renew(until time.Duration) { h.until = until }

// ErrLease: the lease was not renewed in time.
var ErrLease = errors.New("the lease ends, and no majority of the voters has renewed it")

// Tick does what is due.
func (h *Primary) Tick(now time.Duration) {
	h.clock(now)
	switch {
	case h.ended != nil:
		return
	case now >= h.until:
		h.end(ErrLease)
		return
	}
	for _, p := range h.inFlight {
		h.expire(p)
	}
	if h.ended != nil {
		return
	}
	if h.wake = 0; now >= h.sweep.due {
		h.sweep.due = now + sweepEvery
		h.review()
		h.beginSweep()
	}
	if h.changed && !h.advanced && h.phase == serving {
		h.advance(func() {})
	}
	h.step()
}

// review is the periodic part of resyncs and scrubs.
func (h *Primary) review() {
	for _, p := range h.peers {
		if p.lag.age(); p.resync != nil {
			p.resync.retryUnreadable()
			p.resync.speed.sample(h.now, p.resync.done)
		}
	}
	h.schedule()
	h.verify.speed.sample(h.now, h.verify.Next)
	h.verify.unsaved, h.fresh.unsaved = true, true
}

// Deadline is when Tick has something to do.
func (h *Primary) Deadline() time.Duration {
	if h.ended != nil {
		return math.MaxInt64
	}
	next := min(h.until, h.sweep.due, cmp.Or(h.wake, h.until))
	if len(h.inFlight) > 0 || h.changed && !h.advanced {
		next = min(next, h.now+stallThreshold/2)
	}
	return next
}

// step does what has become possible.
func (h *Primary) step() {
	if h.ended != nil {
		return
	}
	h.settle()
	h.zero()
	h.resync()
	h.scrub()
	h.leave()
	h.propose()
	h.endSweep()
}

// evict goes on without a copy, as soon as the voters know.
func (h *Primary) evict(c *peer, why error) {
	switch {
	case c.evicting:
	case c == h.local:
		h.localFailed(why)
	case c.good || c.proposed:
		c.evicting, c.cause = true, why
	default:
		c.cause = why
		h.hangUp(c)
	}
}

// hangUp ends the connection to a replica. Its resync begins or continues over the next one.
func (h *Primary) hangUp(c *peer) {
	c.connected, c.evicting = false, false
	h.outdate(c)
	h.out.Hangups = append(h.out.Hangups, c.node)
}

// propose asks the voters to write down which copies are good, if that has changed. One thing after
// the other: until they have it, every copy counts that either record names.
func (h *Primary) propose() {
	if h.proposed != nil || h.ended != nil {
		return
	}
	if h.local.evicting && !h.hasGoodPeer() { // the record stays as it is: nobody can do better than this replica
		h.end(fmt.Errorf("the device of this node: %w", h.local.cause))
		return
	}
	next, changed := h.record.clone(), len(h.edits) > 0
	for _, edit := range h.edits {
		edit(&next)
	}
	h.edits = nil
	changed = h.proposeScrubs(&next) || changed
	for _, p := range h.peers {
		c, was := next.Of(p.node), h.record.Of(p.node)
		if c == nil || was == nil { // it is removed, or comes back to where one was removed
			continue
		}
		if p.resyncPending && (!c.Mixed || c.New) && c.ID == was.ID { // It exists, so --overwrite has been used up.
			c.Mixed, c.New, c.Overwrite, changed = true, false, false, true
		}
		if p.resyncPending && p.full && !c.Full {
			c.Full, changed = true, true
		}
		if p.generation > c.Generation && c.ID == was.ID { // After a checkpoint its dirty bitmap has what it lacks.
			c.Generation, c.Full, changed = p.generation, c.Full && !p.checkpoints(), true
		}
		gone := p.evicting && (p != h.local || h.peersAlive)
		good := (p.good || p.resyncDone()) && !gone && c.ID == was.ID // else it is on a new disk
		if c.Good == good {
			continue
		}
		c.Good, c.Mixed, c.Full, changed = good, false, c.Full && !good, true
		if c.New, c.Overwrite = false, false; !good {
			c.Since = h.wall.Add(h.now).Unix()
		}
	}
	if next.good() == nil { // the others have failed after this node's: all of them have everything
		h.end(fmt.Errorf("the device of this node: %w", h.local.cause))
		return
	}
	if h.phase == flushed && !h.local.evicting {
		next.Clean, changed = true, true
	}
	if changed {
		h.setProposed(&next)
	}
}

func (h *Primary) setProposed(next *Record) {
	h.proposed = next
	for _, p := range h.peers {
		c := next.Of(p.node)
		p.proposed = c != nil && c.Good
	}
}

// Recorded: a majority of the voters has what Asked returned.
func (h *Primary) Recorded(now time.Duration) {
	h.clock(now)
	if h.proposed == nil || h.ended != nil {
		return
	}
	before, first := h.record, !h.began
	h.record, h.proposed, h.began = *h.proposed, nil, true
	if h.record.Upgraded != before.Upgraded || first && h.record.unconverted() {
		h.convert()
	}
	for _, c := range h.record.Copies {
		if h.peer(c.Node) == nil {
			h.outdate(h.addPeer(c.Node))
		}
	}
	for _, p := range h.peers {
		c, old := h.record.Of(p.node), before.Of(p.node)
		if c == nil {
			c = &Replica{Aside: true}
		}
		was, opened := p.good, p.excluded && !c.Aside
		p.good, p.proposed, p.excluded = c.Good, false, c.Aside
		if old == nil || c.ID != old.ID {
			p.generation, p.acked, p.last, p.backlog.missed = 0, 0, nil, 0
		}
		switch {
		case p.good:
			if !was { // it has got every block
				h.unreadable, h.donors, p.backlog.missed = nil, donors{}, 0
			}
			p.resync = nil
		case was && p == h.local:
			h.end(fmt.Errorf("the device of this node: %w", p.cause))
			return
		case was, opened, old != nil && c.ID != old.ID: // what is made equal begins with a connection
			h.hangUp(p)
		}
	}
	if h.record.Clean {
		h.phase = stopped
	}
	h.step()
}

// end has everything fail, now and later.
func (h *Primary) end(why error) {
	if h.ended != nil {
		return
	}
	h.ended = why
	for _, ps := range [][]*pending{h.inFlight, h.queue} {
		for _, p := range ps {
			if p.fromApplication() {
				h.respond(p.Request, false)
			}
		}
	}
	for _, r := range h.zeroing.requests {
		h.respond(r.id, false)
	}
	h.inFlight, h.queue, h.zeroing.requests = nil, nil, nil
}

// stopPhase is how far the end of the use is.
type stopPhase uint8

const (
	serving  stopPhase = iota
	draining           // it is to end as soon as nothing is open
	flushing
	flushed // the voters are to know that all good copies are equal
	stopped
)

// Leave begins to give the disk back, when no program uses it any more. The end is clean when Left
// says so; whoever does not wait for that only makes the next holder copy something.
func (h *Primary) Leave(now time.Duration) {
	h.clock(now)
	if h.phase == serving {
		h.phase = draining
	}
	for _, p := range h.peers {
		if !p.proposed && !p.good {
			h.outdate(p)
		}
	}
	h.verify.unsaved, h.fresh.unsaved = true, true
	h.step()
}

// Left reports whether the voters know that all good copies are equal.
func (h *Primary) Left() bool { return h.phase == stopped }

// Edit changes what the voters have of the mirror, as an operator wants it: a copy on a new disk, which
// comes last, or one that is not set aside any more.
func (h *Primary) Edit(now time.Duration, edit func(*Record)) {
	h.clock(now)
	h.edits = append(h.edits, edit)
	h.step()
}

func (h *Primary) leave() {
	if h.phase != draining || len(h.inFlight)+len(h.queue)+len(h.zeroing.requests) > 0 {
		return
	}
	h.phase = flushing
	h.advance(func() { h.phase = flushed })
}
