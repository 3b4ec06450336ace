package mirror

import (
	"cmp"
	"time"
)

// peer is a replica as the primary sees it.
type peer struct {
	node  string
	place int

	connected bool
	good      bool // a majority of the voters has written that down
	asked     bool // they are to
	shut      bool // nobody may write to it: it is set aside, or no replica of the mirror any more
	gone      bool // it is to be taken out, and does not count any more
	why       error
	waits     bool    // its resync begins as soon as the voters know that it is mixed
	resync    *resync // nil: none runs
	last      *resync // the same, or the last one

	backlog backlog
	// acked is the highest op that it has acknowledged; 0: none. A replica that does not remember that op has
	// crashed, and may also lack what it had acknowledged in the regions of unsure.
	acked  uint64
	unsure DirtyBitmap
	away   bool // unsure is complete: it has not been written to since

	extended   bool   // as in Welcome
	full       bool   // it has connected with a stale generation
	generation uint64 // that its header has reached under this holder
	lag        lag
}

func (h *Primary) addPeer(node string) *peer {
	p := &peer{node: node, place: len(h.peers), backlog: newBacklog(h.geometry), unsure: NewDirtyBitmap(h.geometry.Regions())}
	h.peers = append(h.peers, p)
	return p
}

func (p *peer) bit() copies { return 1 << p.place }

func (p *peer) equal() bool { return p.resync != nil && p.resync.equal }

// checkpoints reports whether the replica is in a resync in which it takes generations.
func (p *peer) checkpoints() bool { return p.resync != nil && p.resync.checkpointed && !p.resync.last }

func (h *Primary) peer(node string) *peer {
	for _, p := range h.peers {
		if p.node == node {
			return p
		}
	}
	return nil
}

// needed are the replicas without which nothing is acknowledged: each that a holder may start from
// next, whichever of its records the voters have, and those in a resync.
func (h *Primary) needed() (all copies) {
	for _, p := range h.peers {
		if p.good || p.asked || p.resync != nil {
			all |= p.bit()
		}
	}
	return all
}

// Welcome is what a replica tells a holder that it lets in.
type Welcome struct {
	Marks  DirtyBitmap // where it was written to since all replicas were equal
	Forgot bool        // it has lost power, and with that perhaps what it had acknowledged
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
	if p == nil || p == h.own || h.ended != nil || p.gone {
		return
	}
	defer h.step()
	if h.record.Format() > 1 && !w.Extended {
		h.giveUp(p, errOldVersion)
		return
	}
	counts := p.good || p.asked
	stale := h.stale(p, w.Generation)
	if p.full = stale != nil; p.full {
		p.why = stale
		h.donors.drop(node)
	}
	if counts && (w.Forgot || stale != nil) {
		p.gone, p.why = true, cmp.Or(stale, errForgot)
		return
	}
	p.connected, p.extended = true, w.Extended
	h.generation = max(h.generation, w.Generation)
	h.brought.Add(w.Marks)
	switch {
	case counts: // what the last connection has lost
		for _, o := range h.open {
			if o.left&p.bit() != 0 && !p.gone {
				h.send(p, o)
			}
		}
	case !p.shut && h.leaving == staying:
		p.waits = true
		h.assess(p, &w)
	}
}

// assess adds to the backlog of a returning replica what it may lack besides the writes that it has missed.
func (h *Primary) assess(p *peer, w *Welcome) {
	regions, all := p.backlog.regions, All(h.geometry.Regions())
	if c := h.record.Of(p.node); p.full || c != nil && c.Full {
		regions.Add(all)
	}
	if w.Forgot || p.acked == 0 || w.Last < p.acked {
		regions.Add(p.unsure)
		regions.Add(w.Marks)
		regions.Intersect(all)
		p.acked = 0
	}
	clear(p.unsure)
	p.away = false
}

// Disconnected: the connection to a replica has ended. One that is good may come back in time.
func (h *Primary) Disconnected(now time.Duration, node string) {
	h.clock(now)
	if p := h.peer(node); p != nil && p != h.own {
		for _, o := range h.open {
			o.reading &^= p.bit()
		}
		if p.connected = false; !p.good && !p.asked {
			h.outdate(p)
		}
		h.step()
	}
}

// outdate goes on without a replica that no record has as good. What it has not answered joins its backlog.
func (h *Primary) outdate(c *peer) {
	for _, p := range h.open {
		if p.left&c.bit() == 0 {
			continue
		}
		p.left, p.advanced = p.left&^c.bit(), p.advanced&^c.bit()
		if p.writes() {
			c.backlog.add(p.Off, p.Length)
		}
	}
	c.waits, c.resync = false, nil
	if !c.away {
		c.away = true
		c.unsure.Add(h.marks)
	}
	h.sweep.flushed &^= c.bit()
}
