package server

import (
	"bufio"
	"encoding/binary"
	"io"
)

// After a loss of power the mount replays the journal of ext4. The kernel asks for it block by block, and
// each is a request to this process, so it is read into the page cache in large pieces before. That is
// only a hint: nothing is written, and a wrong guess costs nothing but the time.
//
// The formats are those of Documentation/filesystems/ext4 of Linux: super.rst, ifork.rst and journal.rst.

const (
	superblockAt  = 1024
	extMagic      = 0xEF53
	needsRecovery = 0x4
	extentsMagic  = 0xF30A

	journalMagic = 0xC03B3998
	commitBlock  = 2
	// maxDescribed is how many blocks of data may follow one that describes them.
	maxDescribed = 512

	readAtOnce = 128 << 10
)

// readJournal reads what a mount would replay. The cache lasts as long as the device is open.
func readJournal(device io.ReaderAt) {
	at, blockSize := dirtyJournal(device)
	if at == 0 {
		return
	}
	block := make([]byte, blockSize)
	if _, err := device.ReadAt(block, at); err != nil {
		return
	}
	word := func(i int) uint32 { return binary.BigEndian.Uint32(block[4*i:]) }
	length, first, oldest, start := int64(word(4)), int64(word(5)), word(6), int64(word(7))
	if word(0) != journalMagic || start < first || start >= length {
		return
	}
	blocks := func(from, to int64) io.Reader {
		return io.NewSectionReader(device, at+from*blockSize, (to-from)*blockSize)
	}
	ring := bufio.NewReaderSize(io.MultiReader(blocks(start, length), blocks(first, start)), readAtOnce)
	for data := 0; data >= 0; data-- { // how many blocks without a header may come
		if _, err := io.ReadFull(ring, block); err != nil {
			return
		}
		switch {
		case word(0) != journalMagic:
		case int32(word(2)-oldest) < 0: // of the round before
			return
		case word(1) == commitBlock:
			data = 1
		default:
			data = maxDescribed + 1
		}
	}
}

// dirtyJournal returns where a journal begins that has to be replayed; 0: there is none. It is taken to lie
// in one piece, as mke2fs tries to make it.
func dirtyJournal(device io.ReaderAt) (at, blockSize int64) {
	le, super := binary.LittleEndian, make([]byte, 1024)
	if _, err := device.ReadAt(super, superblockAt); err != nil {
		return 0, 0
	}
	magic, features, sizeShift := le.Uint16(super[0x38:]), le.Uint32(super[0x60:]), le.Uint32(super[0x18:])
	if magic != extMagic || features&needsRecovery == 0 || sizeShift > 6 {
		return 0, 0
	}
	blockSize = 1024 << sizeShift
	extents := super[0x10C:][:24]    // a header and the first entry
	if le.Uint16(extents[6:]) == 1 { // A large journal has its extents in a block of their own.
		leaf := int64(le.Uint16(extents[20:]))<<32 | int64(le.Uint32(extents[16:]))
		if _, err := device.ReadAt(extents, leaf*blockSize); err != nil {
			return 0, 0
		}
	}
	if le.Uint16(extents) != extentsMagic || le.Uint16(extents[6:]) != 0 {
		return 0, 0
	}
	return (int64(le.Uint16(extents[18:]))<<32 | int64(le.Uint32(extents[20:]))) * blockSize, blockSize
}
