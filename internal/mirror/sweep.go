package mirror

import "time"

// sweepEvery is how long a region must not have been written to before its mark can go. A mark costs
// the next write there a second one, and without it less is compared after a crash.
const sweepEvery = 20 * time.Second

// sweep removes the marks of regions that no replica lacks. That also makes the progress of a resync durable:
// a new primary continues with the marks that are left.
type sweep struct {
	due      time.Duration
	running  bool        // it waits for the replicas or the voters
	flushed  replicaSet  // that flush for it, and have stayed since
	clearing DirtyBitmap // what it clears when the voters have the new generation; nil: it is not that far
}

// beginSweep finds the marks that can go once the replicas have flushed.
func (h *Primary) beginSweep() {
	if h.sweep.running || h.phase != serving {
		return
	}
	old := h.dirty.Clone()
	old.Add(h.peerDirty)
	old.Remove(h.written)
	clear(h.written)
	for _, p := range h.inFlight {
		if p.Length > 0 && p.resync == nil && p.Kind != Compare {
			h.mark(h.written, p)
		}
	}
	h.sweep.flushed = 0
	for _, p := range h.peers {
		if p.good || p.resyncDone() {
			h.sweep.flushed |= p.bit()
		} else if p.checkpoints() {
			h.sweep.flushed |= p.bit()
			old.Remove(p.backlog.bitmap())
		}
	}
	switch h.keepForAbsent(old); {
	case old.Count() > 0:
		h.sweep.running = true
		h.advance(func() { h.sweep.clearing = old })
	case h.changed:
		h.advance(func() {})
	}
}

// keepForAbsent takes the primary's marks out of a set if a replica has no part in the sweep. Whatever else that
// replica lacks is in its own dirty bitmap, which is all set while it is new.
func (h *Primary) keepForAbsent(old DirtyBitmap) {
	for _, p := range h.peers {
		if c := h.record.Of(p.node); c != nil && !c.New && (h.sweep.flushed&p.bit() == 0 || p.evicting) {
			old.Remove(h.dirty)
		}
	}
}

// endSweep clears the marks, as soon as the voters have the generation that the sweep has raised.
func (h *Primary) endSweep() {
	old := h.sweep.clearing
	if old == nil || h.proposed != nil || h.ended != nil {
		return
	}
	h.sweep.running, h.sweep.clearing = false, nil
	old.Remove(h.written)
	if h.keepForAbsent(old); old.Count() == 0 {
		return
	}
	h.dirty.Remove(old)
	everywhere := true
	for _, p := range h.peers {
		switch {
		case !p.connected || p.excluded:
		case h.sweep.flushed&p.bit() != 0 && !p.evicting: // It is never sent again: by then the region may be marked anew.
			h.out.Sends = append(h.out.Sends, Send{p.node, Op{Kind: Clear, Bitmap: old}})
		default:
			everywhere = false
		}
	}
	if everywhere {
		h.peerDirty.Remove(old)
	}
}

func (h *Primary) mark(m DirtyBitmap, p *pending) { m.SetRange(h.geometry.Touched(p.Off, p.Length)) }
