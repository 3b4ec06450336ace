package mirror

import "fmt"

// A resync covers only the regions in the dirty bitmaps. That is enough as long as no replica goes back
// in time, and generations prove that none did: each header has one, and the voters record the last one
// that it has reached. A header with a lower one is that of a restored snapshot.
//
// The generation rises after the first write of an epoch, every sweepEvery while the disk is written to, during and
// after a resync, and at a clean stop. A replica first flushes, then stores the generation, and only then do the voters
// record it, so a crash never makes a replica look stale. Dirty bits are cleared only after that: a snapshot with the
// recorded generation lacks nothing but dirty regions.

// MaxGeneration is more than a mirror reaches in 5,000 years. A higher one would not fit into the record.
const MaxGeneration = 1 << 33

// StaleError reports a replica whose generation is older than the recorded one.
type StaleError struct {
	Header, Recorded uint64
	External         bool // the mirror has external metadata
}

func (*StaleError) faultCode() FaultCode { return FaultStale }

func (e *StaleError) Error() string {
	if e.External && e.Header == 0 { // see Distrust
		return "the replica was written or restored outside SRR, and needs a full resync"
	}
	has := fmt.Sprintf("generation %d", e.Header)
	if e.Header == 0 {
		has = "a header from before the upgrade of its format"
	}
	return fmt.Sprintf("the replica has %s, but had reached generation %d: its device was restored from a snapshot or backup, and needs a full resync", has, e.Recorded)
}

// checkGeneration returns a StaleError if a replica connects with an older generation than it had reached.
func (h *Primary) checkGeneration(p *peer, generation uint64) error {
	known := Replica{Generation: p.generation}
	if c := h.record.Of(p.node); c != nil {
		known.Generation = max(known.Generation, c.Generation)
	}
	if h.record.Stale(&known, generation) {
		return &StaleError{generation, known.Generation, h.record.External()}
	}
	return nil
}

// advance flushes all required replicas and raises their generation.
func (h *Primary) advance(then func()) {
	h.generation++
	h.changed, h.advanced = false, true
	p := &pending{Op: Op{Kind: Advance, Generation: h.generation, Format: h.record.HeadFormat()}}
	p.onDone = func() {
		for _, c := range h.peers {
			if p.advanced&^p.awaiting&c.bit() != 0 {
				c.generation = max(c.generation, p.Generation)
			}
		}
		then()
	}
	h.enqueue(p)
}

// advanceOf is the form in which a replica is sent an Advance. One whose dirty bitmap may not have its backlog
// keeps its generation: if that is stale, it has to stay so.
func (h *Primary) advanceOf(c *peer, p *pending) Op {
	op := p.Op
	p.advanced |= c.bit()
	switch {
	case c.extended && (c.good || c.resyncDone()):
	case c.checkpoints():
		op.Kind = Checkpoint
	default:
		p.advanced &^= c.bit()
		op.Kind, op.Generation, op.Format = Flush, 0, 0
	}
	return op
}
