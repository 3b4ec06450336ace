package server

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"math/bits"

	"srr/internal/mirror"
)

// A list of blocks has the number and the mask of each chunk, in ascending order, with 8 bytes each. A mask of 0 ends it.
const chunkEntryLength = 16

func writeBlocks(to io.Writer, blocks *mirror.BlockSet) error {
	w := bufio.NewWriterSize(to, recordSize)
	for chunk, mask := range blocks.Chunks(0) {
		entry := binary.BigEndian.AppendUint64(w.AvailableBuffer(), uint64(chunk))
		_, _ = w.Write(binary.BigEndian.AppendUint64(entry, mask)) // the writer keeps its first error
	}
	_, _ = w.Write(make([]byte, chunkEntryLength))
	return w.Flush()
}

// readBlocks reads a list of blocks of a disk with a size.
func readBlocks(r io.Reader, size int64) (blocks mirror.BlockSet, err error) {
	var entry [chunkEntryLength]byte
	for least := int64(0); ; {
		if _, err := io.ReadFull(r, entry[:]); err != nil {
			return blocks, err
		}
		chunk := int64(binary.BigEndian.Uint64(entry[:]))
		mask := binary.BigEndian.Uint64(entry[8:])
		if mask == 0 {
			return blocks, nil
		}
		end := chunk*mirror.ChunkSize + int64(bits.Len64(mask))*mirror.BlockSize
		if chunk < least || chunk > size/mirror.ChunkSize || end > size {
			return blocks, fmt.Errorf("the changed chunk %d is out of order, or beyond the disk of %d bytes", chunk, size)
		}
		blocks.AddChunk(chunk, mask)
		least = chunk + 1
	}
}
