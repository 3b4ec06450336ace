package drbd

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// DRBD resyncs a peer in full if it finds the peer's current UUID in its history. A bitmap UUID would select a resync by
// the bitmap, which lacks the writes of other programs, so those go into the history too. The flag for a full sync covers
// a split brain that an operator resolves, since DRBD then uses the bitmap.
//
// The functions return successive versions of a superblock. Each must be durable before the next is written. A write may
// be torn at any sector: the one that changes the current UUID touches only the first.

const (
	flagFullSync  = 1 << 3 // in the flags of v08, and in those of each peer of v09
	peerFlagsAt09 = 16
	historyAt08   = earlierAt08 + 8
	historyAt09   = peersAt09 + peers09*peerSize09
)

// MarkNewer starts a generation, so that DRBD copies the whole replica to each peer. An Inconsistent replica stays as it is.
func MarkNewer(block []byte, generation uint64) [][]byte {
	if flagsOf(block, flagsAt)&flagConsistent == 0 {
		return nil
	}
	return advance(block, generation, 0)
}

// IsMarked reports whether MarkNewer has started that generation, and DRBD has not attached the replica since.
func IsMarked(block []byte, generation uint64) bool {
	lacksFlag := func(at int) bool { return flagsOf(block, at)&flagFullSync == 0 }
	return uuidOf(block, currentAt) == generation && !slices.ContainsFunc(layoutOf(block).fullSync, lacksFlag)
}

// Retire makes a replica Inconsistent and without a generation, like a new one. It keeps the history.
func Retire(block []byte) [][]byte {
	return advance(block, justCreated, flagConsistent|flagUpToDate|flagPrimary|flagCrashedPrimary)
}

// Retired reports whether the superblock is the result of Retire. A replica that DRBD has just created has no history.
func (s *Superblock) Retired() bool {
	return !s.Consistent && s.Current == justCreated && len(s.Earlier) > 0
}

// Generation makes a UUID of a random number.
func Generation(random uint64) uint64 { return max(random&^1, justCreated+2) }

// layout has the offsets of the fields that differ between the formats.
type layout struct {
	bitmaps, history []int // UUIDs
	fullSync         []int // flags
}

func layoutOf(block []byte) (l layout) {
	if binary.BigEndian.Uint32(block[magicAt:]) != magic09 {
		return layout{bitmaps: []int{earlierAt08}, history: []int{historyAt08, historyAt08 + 8}, fullSync: []int{flagsAt}}
	}
	for i := range peers09 {
		peer := peersAt09 + i*peerSize09
		l.bitmaps = append(l.bitmaps, peer)
		l.fullSync = append(l.fullSync, peer+peerFlagsAt09)
		l.history = append(l.history, historyAt09+i*8)
	}
	return l
}

func flagsOf(block []byte, at int) uint32 { return binary.BigEndian.Uint32(block[at:]) }

// uuidOf leaves out the lowest bit, which is the role.
func uuidOf(block []byte, at int) uint64 { return binary.BigEndian.Uint64(block[at:]) &^ 1 }

func advance(block []byte, current uint64, withoutFlags uint32) [][]byte {
	l := layoutOf(block)
	remembered := bytes.Clone(block)
	history := l.ancestors(block)
	for i, at := range l.history {
		binary.BigEndian.PutUint64(remembered[at:], history[i])
	}
	for _, at := range l.fullSync {
		binary.BigEndian.PutUint32(remembered[at:], flagsOf(block, at)|flagFullSync)
	}
	withoutBitmaps := bytes.Clone(remembered)
	for _, at := range l.bitmaps {
		binary.BigEndian.PutUint64(withoutBitmaps[at:], 0)
	}
	last := bytes.Clone(withoutBitmaps)
	binary.BigEndian.PutUint64(last[currentAt:], current)
	binary.BigEndian.PutUint32(last[flagsAt:], flagsOf(last, flagsAt)&^withoutFlags)
	if slices.Max(l.history) < sector {
		return [][]byte{last}
	}
	return [][]byte{remembered, withoutBitmaps, last}
}

// ancestors returns the next history, filled up with zeros. The UUIDs that a peer most likely has come first: v08 keeps
// only two, and no peer has a generation that was marked and never attached.
func (l layout) ancestors(block []byte) (history []uint64) {
	order := slices.Concat([]int{currentAt}, l.bitmaps, l.history)
	if IsMarked(block, uuidOf(block, currentAt)) {
		order = slices.Concat(l.bitmaps, l.history[:1], []int{currentAt}, l.history[1:])
	}
	for _, at := range order {
		if u := uuidOf(block, at); u > justCreated && !slices.Contains(history, u) {
			history = append(history, u)
		}
	}
	return append(history, make([]uint64, len(l.history))...)
}
