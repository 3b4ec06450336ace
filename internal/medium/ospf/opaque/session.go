package opaque

import (
	"errors"
	"time"

	"srr/internal/medium"
)

// openTimeout bounds the first synchronisation.
const openTimeout = 30 * time.Second

// barrierRetry is when a barrier is repeated: ospfd may drop the messages queued behind an LSA that is too large for
// the API.
const barrierRetry = 200 * time.Millisecond

// session is the state of one connection to ospfd.
type session struct {
	err            error     // why it must end
	inFlight       []pending // the oldest first
	barrierDone    bool      // the last RouterID was answered by its notification
	barrierRetryAt time.Time // when to repeat an unanswered barrier; zero while its request is in flight
	reading        bool      // the full sync was requested
	openBy         time.Time // deadline for opening; zero: not begun
	up             bool

	ring     *ring
	outbox   *outbox
	burst    burst
	reach    *reach
	links    *links
	reported reported
	notices  notices

	flooded   uint64 // highest incarnation flooded
	nextAudit time.Time
}

func newSession(o Options) session {
	return session{
		ring: newRing(o.OpaqueType), outbox: newOutbox(o.RouterID),
		reach: newReach(o.RouterID), links: newLinks(o.RouterID),
	}
}

// opening learns the router ID, then registers and reads everything, and ends with Up when all results have arrived.
func (c *Core) opening(now time.Time) error {
	switch {
	case c.openBy.IsZero():
		c.openBy = now.Add(openTimeout)
		c.sendBarrier(now)
	case !now.Before(c.openBy):
		return errors.New("synchronize with ospfd: timed out after " + openTimeout.String())
	case !c.barrierDone && !c.barrierRetryAt.IsZero() && !now.Before(c.barrierRetryAt):
		c.sendBarrier(now)
	case !c.barrierDone || len(c.inFlight) > 0: // responses may arrive after their notifications
	case !c.reading:
		c.reading = true
		c.register(now)
		c.audit(now)
		c.sendBarrier(now)
	default:
		c.opened(now)
		return nil
	}
	return c.overdue(now)
}

func (c *Core) register(now time.Time) {
	types := []uint8{OfArea, OfAS}
	if c.o.AllowLink {
		types = append(types, OfLink)
	}
	for _, t := range types {
		c.request(Request{Kind: RegisterType, LSA: Name{Type: t}}, nil, now)
	}
	c.request(Request{Kind: RegisterEvents}, nil, now)
}

func (c *Core) opened(now time.Time) {
	c.levels(now)
	c.emit(c.db.settle()...)
	own := c.db.ownHighest(c.o.RouterID)
	c.forget(own)
	c.up = true
	c.log("OSPF medium is up", nil)
	c.emit(medium.Up{OwnHighest: own})
	c.accept(now)
}

// audit requests a full resync, whose results arrive as notifications. An LSA missing from them is not treated as gone:
// ospfd drops notifications queued behind an LSA too large for the API, and a false absence would cause split brain.
// The database is requested first, because such an LSA also loses the notifications queued earlier.
func (c *Core) audit(now time.Time) {
	c.nextAudit = now.Add(c.o.Audit)
	c.ring.prune(now)
	c.compact()
	if c.notices.ceased {
		c.outbox.probe(now)
	}
	for _, k := range []Kind{SyncLSDB, SyncInterfaces, SyncNeighbors, SyncReachable} {
		c.request(Request{Kind: k}, nil, now)
	}
}

// Ping tells a frozen ospfd from a quiet one. A request in flight serves the same purpose.
func (c *Core) Ping(now time.Time) {
	if c.up && len(c.inFlight) == 0 {
		c.sendBarrier(now)
	}
}

// sendBarrier requests the router ID, whose notification follows all pending ones.
func (c *Core) sendBarrier(now time.Time) {
	c.barrierDone, c.barrierRetryAt = false, time.Time{}
	c.reach.markBarrierSent()
	c.request(Request{Kind: RouterID}, nil, now)
}

// requestBarrier sends the barrier that a deletion waits for, and repeats it if it was dropped.
func (c *Core) requestBarrier(now time.Time) {
	due := c.barrierDone || !c.barrierRetryAt.IsZero() && !now.Before(c.barrierRetryAt)
	if due && c.reach.awaitsBarrier() {
		c.sendBarrier(now)
	}
}

// accept applies the records passed to Set.
func (c *Core) accept(now time.Time) {
	c.outbox.set(c.fresh(), now)
	incarnation := c.outbox.incarnation()
	if incarnation <= c.flooded {
		return
	}
	c.flooded = incarnation
	c.ring.start(incarnation, c.o.Place())
	if c.outbox.shared() {
		return
	}
	for _, k := range c.db.former(c.o.RouterID, incarnation) {
		c.outbox.staleEcho(k, now)
	}
}

// Deadline returns when Step must be called if there is no input.
func (c *Core) Deadline(now time.Time) time.Time {
	var d time.Time
	if len(c.inFlight) > 0 {
		d = c.replyDue()
	}
	switch {
	case !c.up && !c.barrierDone:
		return earlier(earlier(d, c.openBy), c.barrierRetryAt)
	case !c.up:
		return earlier(d, c.openBy)
	case !c.barrierDone && c.reach.awaitsBarrier():
		d = earlier(d, c.barrierRetryAt)
	}
	d = earlier(d, earlier(c.db.deadline(), earlier(c.reach.deadline(), c.links.lost.deadline(now))))
	if len(c.inFlight) >= window {
		return d // the window is full
	}
	d = earlier(d, earlier(c.nextAudit, c.notices.due()))
	if len(c.outbox.todo) > 0 {
		d = earlier(d, c.burst.over()) // which may have passed since the last step
	}
	return earlier(d, c.outbox.deadline())
}
