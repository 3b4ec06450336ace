package mirror

import (
	"math"
	"slices"
	"time"
)

// After minStreak bytes that have all differed, as on a new replica, only samples are compared, with up to
// maxBlind bytes between them.
const (
	minStreak = 8 << 20
	maxBlind  = 16 << 20
)

// A resync becomes synchronous when a pass has left at most nearEnd behind. It also does when the applications write
// more than half as fast as it proceeds, since it would never finish otherwise: at the end of a pass, or beyond farBehind.
const (
	nearEnd   = 1 << 20
	farBehind = 256 << 20
)

// resync works off the backlog of a replica in passes, while application I/O continues. At first it is asynchronous:
// writes wait neither for the replica nor for the pieces in flight, and are left to the next pass. Once it is
// synchronous, each new write also goes to the replica. It ends with the connection, and the next resync continues with
// the remaining backlog.
type resync struct {
	streams
	peer *peer

	synchronous  bool // the replica is required
	checkpointed bool // the replica's dirty bitmap has its backlog, so that a new primary can continue
	finishing    bool // only the final flush is left
	complete     bool // the replica is in sync, which the voters have yet to record

	pass
	behind backlog // the writes that this pass may have missed

	zeroStep      zeroStep
	streak, blind int64 // bytes that have differed in a row, and that are copied before the next sample

	done, total int64 // bytes of the backlog
	sent        int64
	missed      int64
	speed       speed
}

// pass goes over the backlog once: first its blocks, then its regions.
type pass struct {
	chunk    int64
	region   int
	queue    []piece
	left     map[int]int64 // of each region that has begun, the bytes that may still differ
	resolved int64         // bytes
}

// piece is a range to be brought in sync.
type piece struct {
	Range
	kind     Kind // Resync or Compare
	blocks   bool // it is one of backlog.blocks
	repaired bool // the primary could not read it, and has repaired it
}

// beginResync starts a resync, once the voters have recorded the replica as Mixed.
func (h *Primary) beginResync(p *peer) {
	r := &resync{streams: *newStreams(p.node), peer: p, behind: newBacklog(h.geometry), total: p.backlog.bytes(), missed: p.backlog.missed}
	if was := p.last; was != nil && !was.complete {
		r.done, r.total, r.sent = was.done, was.done+r.total, was.sent
	}
	r.speed.begin(h.now, r.done)
	p.resyncPending, p.resync, p.last = false, r, r
	h.beginPass(r)
	dirty := p.backlog.bitmap()
	h.peerDirty.Add(dirty)
	if !p.extended {
		return
	}
	h.generation++
	op := Op{Kind: Checkpoint, Bitmap: dirty, Generation: h.generation, Format: h.record.HeadFormat()}
	h.enqueue(&pending{Op: op, targets: p.bit(), resync: r, onDone: func() { r.checkpointed, p.generation = true, op.Generation }})
}

func (h *Primary) beginPass(r *resync) {
	b := &r.peer.backlog
	before := b.bytes()
	b.take(&r.behind)
	r.total += b.bytes() - before
	r.pass = pass{left: map[int]int64{}}
	for _, p := range h.inFlight {
		if p.writes() && !r.synchronous { // A piece may be read before this write has completed.
			r.behind.add(p.Off, p.Length)
		}
	}
}

func (r *resync) passEnded() bool { return r.idle() && !r.more() }

// needsWrites reports whether the resync has to become synchronous.
func (r *resync) needsWrites() bool {
	outrun := r.behind.missed > r.resolved/2
	if r.passEnded() {
		return outrun || r.behind.missed <= nearEnd
	}
	return outrun && r.behind.missed > farBehind
}

// more reports whether the pass has a further piece, which is then the first of the queue.
func (r *resync) more() bool {
	b := &r.peer.backlog
	if len(r.queue) == 0 {
		r.queueChunk()
	}
	if g := b.geometry; len(r.queue) == 0 && r.region < g.Regions() {
		first := b.regions.Next(r.region)
		if first < 0 {
			r.region = g.Regions()
			return false
		}
		off := int64(first) * g.Region
		run := Range{off, g.run(off, g.Size, b.regions.Has) - off}
		_, r.region = g.Touched(run.Off, run.Length)
		r.queue = append(r.queue, piece{Range: run, kind: Compare})
	}
	return len(r.queue) > 0
}

// queueChunk queues the missed blocks of the pass's next chunk, if there is one.
func (r *resync) queueChunk() {
	for chunk, mask := range r.peer.backlog.blocks.Chunks(r.chunk) {
		for _, run := range runsIn(chunk, mask) {
			r.queue = append(r.queue, piece{Range: run, kind: Resync, blocks: true})
		}
		r.chunk = chunk + 1
		return
	}
	r.chunk = math.MaxInt64
}

// take cuts a piece of at most that length from the first of the queue.
func (r *resync) take(length int64) piece {
	head := &r.queue[0]
	p := *head
	p.Length = min(p.Length, length)
	head.Off, head.Length = head.Off+p.Length, head.Length-p.Length
	if head.Length == 0 {
		r.queue = r.queue[1:]
	}
	return p
}

// resolve removes a piece that is now in sync from the backlog.
func (r *resync) resolve(p piece) {
	b := &r.peer.backlog
	r.resolved += p.Length
	r.done = min(r.done+p.Length, r.total)
	if p.blocks {
		b.blocks.remove(p.Off, p.Length)
		return
	}
	g := b.geometry
	for i, after := g.Touched(p.Off, p.Length); i < after; i++ {
		region := g.Range(i)
		left, begun := r.left[i]
		if !begun {
			left = region.Length
		}
		left -= min(p.End(), region.End()) - max(p.Off, region.Off)
		if left > 0 {
			r.left[i] = left
			continue
		}
		delete(r.left, i)
		b.regions.Unset(i)
	}
}

// announced reports whether a record allows the resync to begin. An operator, who may have no other replica left, must
// be able to see that this one is inconsistent. And once its dirty bits can be cleared, a sweep must not treat it as
// new, with all bits set.
func (p *peer) announced(c *Replica) bool { return c.Mixed && !c.New && (c.Full || !p.full) }

// resyncDue reports whether a replica is connected for a resync, and nothing but the voters' record delays that.
func (h *Primary) resyncDue(p *peer) bool {
	return p.resyncPending && h.now >= p.backoff.until && h.LocalFault() == nil
}

// resync begins and continues the resyncs.
func (h *Primary) resync() {
	for _, p := range h.peers {
		if h.resyncDue(p) && p.announced(h.record.Of(p.node)) {
			h.beginResync(p)
		}
		switch r := p.resync; {
		case r == nil || p.counts():
		case h.LocalFault() != nil: // it has no source
			h.hangUp(p)
		case !r.finishing && (r.checkpointed || !p.extended):
			h.continueResync(r)
		}
	}
}

// continueResync keeps the window of a resync full.
func (h *Primary) continueResync(r *resync) {
	r.synchronous = r.synchronous || r.needsWrites()
	if r.passEnded() && !r.behind.empty() {
		h.beginPass(r)
	}
	for r.more() && h.nextPiece(r) {
	}
	if r.synchronous && r.passEnded() && r.peer.backlog.empty() {
		r.finishing = true
		h.finish(r)
	}
}

// nextPiece zeroes, compares or copies the beginning of the queue, unless it has to wait for its window.
func (h *Primary) nextPiece(r *resync) bool {
	head, s := r.queue[0], &r.copying
	unknown := head.kind == Compare && r.peer.extended
	zeros := unknown && h.zeros.has(int(head.Off/h.geometry.Region))
	if unknown && !zeros && r.blind <= 0 {
		s = &r.comparing
	}
	switch cost := h.grant(s); {
	case cost == 0:
		return false
	case zeros:
		end := h.geometry.run(head.Off, min(head.End(), r.zeroStep.end(head.Off)), h.zeros.has)
		h.zeroTarget(r, r.take(end-head.Off), cost)
	case s == &r.comparing:
		if r.streak >= minStreak {
			r.blind = min(r.streak/4, maxBlind)
		}
		h.compare(r, r.take(min(cost*compareDiscount, MaxPiece)))
	default:
		if unknown {
			r.blind -= cost
		}
		h.copyPiece(r, r.take(cost))
	}
	return true
}

func (h *Primary) zeroTarget(r *resync, p piece, cost int64) {
	op := &pending{Op: Op{Kind: Zero, Off: p.Off, Length: p.Length}, targets: r.peer.bit(), resync: r}
	h.enqueuePaced(&r.copying, op, max(cost, r.copying.cost), func() {
		if op.failed != nil {
			r.queue = slices.Insert(r.queue, 0, p)
			return
		}
		r.zeroStep.took(p.Length, h.now-op.at)
		r.resolve(p)
	})
}

// compare queues the blocks of a piece that differ, or that either replica cannot read.
func (h *Primary) compare(r *resync, p piece) {
	op := &pending{Op: Op{Kind: Compare, Off: p.Off, Length: p.Length}, targets: h.local.bit() | r.peer.bit(), resync: r}
	h.enqueuePaced(&r.comparing, op, p.Length/compareDiscount, func() {
		own, other := op.sums[h.local], op.sums[r.peer]
		differs := func(i int) bool { return own == nil || other == nil || own[i] != other[i] }
		var copies []piece
		for run, i := range RunsOf(p.Range, differs) {
			if differs(i) {
				copies, r.streak = append(copies, piece{Range: run, kind: Resync}), r.streak+run.Length
				continue
			}
			r.resolve(piece{Range: run})
			if run == p.Range || slices.ContainsFunc(own[i:][:run.Length/BlockSize], func(s Sum) bool { return s != Sum{} }) {
				r.streak, r.blind = 0, 0
			}
		}
		r.queue = slices.Insert(r.queue, 0, copies...)
	})
}

// copyPiece copies a piece. If the primary cannot read it, it is repaired and copied again, or else left for the next
// pass: the resync continues with the next piece, and the service keeps running.
func (h *Primary) copyPiece(r *resync, p piece) {
	op := &pending{Op: Op{Kind: Resync, Off: p.Off, Length: p.Length}, targets: r.peer.bit(), resync: r}
	h.enqueuePaced(&r.copying, op, p.Length, func() {
		switch {
		case op.failed == nil:
			r.resolve(p)
		case p.repaired:
			r.postpone(op.failed)
		default:
			h.repairPiece(r, p)
		}
	})
}

// finish makes a replica flush the resynced data and take a generation that no earlier state of it had.
func (h *Primary) finish(r *resync) {
	op := Op{Kind: ResyncDone}
	if r.peer.extended {
		h.generation++
		op.Generation, op.Format = h.generation, h.record.HeadFormat()
	}
	h.enqueue(&pending{Op: op, targets: r.peer.bit(), resync: r, onDone: func() { r.complete, r.peer.generation = true, op.Generation }})
}

// speed measures progress over the last one or two sweeps.
type speed struct {
	at   [2]time.Duration
	done [2]int64
}

func (s *speed) begin(now time.Duration, done int64) {
	*s = speed{[2]time.Duration{now, now}, [2]int64{done, done}}
}

func (s *speed) sample(now time.Duration, done int64) {
	*s = speed{[2]time.Duration{s.at[1], now}, [2]int64{s.done[1], done}}
}

// left estimates the time until total is reached; 0: it is unknown.
func (s *speed) left(now time.Duration, done, total int64) time.Duration {
	took := now - s.at[0]
	if done <= s.done[0] || took <= time.Second {
		return 0
	}
	const century = 100 * 365 * 24 * time.Hour
	return time.Duration(min(float64(took)/float64(done-s.done[0])*float64(total-done), float64(century)))
}
