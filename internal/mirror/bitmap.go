package mirror

import "math/bits"

// DirtyBitmap is a set of regions, one bit each, like the write-intent bitmap of md.
type DirtyBitmap []uint64

// NewDirtyBitmap returns an empty bitmap for the given number of regions.
func NewDirtyBitmap(regions int) DirtyBitmap { return make(DirtyBitmap, (regions+63)/64) }

// All returns a bitmap with the given number of regions, all set.
func All(regions int) DirtyBitmap {
	m := NewDirtyBitmap(regions)
	for i := range m {
		m[i] = 1<<min(regions-i*64, 64) - 1
	}
	return m
}

// Has reports whether a region is in the set.
func (m DirtyBitmap) Has(i int) bool { return m[i/64]&(1<<(i%64)) != 0 }

// Set adds a region.
func (m DirtyBitmap) Set(i int) { m[i/64] |= 1 << (i % 64) }

// SetRange adds the regions from first up to, but not including, after.
func (m DirtyBitmap) SetRange(first, after int) {
	for i := first; i < after; i++ {
		m.Set(i)
	}
}

// Unset removes a region.
func (m DirtyBitmap) Unset(i int) { m[i/64] &^= 1 << (i % 64) }

// Intersect removes the regions that are not in another set of the same size.
func (m DirtyBitmap) Intersect(o DirtyBitmap) {
	for i := range m {
		m[i] &= o[i]
	}
}

// Add adds all regions of another set.
func (m DirtyBitmap) Add(o DirtyBitmap) {
	for i := range min(len(m), len(o)) {
		m[i] |= o[i]
	}
}

// Remove takes all regions of another set out.
func (m DirtyBitmap) Remove(o DirtyBitmap) {
	for i := range min(len(m), len(o)) {
		m[i] &^= o[i]
	}
}

// Count is how many regions are in the set.
func (m DirtyBitmap) Count() (n int) {
	for _, w := range m {
		n += bits.OnesCount64(w)
	}
	return n
}

// Bytes returns the total size of the regions in a set.
func (g Geometry) Bytes(m DirtyBitmap) (n int64) {
	n = int64(m.Count()) * g.Region
	if last := g.Regions() - 1; m.Has(last) {
		n -= g.Region - g.Range(last).Length
	}
	return n
}

// Next returns the first region in the set from i on, or -1.
func (m DirtyBitmap) Next(i int) int {
	for w := i / 64; w < len(m); w++ {
		word := m[w]
		if w == i/64 {
			word &= ^uint64(0) << (i % 64)
		}
		if word != 0 {
			return w*64 + bits.TrailingZeros64(word)
		}
	}
	return -1
}

// Clone returns an independent copy.
func (m DirtyBitmap) Clone() DirtyBitmap { return append(DirtyBitmap(nil), m...) }
