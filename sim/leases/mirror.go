package leases

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/mirror"
)

// planMirror draws the faults of a disk with two or three replicas.
func (w *world) planMirror() {
	w.fast, w.seldom = w.random.IntN(3) == 0, w.random.IntN(3) == 0
	if w.follower != nil && w.random.IntN(2) == 0 {
		w.seldom = true
	}
	if w.seldom { // dirty bits are cleared only after a while
		w.mended = 100 * time.Second
	}
	w.ends = w.mended + 18*length
	if w.random.IntN(2) == 0 { // it will grow
		w.size = blocks/2 + w.random.IntN(2)
		w.contents = newContents(w.size)
	}
	for i := range 2 + w.random.IntN(2) {
		w.hosts[i].replica = newStorage(w.hosts[i], fmt.Sprintf("c%d", i))
	}
	for _, h := range w.hosts {
		w.at(w.between(0, time.Second), func() { w.operate(h) })
	}
	for range 5 + w.random.IntN(25) {
		w.at(w.between(length, w.mended), w.breakDisk)
	}
	if w.random.IntN(3) == 0 {
		w.at(w.between(length, w.mended-2*length), func() { // all hosts lose power, and return in any order
			for _, h := range w.hosts {
				h.powerOff()
				w.at(w.now()+w.between(0, 3*length), h.powerOn)
			}
		})
	}
	if w.seldom && w.random.IntN(2) == 0 { // one replica is down for long
		h := w.hosts[w.random.IntN(2)]
		off := w.between(0, 50*time.Second)
		w.at(off, h.powerOff)
		w.at(off+45*time.Second, h.powerOn)
	}
	w.planDeviceFaults()
	w.planLongStalls()
	w.planUpkeep()
	w.at(w.mended, w.heal)
	if w.random.IntN(4) == 0 {
		w.at(w.between(length, w.mended), w.removeReplica)
	}
	w.first = w.random.IntN(2) == 0
	if w.first { // a version without generations has made the mirror
		for _, h := range w.hosts {
			if h.replica != nil {
				h.replica.head.Generation, h.replica.old = 0, w.random.IntN(3) == 0
			}
		}
		w.at(w.between(0, w.mended/2), w.upgradeFormat)
	}
}

// removeReplica models an operator who removes another replica on the primary.
func (w *world) removeReplica() {
	for _, h := range w.hosts {
		if h.replica == nil || h.replica.user.primary == nil {
			continue
		}
		o := w.hosts[(h.index+1)%2]
		w.logf("%s is to end the copy of %s", h.name, o.name)
		h.replica.user.step(h.replica.user.primary, func(now time.Duration) {
			h.replica.user.primary.Edit(now, func(r *mirror.Record) { _ = r.Remove(o.name) }) // fails if it is the only good replica
		})
		return
	}
}

// upgradeFormat models an operator who retries the upgrade until there is a primary.
func (w *world) upgradeFormat() {
	for _, h := range w.hosts {
		if h.replica != nil {
			h.replica.old = false
		}
	}
	for _, h := range w.hosts {
		if h.replica != nil && h.replica.user.primary != nil {
			w.logf("%s is to upgrade the format", h.name)
			u := h.replica.user
			u.edit((*mirror.Record).Upgrade)
			return
		}
	}
	if !w.calm {
		w.at(w.now()+length/4, w.upgradeFormat)
	}
}

// breakDisk injects a fault of the mirror, or a general one.
func (w *world) breakDisk() {
	h := w.any()
	s := h.replica
	switch {
	case s == nil || !h.on || w.random.IntN(3) > 0:
		w.fault()
	case w.random.IntN(2) == 0:
		w.logf("%s: the mirror's process is killed", h.name)
		s.kill()
		var back func()
		back = func() {
			if h.on && s.gate == nil && s.flights == 0 { // the old process exits when its I/O has completed
				s.begin()
			} else if h.on && s.gate == nil {
				w.at(w.now()+10*time.Millisecond, back)
			}
		}
		w.at(w.now()+w.between(0, time.Second), back)
	default:
		h.pause(w.between(0, 3*length))
	}
}

// checkReplicas checks that in the end there is a primary, and all replicas are good and equal.
func (w *world) checkReplicas() {
	for _, h := range w.hosts {
		if h.replica == nil || h.replica.user.primary == nil || h.replica.user.hello.Epoch != w.contents.epoch {
			continue
		}
		r := h.replica.user.primary.Record()
		for _, c := range r.Copies {
			if !c.Good {
				w.fail("not-equal", "%s has the disk, and the copy of %s is not good", h.name, c.Node)
			}
		}
		if r.Fresh != 0 || r.Verify.Running() || r.Size != h.replica.head.Size {
			w.fail("unfinished", "%s has the disk with %d bytes, and the record %s", h.name, h.replica.head.Size, r.String())
		}
		for _, o := range w.hosts {
			if o.replica != nil && r.Of(o.name) != nil && o.replica.head.Resyncing {
				w.fail("not-equal", "the header of %s says that its resync is not complete", o.name)
			}
			if o.replica != nil && r.Of(o.name) != nil && !o.replica.same(h.replica) {
				w.fail("not-equal", "%s has %v, %s has %v", h.name, h.replica.has(0, blocks), o.name, o.replica.has(0, blocks))
			}
			if o.replica != nil && r.Of(o.name) != nil && max(o.replica.head.Format, 1) != r.Format() {
				w.fail("format", "the mirror has format %d, and %s has the header %+v", r.Format(), o.name, o.replica.head)
			}
		}
		return
	}
	w.fail("nobody", "nobody has the disk, and nothing has failed for a while")
}

// checkSend checks an op that a primary sends.
func (u *user) checkSend(l *line, op *mirror.Op) {
	w := u.storage.host.world
	switch op.Kind {
	case mirror.Clear:
		u.checkClear(l.to, op.Bitmap)
	case mirror.Zero:
		w.reached.zeros++
	case mirror.Compare:
		w.reached.compares++
	}
	if l.old && op.Kind >= mirror.Advance {
		w.fail("version", "%s sends an op of kind %d to the old version of %s", u.storage.host.name, op.Kind, l.to.host.name)
	}
}

// checkClear checks that a replica's dirty bit is cleared only where its durable data equal the primary's. Every other
// replica must be equal there too, or keep its own dirty bit; otherwise no resync would repair it.
func (u *user) checkClear(to *storage, marks mirror.DirtyBitmap) {
	own, r := u.storage, u.primary.Record()
	w := own.host.world
	if w.corrupted || slices.ContainsFunc(w.hosts, func(h *host) bool { return h.replica != nil && h.replica.head.Epoch > u.hello.Epoch }) {
		return // its successor is already writing, with dirty bits of its own
	}
	if !r.Of(to.host.name).Good {
		w.reached.checkpointClears++
	}
	for _, h := range w.hosts {
		c := r.Of(h.name)
		if c == nil || c.Full || h.replica.head.Generation < c.Generation { // it gets a full resync
			continue
		}
		for b, kept := range h.replica.data[:min(h.replica.size(), own.size())] {
			want, region := own.cache[b].id, b/perRegion
			if marks.Has(region) && kept.id != want && max(kept.id, want) > 0 && (h.replica == to || !h.replica.marks.Has(region)) {
				w.fail("unmarked", "%s ends the mark of block %d with write %d; the disk of %s has %d", own.host.name, b, want, h.name, kept.id)
			}
		}
	}
}
