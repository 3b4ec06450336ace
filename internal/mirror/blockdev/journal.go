package blockdev

import (
	"bufio"
	"encoding/binary"
	"io"
	"slices"
)

// After a power failure, mounting ext4 replays its journal. The kernel reads it block by block, each an NBD request, so
// it is first prefetched into the page cache in large pieces. That is only a hint: nothing is written, and a wrong
// guess only costs time.
//
// The formats are those of Documentation/filesystems/ext4 of Linux: super.rst, ifork.rst and journal.rst.

const (
	superblockAt  = 1024
	extMagic      = 0xEF53
	needsRecovery = 0x4
	extentsMagic  = 0xF30A
	entrySize     = 12 // of a tree of extents, and of its header

	journalMagic = 0xC03B3998
	commitBlock  = 2
	// maxDescribed is how many data blocks may follow a descriptor block.
	maxDescribed = 512

	readAtOnce = 128 << 10
)

// journal is the journal of an ext4 file system.
type journal struct {
	device    io.ReaderAt
	blockSize int64
	extents   []extent
}

// extent maps a run of journal blocks to their position on the device.
type extent struct{ first, count, at int64 }

// dirtyJournal finds a journal that has to be replayed; nil: there is none.
func dirtyJournal(device io.ReaderAt) *journal {
	le, super := binary.LittleEndian, make([]byte, 1024)
	if _, err := device.ReadAt(super, superblockAt); err != nil {
		return nil
	}
	magic, features, sizeShift := le.Uint16(super[0x38:]), le.Uint32(super[0x60:]), le.Uint32(super[0x18:])
	if magic != extMagic || features&needsRecovery == 0 || sizeShift > 6 {
		return nil
	}
	j := &journal{device: device, blockSize: 1024 << sizeShift}
	tree := super[0x10C:][:5*entrySize]
	if depth := le.Uint16(tree[6:]); depth == 1 { // More than four extents have a block of their own.
		leaf := int64(le.Uint16(tree[20:]))<<32 | int64(le.Uint32(tree[16:]))
		tree = make([]byte, j.blockSize)
		if _, err := device.ReadAt(tree, leaf*j.blockSize); err != nil {
			return nil
		}
	}
	count := int(le.Uint16(tree[2:]))
	if le.Uint16(tree) != extentsMagic || le.Uint16(tree[6:]) != 0 || (1+count)*entrySize > len(tree) {
		return nil
	}
	for e := range slices.Chunk(tree[entrySize:][:count*entrySize], entrySize) {
		at := int64(le.Uint16(e[6:]))<<32 | int64(le.Uint32(e[8:]))
		j.extents = append(j.extents, extent{int64(le.Uint32(e)), int64(le.Uint16(e[4:])), at})
	}
	return j
}

// blocks returns a reader of the journal blocks in [from, to).
func (j *journal) blocks(from, to int64) io.Reader {
	var parts []io.Reader
	for _, e := range j.extents {
		if first, after := max(from, e.first), min(to, e.first+e.count); first < after {
			parts = append(parts, io.NewSectionReader(j.device, (e.at+first-e.first)*j.blockSize, (after-first)*j.blockSize))
		}
	}
	return io.MultiReader(parts...)
}

// read prefetches the blocks that a mount would replay. The cache lasts as long as the device is open.
func (j *journal) read() {
	block := make([]byte, j.blockSize)
	word := func(i int) uint32 { return binary.BigEndian.Uint32(block[4*i:]) }
	if _, err := io.ReadFull(j.blocks(0, 1), block); err != nil || word(0) != journalMagic {
		return
	}
	length, first, oldest, start := int64(word(4)), int64(word(5)), word(6), int64(word(7))
	if start == 0 { // it is empty
		return
	}
	ring := bufio.NewReaderSize(io.MultiReader(j.blocks(start, length), j.blocks(first, start)), readAtOnce)
	for data := 0; data >= 0; data-- { // how many blocks without a header may come
		if _, err := io.ReadFull(ring, block); err != nil {
			return
		}
		switch {
		case word(0) != journalMagic:
		case int32(word(2)-oldest) < 0: // left from the previous pass over the ring
			return
		case word(1) == commitBlock:
			data = 1
		default:
			data = maxDescribed + 1
		}
	}
}
