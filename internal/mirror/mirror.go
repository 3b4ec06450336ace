// Package mirror has the rules of a disk that follows its service: which nodes have everything
// that was acknowledged, what may be acknowledged, and what has to be copied to make others equal.
//
// Each node has a copy. The one that runs the service is the holder; it reads from its own copy,
// and sends each write to all that are good, which are those that the voters have written down
// beside the lease. A copy that does not answer is first taken out of that list, and only then do
// writes go on without it. So whoever starts next, and is on the list, has all of them. No rule
// has a clock in it: a holder that has slept, and whose lease is over, is refused by the copy of
// its successor, which was on its list.
//
// Nothing here does anything by itself. The holder's Effects say what is to be sent and answered.
package mirror

import (
	"fmt"
	"iter"
)

const (
	// BlockSize is that of the disk: requests and copies are made of whole blocks.
	BlockSize = 4096
	// MaxReplicas is how many copies a mirror may have. Each write goes to all of them.
	MaxReplicas = 5
)

// Geometry is how a mirror is divided into regions, of which each copy knows whether anything was
// written there since all copies were equal.
type Geometry struct {
	Size   int64 // of the disk, in bytes
	Region int64 // in bytes
}

// Regions is how many there are.
func (g Geometry) Regions() int { return int((g.Size + g.Region - 1) / g.Region) }

// Touched are the first region of a range and the one after the last.
func (g Geometry) Touched(off, length int64) (first, after int) {
	return int(off / g.Region), int((off + length + g.Region - 1) / g.Region)
}

// Covered is Touched for the regions that lie entirely in a range.
func (g Geometry) Covered(off, length int64) (first, after int) {
	if first, after = int((off+g.Region-1)/g.Region), int((off+length)/g.Region); off+length == g.Size {
		after = g.Regions()
	}
	return first, after
}

// Range is that of a region.
func (g Geometry) Range(region int) Range {
	off := int64(region) * g.Region
	return Range{off, min(g.Region, g.Size-off)}
}

// run returns where the regions from off on stop being in a set, but at most end.
func (g Geometry) run(off, end int64, in func(region int) bool) int64 {
	for off < end && in(int(off/g.Region)) {
		off += g.Region - off%g.Region
	}
	return min(off, end)
}

// Range is a part of the disk, in bytes.
type Range struct{ Off, Length int64 }

// End is the offset after the range.
func (r Range) End() int64 { return r.Off + r.Length }

// runsOf divides a range into runs of blocks with the same key. It yields each with the number of its first block.
func runsOf[K comparable](r Range, key func(block int) K) iter.Seq2[Range, int] {
	return func(yield func(Range, int) bool) {
		for first, n := 0, int(r.Length/BlockSize); first < n; {
			after := first + 1
			for after < n && key(after) == key(first) {
				after++
			}
			if !yield(Range{r.Off + int64(first)*BlockSize, int64(after-first) * BlockSize}, first) {
				return
			}
			first = after
		}
	}
}

// minRegion is the region of small disks: finding one and copying it costs about the same.
const minRegion = 1 << 20

// NewGeometry divides a disk so that no more than so many regions result.
func NewGeometry(size int64, most int) (Geometry, error) {
	size -= size % BlockSize
	if size <= 0 {
		return Geometry{}, fmt.Errorf("the device is too small to hold any data")
	}
	g := Geometry{Size: size, Region: minRegion}
	for g.Regions() > most {
		g.Region *= 2
	}
	return g, nil
}
