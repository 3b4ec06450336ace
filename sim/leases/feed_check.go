package leases

import (
	"slices"
	"time"

	"srr/internal/mirror"
	"srr/internal/mirror/history/historytest"
)

// This file judges what a feed transfers, what it reports as corrupt, and the times of its points.

// clockStep is a correction of a primary's wall clock.
type clockStep struct {
	at   time.Time // by the corrected clock
	zero time.Time // feeder.zero before it
}

// stepClock may advance the wall clock of the primary. If points ignored that, feeder.explains would still accept them, but
// checkEnd would find the last one late.
func (f *feeder) stepClock(now time.Duration) {
	w := f.world()
	if w.calm || w.random.IntN(8) > 0 {
		return
	}
	before := f.zero
	f.zero = f.zero.Add(w.between(time.Minute, time.Hour))
	f.steps = append(f.steps, clockStep{at: f.zero.Add(now), zero: before})
	f.primary.SetWall(now, f.zero.Add(now))
	w.follower.reached["clock steps"]++
}

// hostTime converts the time of a point to the host's clock.
func (f *feeder) hostTime(t time.Time) time.Duration {
	for _, s := range f.steps {
		if t.Before(s.at) {
			return t.Sub(s.zero)
		}
	}
	return t.Sub(f.zero)
}

// changedSince returns feedLink.needed for a follower that attaches at a point. Where both sides know their changes since
// then, only those are needed.
func (f *feeder) changedSince(point string, a *mirror.Attachment) func(block int) bool {
	began, isOwn := f.rounds[point]
	var blocks uint64
	for _, mask := range a.Blocks.Chunks(0) { // The disk has one chunk.
		blocks = mask
	}
	if !isOwn || a.Regions.Count() > 0 {
		delete(f.rounds, point)
		return nil
	}
	f.attached |= blocks
	f.world().follower.reached["exact catch-ups"]++
	return func(block int) bool { return f.attached&(1<<block) != 0 || f.hasChanged(block, began) }
}

func (f *feeder) hasChanged(block int, since time.Duration) bool {
	return slices.ContainsFunc(f.changes, func(c change) bool {
		from, to := blocksOf(&c.Op)
		return c.sent >= since && from <= block && block < to
	})
}

// checkNeeded checks that the round after an attachment reads only what has changed.
func (f *feeder) checkNeeded(l *feedLink, op *mirror.FeedOp) {
	if op.Kind == mirror.Commit {
		l.needed = nil
	}
	mayAudit := f.world().badSectors || f.world().corrupted // What an audit has found or failed to read is needed, too.
	if l.needed == nil || op.Kind == mirror.Zero || mayAudit {
		return
	}
	for block, to := blocksOf(&op.Op); block < to; block++ {
		if !l.needed(block) {
			f.world().fail("inexact", "%s reads block %d for the follower, and nobody has changed it", f.user.storage.host.name, block)
		}
	}
}

// checkMessage checks that the follower understands a message, and that nothing but corruption is reported as such.
func (f *follower) checkMessage(m *feedMessage) {
	switch w := f.world; {
	case m.Kind == mirror.Zero && f.isOld:
		w.fail("feed", "a follower of version 1.1 is sent a zeroing")
	case m.Kind == mirror.Zero:
		f.reached["zeroed ranges"]++
	case m.Mismatch && !w.corrupted:
		w.fail("false-difference", "the follower's range at %d is reported as corrupt", m.Off)
	}
}

// corrupt is the content that corruptImage gives a block.
const corrupt = 1 << 40

// noteMasking notes that a message replaces the corrupt block with a write of the source. No comparison can find it then.
func (f *follower) noteMasking(m *feedMessage) {
	from, to := blocksOf(&m.Op)
	if !f.world.corrupted || m.Mismatch {
		return
	}
	source := f.link.source
	if i := slices.Index(f.image(from, to), corrupt); i >= 0 {
		f.isMasked = source.hasChanged(from+i, source.rounds[source.primary.Feed().Point.ID])
	}
}

// checkReported checks that the source reports corruption that it has corrected, and that the points which have it are marked.
func (f *follower) checkReported(source *feeder) {
	if f.reached["corrupted images"] == 0 || f.isMasked || slices.Contains(f.image(0, source.size), corrupt) {
		return
	}
	f.reached["reported corruptions"]++
	if got := source.primary.Feed().Corrected; got != mirror.BlockSize {
		f.world.fail("unreported", "a block of the follower was corrupt, and the source reports %d bytes", got)
	}
	for _, p := range f.store.Points() {
		data := make([]byte, p.Size)
		isValid := !p.Damaged && !p.Suspect && f.store.ReadAt(p.ID, data, 0) == nil
		if isValid && !f.isOld && slices.Contains(historytest.Numbers(data), corrupt) {
			f.world.fail("unreported", "the point %s has corrupt data, and is not marked", p.ID)
		}
	}
}
