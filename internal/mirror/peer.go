package mirror

import (
	"cmp"
	"time"
)

// peer is a replica as the primary sees it.
type peer struct {
	node  string
	index int

	connected     bool
	good          bool // a majority of the voters has written that down
	proposed      bool // they are to
	excluded      bool // nobody may write to it: it is set aside, or no replica of the mirror any more
	evicting      bool // it is to be taken out, and does not count any more
	cause         error
	resyncPending bool    // its resync begins as soon as the voters know that it is mixed
	resync        *resync // nil: none runs
	last          *resync // the same, or the last one

	backlog backlog
	// acked is the highest op that it has acknowledged; 0: none. A replica that does not remember that op has
	// crashed, and may also lack what it had acknowledged in the regions of unsure.
	acked   uint64
	suspect DirtyBitmap
	away    bool // unsure is complete: it has not been written to since

	extended   bool   // as in Welcome
	full       bool   // it has connected with a stale generation
	generation uint64 // that its header has reached under this holder
	lag        lag
}

func (h *Primary) addPeer(node string) *peer {
	p := &peer{node: node, index: len(h.peers), backlog: newBacklog(h.geometry), suspect: NewDirtyBitmap(h.geometry.Regions())}
	h.peers = append(h.peers, p)
	return p
}

func (p *peer) bit() replicaSet { return 1 << p.index }

func (p *peer) resyncDone() bool { return p.resync != nil && p.resync.complete }

// checkpoints reports whether the replica is in a resync in which it takes generations.
func (p *peer) checkpoints() bool {
	return p.resync != nil && p.resync.checkpointed && !p.resync.finishing
}

func (h *Primary) peer(node string) *peer {
	for _, p := range h.peers {
		if p.node == node {
			return p
		}
	}
	return nil
}

// required are the replicas without which nothing is acknowledged: each that a holder may start from
// next, whichever of its records the voters have, and those in a resync.
func (h *Primary) required() (all replicaSet) {
	for _, p := range h.peers {
		if p.good || p.proposed || p.resync != nil {
			all |= p.bit()
		}
	}
	return all
}

// Welcome is what a replica tells a holder that it lets in.
type Welcome struct {
	Bitmap    DirtyBitmap // where it was written to since all replicas were equal
	CacheLost bool        // it has lost power, and with that perhaps what it had acknowledged
	// Extended: its version knows generations, checksums and zeroing, and sets the following.
	Extended   bool
	Generation uint64 // of its header
	Last       uint64 // the highest op of this epoch that its process has completed
	Blank      bool   // it was created as all zeros, and has never been written to
}

// Connected: a replica has let this holder in.
func (h *Primary) Connected(now time.Duration, node string, w Welcome) {
	h.clock(now)
	p := h.peer(node)
	if p == nil || p == h.local || h.ended != nil || p.evicting {
		return
	}
	defer h.step()
	if h.record.Format() > 1 && !w.Extended {
		h.evict(p, errOldVersion)
		return
	}
	counts := p.good || p.proposed
	stale := h.checkGeneration(p, w.Generation)
	if p.full = stale != nil; p.full {
		p.cause = stale
		h.donors.drop(node)
	}
	if counts && (w.CacheLost || stale != nil) {
		p.evicting, p.cause = true, cmp.Or(stale, errCacheLost)
		return
	}
	p.connected, p.extended = true, w.Extended
	h.generation = max(h.generation, w.Generation)
	h.peerDirty.Add(w.Bitmap)
	switch {
	case counts: // what the last connection has lost
		for _, o := range h.inFlight {
			if o.awaiting&p.bit() != 0 && !p.evicting {
				h.send(p, o)
			}
		}
	case !p.excluded && h.phase == serving:
		p.resyncPending = true
		h.assess(p, &w)
	}
}

// assess adds to the backlog of a returning replica what it may lack besides the writes that it has missed.
func (h *Primary) assess(p *peer, w *Welcome) {
	regions, all := p.backlog.regions, All(h.geometry.Regions())
	if c := h.record.Of(p.node); p.full || c != nil && c.Full {
		regions.Add(all)
	}
	if w.CacheLost || p.acked == 0 || w.Last < p.acked {
		regions.Add(p.suspect)
		regions.Add(w.Bitmap)
		regions.Intersect(all)
		p.acked = 0
	}
	clear(p.suspect)
	p.away = false
}

// Disconnected: the connection to a replica has ended. One that is good may come back in time.
func (h *Primary) Disconnected(now time.Duration, node string) {
	h.clock(now)
	if p := h.peer(node); p != nil && p != h.local {
		for _, o := range h.inFlight {
			o.reading &^= p.bit()
		}
		if p.connected = false; !p.good && !p.proposed {
			h.outdate(p)
		}
		h.step()
	}
}

// outdate goes on without a replica that no record has as good. What it has not answered joins its backlog.
func (h *Primary) outdate(c *peer) {
	for _, p := range h.inFlight {
		if p.awaiting&c.bit() == 0 {
			continue
		}
		p.awaiting, p.advanced = p.awaiting&^c.bit(), p.advanced&^c.bit()
		if p.writes() {
			c.backlog.add(p.Off, p.Length)
		}
	}
	c.resyncPending, c.resync = false, nil
	if !c.away {
		c.away = true
		c.suspect.Add(h.dirty)
	}
	h.sweep.flushed &^= c.bit()
}
