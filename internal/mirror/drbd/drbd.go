// Package drbd decodes and marks the superblock of DRBD's metadata, in the formats v08 (DRBD 8) and v09 (DRBD 9), and
// compares the data generations of two replicas. It does no I/O.
package drbd

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const (
	// BlockSize is the size of a superblock.
	BlockSize = 4096
	sector    = 512
	// slotSize is the space of each index on a meta-disk that several resources share.
	slotSize = 128 << 20
)

// The magic numbers. DRBD 8.4 leaves magic84 behind even after an orderly detach.
const (
	magic07 = 0x8374026a
	magic08 = 0x8374026b
	magic84 = 0x8374026c
	magic09 = 0x8374026d
)

// Offsets in a superblock. All numbers are big-endian.
const (
	sizeAt        = 0
	currentAt     = 8
	earlierAt08   = 16 // the bitmap UUID, and two of the history
	deviceAt08    = 40
	deviceAt09    = 48
	flagsAt       = 56
	magicAt       = 60
	activityLogAt = 68
	bitmapAt      = 76
	peersAt09     = 112 // each entry begins with its bitmap UUID
	peerSize09    = 32
	peers09       = 32 // also the length of the history, which follows the peers
)

const (
	flagConsistent     = 1 << 0
	flagPrimary        = 1 << 1
	flagUpToDate       = 1 << 4
	flagCrashedPrimary = 1 << 6
)

// justCreated is the current UUID of a replica that has never had data.
const justCreated = 4

// ErrNone reports a block that is no superblock.
var ErrNone = errors.New("there is no DRBD metadata")

// Superblock is the state in which DRBD has left a replica. Its field names are a wire format.
type Superblock struct {
	Size int64 // of the DRBD device, in bytes; 0: it was never attached
	// Before is how many bytes of the metadata precede the superblock; 0 for external metadata.
	Before  int64
	Device  uint64   // random, and different on each node; 0: it is not set
	Current uint64   // UUID of the data generation
	Earlier []uint64 // UUIDs of the generations from which that descends

	Consistent, UpToDate bool
	Primary              bool // it is the primary, or has crashed as that
	Crashed              bool // it has crashed as the primary earlier, and has not resynced its peer since
}

// InternalAt returns the offset of the superblock of internal metadata on a device of that size.
func InternalAt(size int64) int64 { return size - size%BlockSize - BlockSize }

// MetaDisk splits the value of DRBD's meta-disk, PATH or PATH[INDEX], into a path and the offset of the superblock.
func MetaDisk(value string) (path string, at int64, err error) {
	path, rest, indexed := strings.Cut(value, "[")
	if !indexed {
		return path, 0, nil
	}
	digits, closed := strings.CutSuffix(rest, "]")
	index, err := strconv.ParseUint(digits, 10, 16)
	if err != nil || !closed {
		return "", 0, fmt.Errorf("%q is neither PATH nor PATH[INDEX]", value)
	}
	return path, int64(index) * slotSize, nil
}

// Present reports whether a block has the magic number of any version.
func Present(block []byte) bool {
	magic := binary.BigEndian.Uint32(block[magicAt:])
	return magic >= magic07 && magic <= magic09
}

// Parse decodes a block of BlockSize bytes.
func Parse(block []byte) (*Superblock, error) {
	if !Present(block) {
		return nil, ErrNone
	}
	u32 := func(at int) uint32 { return binary.BigEndian.Uint32(block[at:]) }
	u64 := func(at int) uint64 { return binary.BigEndian.Uint64(block[at:]) }
	if u64(sizeAt) >= 1<<53 {
		return nil, errors.New("the DRBD metadata is damaged: its size is out of range")
	}
	flags := u32(flagsAt)
	s := &Superblock{
		Size: int64(u64(sizeAt)) * sector, Current: uuidOf(block, currentAt),
		Before:     -int64(min(int32(u32(activityLogAt)), int32(u32(bitmapAt)), 0)) * sector,
		Consistent: flags&flagConsistent != 0, UpToDate: flags&flagUpToDate != 0,
		Primary: flags&flagPrimary != 0, Crashed: flags&flagCrashedPrimary != 0,
	}
	switch u32(magicAt) {
	case magic08, magic84:
		s.Device = u64(deviceAt08)
	case magic09:
		s.Device = u64(deviceAt09)
	default:
		return nil, errors.New("the metadata is that of DRBD 0.7, which is not supported")
	}
	l := layoutOf(block)
	for _, at := range slices.Concat(l.bitmaps, l.history) {
		if u := uuidOf(block, at); u > justCreated && u != s.Current {
			s.Earlier = append(s.Earlier, u)
		}
	}
	return s, nil
}

// Unfit returns why the replica must not be used as it is, or "".
func (s *Superblock) Unfit() string {
	switch {
	case !s.Consistent || s.Current <= justCreated:
		return "DRBD has left it Inconsistent"
	case !s.UpToDate:
		return "DRBD has left it Outdated"
	case s.Primary:
		return "DRBD has not released it in order, but has crashed as the primary"
	}
	return ""
}

// Relation is the age of a peer's data.
type Relation int

// The relations.
const (
	Same Relation = iota
	Older
	Newer
	Diverged // split brain, or another resource
)

// Compare returns how the data of a peer relate to those of s.
func (s *Superblock) Compare(peer *Superblock) Relation {
	switch {
	case peer.Current == s.Current:
		return Same
	case slices.Contains(peer.Earlier, s.Current):
		return Newer
	case peer.Current <= justCreated, slices.Contains(s.Earlier, peer.Current):
		return Older
	}
	return Diverged
}
