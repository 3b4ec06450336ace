// Package mirror is the synchronous replication protocol of a disk that follows its service. It decides which replicas
// have every acknowledged write, when a write may be acknowledged, and which ranges a resync must copy.
//
// Each node has a replica. The node that runs the service is the primary: it reads from its local replica and sends
// each write to all up-to-date ("good") replicas, which the voters list in a record beside the lease. An unresponsive
// replica is first removed from that list, and only then do writes complete without it. So any listed replica has all
// acknowledged writes and can become the next primary. Safety does not depend on clocks: a primary that was paused
// beyond its lease is refused by the replica of its successor, which was on its list.
//
// The package does no I/O. The primary's Effects tell the caller which ops and responses to send.
package mirror

import (
	"fmt"
	"iter"
)

const (
	// BlockSize is the block size of the disk: requests and resyncs consist of whole blocks.
	BlockSize = 4096
	// MaxReplicas limits the replicas of a mirror. Each write goes to all of them.
	MaxReplicas = 5
)

// Geometry divides a mirror into regions. Each replica tracks per region whether it was written since all replicas were
// in sync.
type Geometry struct {
	Size   int64 // of the disk, in bytes
	Region int64 // in bytes
	// Pad is how much of the last block does not exist, because an adopted device ends there. It reads as zeros.
	Pad int64 `json:",omitempty"`
}

// Regions returns the number of regions.
func (g Geometry) Regions() int { return int((g.Size + g.Region - 1) / g.Region) }

// Touched returns the first region that a range overlaps and the one after the last.
func (g Geometry) Touched(off, length int64) (first, after int) {
	return int(off / g.Region), int((off + length + g.Region - 1) / g.Region)
}

// Covered is Touched for the regions that lie entirely in a range.
func (g Geometry) Covered(off, length int64) (first, after int) {
	first, after = int((off+g.Region-1)/g.Region), int((off+length)/g.Region)
	if off+length == g.Size {
		after = g.Regions()
	}
	return first, after
}

// Range returns the byte range of a region.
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

// RunsOf divides a range into runs of blocks with the same key. It yields each with the number of its first block.
func RunsOf[K comparable](r Range, key func(block int) K) iter.Seq2[Range, int] {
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

// minRegion is the region size of small disks: seeking to a region costs about as much as copying it.
const minRegion = 1 << 20

// NewGeometry divides a disk into at most the given number of regions.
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
