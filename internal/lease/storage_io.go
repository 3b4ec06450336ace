package lease

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
)

// A storage witness has a header, which belongs to the code that performs the I/O, and StorageBlocks blocks:
//
//	4 blocks      marks, with which the servers test that they see each other's writes
//	80 slots of   the first server's bid, the second server's bid, and the second server's concession
//
// The race for a voter set uses the slot of its version. A block has a single writer and always the same content for a
// version, so a write that lands twice or late is harmless until the slot is reused.
const (
	markBlocks = 4
	slots      = 80
	slotBlocks = 3

	// StorageBlocks is the number of blocks, and StorageBlockSize their size. With the header they fit into 1 MiB.
	StorageBlocks    = markBlocks + slots*slotBlocks
	StorageBlockSize = 4096
	// MaxDevice is the length of the longest path of a storage witness, in bytes.
	MaxDevice = 255
)

// StorageRequest is one access to a storage witness. A proposer has at most one pending for each device, and needs a
// response to each. The steps run in this order, and bypass every cache:
//
//  1. With Create, blank storage gets a header with a new random StorageID.
//  2. If Write is not nil and the header has the StorageID, it is stored durably in block WriteAt, padded with zeros.
//  3. The blocks in Read are read, and then the header.
type StorageRequest struct {
	Number    uint64
	Device    string
	Create    bool
	StorageID StorageID
	WriteAt   int
	Write     []byte
	Read      []int
}

// StorageResponse is the result of a StorageRequest.
type StorageResponse struct {
	Number uint64
	// Fault says why a step has failed, or the write was skipped, with the remedy. The write may still land.
	Fault string
	// Risk says why an access may be blocked when the other server has died, with the remedy.
	Risk      string
	StorageID StorageID // of the header
	Blocks    [][]byte  // in the order of Read; trailing zeros may be left out
}

// blockState is the result of decoding a block.
type blockState uint8

const (
	blank blockState = iota
	intact
	damaged
)

// encodeBlock frames a payload with its length, and with a checksum that also covers the block's position.
func encodeBlock(id StorageID, at int, payload []byte) []byte {
	b := binary.BigEndian.AppendUint16(nil, uint16(len(payload)))
	b = append(b, payload...)
	return binary.BigEndian.AppendUint32(b, blockChecksum(id, at, payload))
}

func blockChecksum(id StorageID, at int, payload []byte) uint32 {
	position := binary.BigEndian.AppendUint16(id[:], uint16(at))
	return crc32.Update(crc32.ChecksumIEEE(position), crc32.IEEETable, payload)
}

func decodeBlock(id StorageID, at int, b []byte) ([]byte, blockState) {
	const frame = 2 + 4
	b = bytes.TrimRight(b, "\x00")
	if len(b) == 0 {
		return nil, blank
	}
	size := 0
	if len(b) >= 2 {
		size = int(binary.BigEndian.Uint16(b))
	}
	if size+frame > StorageBlockSize || len(b) > size+frame {
		return nil, damaged
	}
	whole := make([]byte, size+frame)
	copy(whole, b)
	payload := whole[2 : 2+size]
	if binary.BigEndian.Uint32(whole[2+size:]) != blockChecksum(id, at, payload) {
		return nil, damaged
	}
	return payload, intact
}
