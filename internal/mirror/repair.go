package mirror

import (
	"fmt"
	"slices"
	"time"
)

// Errors of the primary's local replica. An unreadable range is rewritten from another replica, which makes a drive
// remap its bad sectors. If the local replica fails a write, and another replica responds, the primary continues
// without it until the service has moved. For a replica that hangs, see timeout.go.

// Repair begins to rewrite a range that an application could not read. It is ordered with overlapping writes.
func (h *Primary) Repair(now time.Duration, request uint64, off, length int64) {
	if h.admit(now, request) {
		h.enqueue(&pending{Op: Op{Kind: Repair, Off: off, Length: length, Request: request}, targets: h.local.bit()})
	}
}

// sources returns the other nodes with up-to-date replicas, limited to among unless that is nil. A replica outdated by
// a failover may differ in writes that were never flushed, so it supplies single blocks only; see salvage.go.
func (h *Primary) sources(among []string) (nodes []string) {
	for _, c := range h.peers {
		if c != h.local && c.connected && !c.evicting && c.good && (among == nil || slices.Contains(among, c.node)) {
			nodes = append(nodes, c.node)
		}
	}
	return nodes
}

// repaired handles the result of a Repair.
func (h *Primary) repaired(p *pending, err error) {
	p.awaiting, p.failed = 0, err
	if err != nil && !p.Mismatch {
		h.unreadable = err
	}
}

// ResyncRead reports that the data of a Resync op were read from the local replica and sent bytes go out, or that the
// read failed. The target's timeout starts now. A read for a closed connection must not be reported. The data must be
// sent only if it returns true: otherwise the op has ended, and they could undo a later write.
func (h *Primary) ResyncRead(now time.Duration, node string, number uint64, sent int64, err error) (send bool) {
	h.clock(now)
	defer h.step()
	c := h.peer(node)
	i := slices.IndexFunc(h.inFlight, func(p *pending) bool { return p.Number == number })
	if i < 0 || h.inFlight[i].reading&c.bit() == 0 {
		return false
	}
	p := h.inFlight[i]
	p.at, p.reading = now, p.reading&^c.bit()
	if err != nil {
		p.awaiting, p.failed = p.awaiting&^c.bit(), err
	}
	h.budget.send(now, sent-p.Length)
	if p.resync != nil {
		p.resync.sent += sent
	}
	return err == nil
}

// repairPiece repairs a piece that a resync could not read. The Repair outlives that resync, since no write may
// overtake it.
func (h *Primary) repairPiece(r *resync, p piece) {
	op := &pending{Op: Op{Kind: Repair, Off: p.Off, Length: p.Length}, targets: h.local.bit()}
	h.enqueuePaced(&r.copying, op, p.Length, func() {
		p.kind, p.repaired = Resync, true
		if op.failed == nil {
			r.queue = slices.Insert(r.queue, 0, p)
		} else if r.peer.resync == r {
			r.postpone(op.failed)
		}
	})
}

// postpone leaves an unreadable piece in the backlog. The target does not become up to date without it: it would
// return old data there, where the primary returns an error.
func (r *resync) postpone(why error) {
	r.peer.cause = fmt.Errorf("the resync cannot complete: %w", why)
}

// retryUnreadable begins another pass over the postponed pieces, which an application may have overwritten.
func (h *Primary) retryUnreadable(r *resync) {
	if !r.finishing && r.passEnded() {
		r.done = max(r.total-r.peer.backlog.bytes(), 0)
		h.beginPass(r)
	}
}

// ReadFailed handles a failed application read from the local replica that could not be repaired. The local replica
// is evicted if another one is up to date. Otherwise the service continues with the readable data.
func (h *Primary) ReadFailed(now time.Duration, err error) {
	h.clock(now)
	if h.ended == nil && h.hasGoodPeer() {
		h.evict(h.local, err)
	}
	h.step()
}

// localFailed evicts the local replica. That is proposed only after the others have completed a flush: a replica that
// is powered off cannot take over, and then the local one has to stay up to date in the record.
func (h *Primary) localFailed(why error) {
	if !h.hasGoodPeer() {
		h.end(deviceFault(why))
		return
	}
	h.local.evicting, h.local.cause = true, why
	probe := &pending{Op: Op{Kind: Flush}, onDone: func() { h.peersAlive = true }}
	h.enqueue(probe)
	probe.awaiting &^= h.local.bit()
}

// dropLocal continues without the local replica, which the voters have recorded as outdated, if another one serves
// reads. Only another primary resyncs it.
// No op may keep waiting for a read of it, which may never return.
func (h *Primary) dropLocal() {
	if !slices.ContainsFunc(h.peers, func(p *peer) bool { return p != h.local && p.good && p.extended }) {
		h.end(deviceFault(h.local.cause))
		return
	}
	h.local.connected, h.local.evicting = false, false
	h.outdate(h.local)
	for _, p := range h.inFlight {
		if p.reading != 0 {
			p.awaiting, p.reading, p.failed = p.awaiting&^p.reading, 0, h.local.cause
		}
	}
}

// LocalFault returns why the local replica must not be read any more, or nil. Applications then read from ReadSources.
func (h *Primary) LocalFault() error {
	if h.local.good && !h.local.evicting {
		return nil
	}
	return deviceFault(h.local.cause)
}

func deviceFault(cause error) error { return FaultDevice.Errorf("the device of this node: %w", cause) }

// ReadSources returns the other nodes that have every acknowledged write, are connected, and serve reads.
func (h *Primary) ReadSources() []string {
	return slices.DeleteFunc(h.sources(nil), func(node string) bool { return !h.peer(node).extended })
}

// expireSources ends a primary that has had neither its own replica nor a source for the local timeout, while a standby
// waits for its lease. Without a standby, requests wait.
func (h *Primary) expireSources() {
	switch {
	case h.local.good || len(h.ReadSources()) > 0 || !h.settings.Standby:
		h.sourcesLost = 0
	case h.sourcesLost == 0:
		h.sourcesLost = h.now
	case h.now >= h.sourcesLost+h.settings.localTimeout():
		h.end(fmt.Errorf("%w; no up-to-date replica can be read instead", h.LocalFault()))
	}
}

// hasGoodPeer reports whether another replica is up to date, so that the service can fail over.
func (h *Primary) hasGoodPeer() bool {
	for _, c := range h.peers {
		if c != h.local && c.good && !c.evicting {
			return true
		}
	}
	return false
}
