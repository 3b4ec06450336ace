package mirror

import (
	"slices"
	"time"
)

// Kind is the type of an Op. The numbers are a wire format.
type Kind uint8

// The kinds. Those from Advance on are sent only to replicas of an Extended version.
const (
	Write      Kind = iota // a range that an application has written
	Flush                  // makes all writes that the replica has acknowledged durable
	Resync                 // a range of the primary's replica, for a resync or a repair
	ResyncDone             // a Flush that ends a resync
	Clear                  // clears regions in the dirty bitmap. It has no response
	// Advance is a Flush after which the header gets the op's Generation.
	Advance
	// Repair rewrites a range of the primary's local replica with the data of one of Sources.
	Repair
	// Zero makes a range read as zeros.
	Zero
	// Compare is answered with a checksum for each block of a range.
	Compare
	// Checkpoint is the Advance of a replica in a resync. It first adds the op's regions to the dirty bitmap, and marks
	// the header as inconsistent.
	Checkpoint
	// Read reads a range of the primary's local replica for the follower.
	Read
	// Commit makes the follower keep what it has as a point.
	Commit
)

// Op is an operation on replicas. It may reach a replica twice, over different connections.
type Op struct {
	Number      uint64
	Kind        Kind
	Off, Length int64
	Request     uint64      // of Write: the request that supplies the data; 0: zeros
	Durable     bool        // of Write and Resync: the data must be durable before the response (FUA)
	Allocate    bool        // of Zero: the range keeps its space on a thin device
	Bitmap      DirtyBitmap // of Clear and Checkpoint
	Generation  uint64      // of Advance, Checkpoint and ResyncDone
	Format      int         // of the same kinds; as in Head
	Restores    bool        // of Checkpoint: as Head.Restoring. It is never sent
	Sources     []string    // of Repair: nodes whose replicas have the current data of the range
	Mismatch    bool        // of Repair, and of a Resync to the follower: the range has corrupt data
	Summed      bool        // of Read: it is answered with checksums, and its data are not needed
}

// Sum is the checksum of a block. A block of zeros has the zero value.
type Sum [16]byte

// pending is an op that not all replicas have completed.
type pending struct {
	Op
	targets  replicaSet      // 0: all that begin selects
	resync   *resync         // the resync that it belongs to; it is obsolete when that ends
	onDone   func()          // completion callback; nil for an application request
	at       time.Duration   // when it was sent
	first    time.Duration   // when the first replica responded; 0: none has
	awaiting replicaSet      // replicas that have not responded
	advanced replicaSet      // of Advance: replicas that were sent the generation
	covers   uint64          // of Flush: as in commits.written
	reading  replicaSet      // of Resync: replicas for which it waits for a read of the local replica
	failed   error           // of Resync and Repair: the local replica could not be read
	sums     map[*peer][]Sum // of Compare; a replica that cannot read the range has none
}

// replicaSet is a set of replicas, by peer index. The index of a removed replica is not reused: there are enough for
// every node of a cluster.
type replicaSet uint64

func (p *pending) fromApplication() bool { return p.onDone == nil }

// writes reports whether the op changes the data that applications see.
func (p *pending) writes() bool { return p.Kind == Write || p.Kind == Zero && p.resync == nil }

// changesLocal reports whether the op may change the data of the primary's local replica.
func (p *pending) changesLocal() bool { return p.writes() || p.Kind == Repair }

// obsolete reports whether the op belongs to a resync that has ended.
func (p *pending) obsolete() bool { return p.resync != nil && p.resync.peer.resync != p.resync }

// overlaps reports whether two ops conflict. Such ops must not be in flight together, since replicas could apply them
// in different orders.
func (p *pending) overlaps(o *pending) bool {
	return p.Off < o.Off+o.Length && o.Off < p.Off+p.Length && !p.bypasses(o) && !o.bypasses(p)
}

// bypasses reports whether a write need not wait for the piece of a resync, whose next pass repeats its range. A Read
// waits only for what changes its data, since writes may wait for it.
func (p *pending) bypasses(o *pending) bool {
	if p.Kind == Read {
		return !o.changesLocal()
	}
	return p.writes() && o.resync != nil && !o.resync.synchronous
}

func overlapsAny(p *pending, others []*pending) bool {
	return p.Length > 0 && slices.ContainsFunc(others, p.overlaps)
}

// enqueue begins an op, or queues it until no earlier op overlaps it.
func (h *Primary) enqueue(p *pending) {
	if p.changesLocal() {
		h.noteChange(p)
	}
	h.last++
	p.Number = h.last
	if overlapsAny(p, h.inFlight) || overlapsAny(p, h.queue) {
		h.queue = append(h.queue, p)
		return
	}
	h.begin(p)
}

// begin sends an op to its targets.
func (h *Primary) begin(p *pending) {
	p.at = h.now
	switch {
	case p.targets != 0:
		p.awaiting = h.active() & p.targets
	case p.Kind == Advance: // the checkpoint of every resync
		p.awaiting = h.active()
	default:
		p.awaiting = h.required()
	}
	switch {
	case p.writes():
		h.recordWrite(p)
	case p.Kind == Compare:
		p.sums = map[*peer][]Sum{}
	case p.Kind == Zero && !h.zeros.cover(h.geometry, p.Off, p.Length): // a write was queued before it
		p.awaiting, p.failed = 0, errWritten
	case p.Kind == Repair:
		p.Sources = h.sources(p.Sources)
		h.zeros.remove(h.geometry, p.Off, p.Length)
		fallthrough
	case p.Kind == Resync && p.resync == nil:
		h.mark(h.peerDirty, p)
		h.mark(h.written, p)
	}
	h.inFlight = append(h.inFlight, p)
	for _, c := range h.peers {
		if p.awaiting&c.bit() != 0 && c.connected && !c.evicting {
			h.send(c, p)
		}
	}
}

// recordWrite updates the dirty bitmap, the backlogs and the other bookkeeping for a write that begins.
func (h *Primary) recordWrite(p *pending) {
	h.changed = true
	h.donors.use(p.Off, p.Length)
	h.zeros.remove(h.geometry, p.Off, p.Length)
	h.mark(h.dirty, p)
	h.mark(h.written, p)
	for _, c := range h.peers {
		if p.awaiting&c.bit() == 0 {
			c.miss(p.Off, p.Length)
		}
	}
}

// send emits an op for one replica, in a form that its version and its state allow.
func (h *Primary) send(c *peer, p *pending) {
	op := p.Op
	switch {
	case op.Kind == Resync && h.LocalFault() != nil:
		p.awaiting, p.failed = p.awaiting&^c.bit(), h.LocalFault()
		return
	case op.Kind == Resync:
		p.reading |= c.bit()
	case op.Kind == Advance:
		op = h.advanceOf(c, p)
	case c.extended || op.Kind < Advance:
	case p.writes() && op.Length <= MaxPiece:
		op.Kind = Write
	default: // The replica has reconnected with an older version.
		h.evict(c, errOldVersion)
		return
	}
	if op.Kind == Advance || op.Kind == ResyncDone {
		c.rank.sent = max(c.rank.sent, op.Number)
	}
	h.out.Sends = append(h.out.Sends, Send{c.node, op})
}

// settle completes the ops that every required replica has acknowledged, and begins the ops that waited for them.
func (h *Primary) settle() {
	for {
		needed, ranked, ended := h.active(), h.outranked() == 0, h.ending[:0]
		h.inFlight = slices.DeleteFunc(h.inFlight, func(p *pending) bool {
			over := p.obsolete() || p.awaiting&needed == 0 && (ranked || !p.writes())
			if over {
				ended = append(ended, p)
			}
			return over
		})
		h.ending = ended
		if len(ended) == 0 {
			return
		}
		for _, p := range ended {
			h.commits.ended(p)
			switch {
			case p.fromApplication():
				h.respond(p.Request, p.failed == nil)
			case !p.obsolete():
				p.onDone()
			}
		}
		clear(ended)
		h.unqueue()
	}
}

// unqueue begins the queued ops that no longer conflict with another one, in the order of their arrival.
func (h *Primary) unqueue() {
	waiting := h.queue
	h.queue = nil
	for _, p := range waiting {
		switch {
		case p.obsolete():
		case overlapsAny(p, h.inFlight) || overlapsAny(p, h.queue):
			h.queue = append(h.queue, p)
		default:
			h.begin(p)
		}
	}
}

func (h *Primary) respond(request uint64, ok bool) {
	h.out.Responses = append(h.out.Responses, Response{request, ok})
}
