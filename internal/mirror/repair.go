package mirror

import (
	"fmt"
	"slices"
	"time"
)

// What the primary does about errors of its own replica. An unreadable range is rewritten from another
// replica, which makes a disk remap its bad sectors. A replica that cannot be written to, or hangs, has
// the service fail over, if another replica answers.

// Repair begins to rewrite a range that a program could not read. It is ordered with the writes there.
func (h *Primary) Repair(now time.Duration, request uint64, off, length int64) {
	if h.admit(now, request) {
		h.enqueue(&pending{Op: Op{Kind: Repair, Off: off, Length: length, Request: request}, targets: h.local.bit()})
	}
}

// sources are the other nodes whose replicas are good, among some or else all. One that a failover has outdated
// may differ in writes that were never flushed, so it gives single blocks only; see salvage.go.
func (h *Primary) sources(among []string) (nodes []string) {
	for _, c := range h.peers {
		if c != h.local && c.connected && !c.evicting && c.good && (among == nil || slices.Contains(among, c.node)) {
			nodes = append(nodes, c.node)
		}
	}
	return nodes
}

// repaired takes the result of a Repair.
func (h *Primary) repaired(p *pending, err error) {
	if p.awaiting, p.failed = 0, err; err != nil && !p.Mismatch {
		h.unreadable = err
	}
}

// ResyncRead: the primary has read the data of a Fill from its own replica and sends so many bytes, or has failed
// to read. The target's time for its answer begins now. A read for a connection that has ended is not reported.
func (h *Primary) ResyncRead(now time.Duration, node string, number uint64, sent int64, err error) {
	h.clock(now)
	c := h.peer(node)
	for _, p := range h.inFlight {
		if p.Number != number || p.reading&c.bit() == 0 {
			continue
		}
		if p.at, p.reading = now, p.reading&^c.bit(); err != nil {
			p.awaiting, p.failed = p.awaiting&^c.bit(), err
		}
		if h.budget.send(now, sent-p.Length); p.resync != nil {
			p.resync.sent += sent
		}
	}
	h.step()
}

// repairPiece repairs what a resync could not read. The Repair does not end with that resync: no write
// may pass it.
func (h *Primary) repairPiece(r *resync, p piece) {
	op := &pending{Op: Op{Kind: Repair, Off: p.Off, Length: p.Length}, targets: h.local.bit()}
	h.enqueuePaced(&r.copying, op, p.Length, func() {
		if p.kind, p.repaired = Resync, true; op.failed == nil {
			r.queue = slices.Insert(r.queue, 0, p)
		} else if r.peer.resync == r {
			r.postpone(op.failed)
		}
	})
}

// postpone leaves an unreadable piece in the backlog. The target does not become good without it: it would
// return old data there, where the primary returns an error.
func (r *resync) postpone(why error) {
	r.peer.cause = fmt.Errorf("the resync cannot complete: %w", why)
}

// retryUnreadable begins another pass over the postponed pieces. A program may have overwritten them meanwhile.
func (r *resync) retryUnreadable() {
	if !r.finishing && r.idle() && !r.more() {
		r.done = max(r.total-r.peer.backlog.bytes(), 0)
		r.beginPass()
	}
}

// ReadFailed: a program cannot read from this node's replica, and that could not be repaired. The service
// fails over if another replica can take it. Otherwise it goes on with what is readable.
func (h *Primary) ReadFailed(now time.Duration, err error) {
	h.clock(now)
	if h.ended == nil && h.hasGoodPeer() {
		h.evict(h.local, err)
	}
	h.step()
}

// localFailed takes this node's replica out. The voters hear of that only when the others have answered
// a flush: a replica that is switched off cannot take over, and then this one has to stay good.
func (h *Primary) localFailed(why error) {
	if !h.hasGoodPeer() {
		h.end(fmt.Errorf("the device of this node: %w", why))
		return
	}
	h.local.evicting, h.local.cause = true, why
	probe := &pending{Op: Op{Kind: Flush}, onDone: func() { h.peersAlive = true }}
	h.enqueue(probe)
	probe.awaiting &^= h.local.bit()
}

// hasGoodPeer reports whether another copy is good, so that the service can go on elsewhere.
func (h *Primary) hasGoodPeer() bool {
	for _, c := range h.peers {
		if c != h.local && c.good && !c.evicting {
			return true
		}
	}
	return false
}
