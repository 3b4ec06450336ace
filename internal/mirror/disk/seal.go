package disk

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"srr/internal/mirror"
)

// A seal ties external metadata to the device and its content. Like the head it is stored in two blocks, of which the
// valid one with the higher number counts.
const (
	sealMagic = "SRRSEAL1"
	sealAt    = 8 << 10
)

// seal is what must be true of the device at any time, also after a crash, unless something other than SRR has written
// to it.
type seal struct {
	number uint64

	Identity string // see identify
	// DRBD is the superblock of DRBD's internal metadata, and DRBDDevice the device UUID in it. Zero: there is none.
	// It has no checksum while SRR rewrites it.
	DRBD       sample `json:",omitzero"`
	DRBDDevice uint64 `json:",omitempty"`
	// Samples are durable blocks that no write has begun to change, oldest first.
	Samples []sample
	// First has the checksums that the first block may have while Samples lacks it, oldest first. Another one proves
	// nothing: a write may have been torn.
	First []uint64 `json:",omitempty"`
	// Former is set while DRBD's metadata has to show SRR's writes. Earlier versions did not mark it.
	Former *former `json:",omitempty"`
	// Retired: SRR has made DRBD's metadata Inconsistent.
	Retired bool    `json:",omitempty"`
	Origin  *Origin `json:",omitempty"`
	// Writes is set while no write has begun since it was counted.
	Writes writeCount `json:",omitzero"`
	// Broken is the evidence of a change outside SRR, until the head has it.
	Broken string `json:",omitempty"`
}

// sample is the checksum of a block.
type sample struct {
	At  int64
	Sum uint64
}

func sampleOf(block []byte, at int64) sample {
	sum := sha256.Sum256(block)
	return sample{at, binary.LittleEndian.Uint64(sum[:])}
}

// superblocks are the offsets of the blocks in which file systems, partition tables, LVM and LUKS note a mount or a
// change.
func superblocks() []int64 { return []int64{0, 4 << 10, 64 << 10} }

var errNoSeal = errors.New("its record of the device is missing or damaged")

func loadSeal(metadata io.ReaderAt) (newest seal, err error) {
	b := Aligned(2 * mirror.BlockSize)
	_ = readBlocks(metadata, b, sealAt, 0) // an unreadable block counts as a torn one
	err = errNoSeal
	for block := range slices.Chunk(b, mirror.BlockSize) {
		text, number, valid := unframe(block)
		s := seal{number: number}
		if valid && bytes.HasPrefix(block, []byte(sealMagic)) && json.Unmarshal(text, &s) == nil && number >= newest.number {
			newest, err = s, nil
		}
	}
	return newest, err
}

// readSeal neither locks nor writes anything.
func (l Location) readSeal() (seal, error) {
	metadata, err := openToRead(l.Metadata, 0)
	if err != nil {
		return seal{}, err
	}
	defer metadata.Close()
	s, err := loadSeal(metadata)
	if err != nil {
		return seal{}, fmt.Errorf("read %s: %w", l.Metadata, err)
	}
	return s, nil
}

// saveSeal returns when a seal is durable, and the current one. The caller holds mu, or is the only user.
func (x *external) saveSeal(s seal) error {
	s.number = x.seal.number + 1
	b, err := frame(sealMagic, s.number, s)
	if err == nil {
		err = x.metadata.store(b, sealAt+int64(s.number%2)*mirror.BlockSize)
	}
	x.unsaved = err != nil
	if err == nil {
		x.seal = s
	}
	return err
}
