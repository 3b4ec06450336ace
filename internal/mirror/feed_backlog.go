package mirror

// feedBacklog is what separates a follower from the disk. It is exact, with two bits for each block:
//
//	unsent  taken
//	  0       0    the confirmed point has it
//	  1       0    it belongs to the next round
//	  1       1    a round has taken it, and has not read it yet
//	  0       1    it was sent after the confirmed point, so a follower that restarts may have lost it
//
// Whole regions are noted apart from their blocks.
type feedBacklog struct {
	geometry      Geometry
	unsent, taken BlockSet
	// zeroed are regions that the follower has to zero, before it gets their unsent blocks. All their other blocks are zeros.
	zeroed DirtyBitmap
	// uncompared are regions that may differ anywhere.
	uncompared DirtyBitmap
	// takenRegions have left zeroed or uncompared after the confirmed point.
	takenRegions DirtyBitmap
	// doubtFrom is the offset from which the sent blocks have to be compared before the next round.
	doubtFrom int64
}

func newFeedBacklog(g Geometry) feedBacklog {
	n := g.Regions()
	return feedBacklog{geometry: g, zeroed: NewDirtyBitmap(n), uncompared: NewDirtyBitmap(n), takenRegions: NewDirtyBitmap(n)}
}

// add leaves a range to the next round.
func (b *feedBacklog) add(off, length int64) {
	b.unsent.Add(off, length)
	b.taken.remove(off, length)
}

// addZeroing is add for a zeroing. Its whole regions go to a bitmap, which is zeroed or uncompared.
func (b *feedBacklog) addZeroing(r Range, regions DirtyBitmap) {
	first, after := b.geometry.Covered(r.Off, r.Length)
	if first >= after {
		b.add(r.Off, r.Length)
		return
	}
	from := b.geometry.Range(first).Off
	to := b.geometry.Range(after - 1).End()
	b.add(r.Off, from-r.Off)
	b.add(to, r.End()-to)
	b.removeBlocks(Range{Off: from, Length: to - from})
	regions.SetRange(first, after)
}

func (b *feedBacklog) removeBlocks(r Range) {
	b.unsent.remove(r.Off, r.Length)
	b.taken.remove(r.Off, r.Length)
}

// takeRegion removes an uncompared region, and returns the range to compare. That is empty if the region is zeroed instead.
func (b *feedBacklog) takeRegion(i int) Range {
	b.uncompared.Unset(i)
	if b.zeroed.Has(i) {
		return Range{}
	}
	b.takenRegions.Set(i)
	b.removeBlocks(b.geometry.Range(i))
	return b.geometry.Range(i)
}

// takeDoubtful returns the next range of sent blocks to compare; empty: there is none.
func (b *feedBacklog) takeDoubtful() Range {
	run, found := b.taken.nextRun(b.doubtFrom, func(chunk int64) uint64 { return ^b.unsent.mask(chunk) })
	b.doubtFrom = b.geometry.Size
	if found {
		b.doubtFrom = run.End()
	}
	return run
}

// takeRound gives all unsent blocks to a round, and returns the regions that it has to zero.
func (b *feedBacklog) takeRound() DirtyBitmap {
	zeroed := b.zeroed.Clone()
	clear(b.zeroed)
	b.takenRegions.Add(zeroed)
	b.taken.addAll(&b.unsent)
	return zeroed
}

// unread returns the blocks of a chunk that the round still needs.
func (b *feedBacklog) unread(chunk int64) uint64 { return b.unsent.mask(chunk) & b.taken.mask(chunk) }

// confirm forgets what a new point has.
func (b *feedBacklog) confirm() {
	b.taken = BlockSet{}
	clear(b.takenRegions)
}

// restart trusts nothing but the confirmed point: all that either side has changed in the follower since then is compared.
func (b *feedBacklog) restart(a *Attachment) {
	b.taken.addAll(&a.Blocks)
	b.doubtFrom = 0
	b.uncompared.Add(a.Regions)
	b.uncompared.Add(b.takenRegions)
	b.uncompared.Intersect(All(b.geometry.Regions()))
	if !a.Zeroes {
		b.uncompared.Add(b.zeroed)
		clear(b.zeroed)
	}
}

// skipZeros has the follower zero those uncompared regions that are known to be zeros.
func (b *feedBacklog) skipZeros(z *zeros) {
	known := z.holes.Clone()
	known.Add(z.allocated)
	known.Intersect(b.uncompared)
	b.zeroed.Add(known)
	b.uncompared.Remove(known)
}

// explains reports whether the follower is known to lack a block.
func (b *feedBacklog) explains(off int64) bool {
	region := int(off / b.geometry.Region)
	return b.unsent.has(off) || b.zeroed.Has(region) || b.uncompared.Has(region)
}

func (b *feedBacklog) empty() bool {
	return b.unsent.Bytes() == 0 && b.zeroed.Next(0) < 0 && b.uncompared.Next(0) < 0
}
