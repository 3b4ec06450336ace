package mirror

import "math/bits"

// backlog is the data that one replica lacks. It is in memory only: a new primary relies on the dirty bitmaps.
type backlog struct {
	geometry Geometry
	blocks   BlockSet    // missed blocks; a resync copies them
	regions  DirtyBitmap // regions that may differ; a resync compares them
	missed   int64       // bytes written without the replica, for display
}

func newBacklog(g Geometry) backlog {
	return backlog{geometry: g, regions: NewDirtyBitmap(g.Regions())}
}

// add records a range that the replica has missed.
func (b *backlog) add(off, length int64) {
	if length > MaxPiece { // It is a zeroing, and a resync zeroes regions without reading them.
		b.regions.SetRange(b.geometry.Touched(off, length))
		b.missed = min(b.missed+length, b.geometry.Size)
		return
	}
	before := b.blocks.Bytes()
	b.blocks.Add(off, length)
	b.missed += b.blocks.Bytes() - before
}

// take moves the content of another backlog into this one.
func (b *backlog) take(from *backlog) {
	before := b.blocks.Bytes()
	b.blocks.addAll(&from.blocks)
	b.missed += b.blocks.Bytes() - before
	b.regions.Add(from.regions)
	*from = newBacklog(b.geometry)
}

func (b *backlog) empty() bool { return b.blocks.Bytes() == 0 && b.regions.Next(0) < 0 }

func (b *backlog) bytes() int64 { return b.geometry.Bytes(b.regions) + b.blocks.Bytes() }

// bitmap returns all regions in which the replica lacks data.
func (b *backlog) bitmap() DirtyBitmap {
	m := b.regions.Clone()
	shift := bits.TrailingZeros64(uint64(b.geometry.Region)) // A division for each chunk would delay applications.
	for chunk, mask := range b.blocks.Chunks(0) {
		if b.geometry.Region >= ChunkSize {
			m.Set(int(chunk * ChunkSize >> shift))
			continue
		}
		for _, r := range runsIn(chunk, mask) {
			m.SetRange(b.geometry.Touched(r.Off, r.Length))
		}
	}
	return m
}
