package server

import (
	"bufio"
	"io"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
)

// The data of a packed op are a zeroBlocks, and then only the other blocks.

// zeroBlocks has a bit for each block of an op that is all zeros.
type zeroBlocks [maxData / mirror.BlockSize / 8]byte

// findZeros returns the blocks of zeros in some data, and how many bytes the others have.
func findZeros(data []byte) (z zeroBlocks, rest int) {
	for i := range len(data) / mirror.BlockSize {
		if disk.IsZero(data[i*mirror.BlockSize:][:mirror.BlockSize]) {
			z[i/8] |= 1 << (i % 8)
		} else {
			rest += mirror.BlockSize
		}
	}
	return z, rest
}

func (z *zeroBlocks) has(i int) bool { return z[i/8]&(1<<(i%8)) != 0 }

// writePacked ignores errors: the writer keeps its first one.
func writePacked(w *bufio.Writer, z zeroBlocks, data []byte) {
	_, _ = w.Write(z[:])
	for i := range len(data) / mirror.BlockSize {
		if !z.has(i) {
			_, _ = w.Write(data[i*mirror.BlockSize:][:mirror.BlockSize])
		}
	}
}

func readPacked(r io.Reader, data []byte) error {
	var z zeroBlocks
	if _, err := io.ReadFull(r, z[:]); err != nil {
		return err
	}
	for i := range len(data) / mirror.BlockSize {
		if block := data[i*mirror.BlockSize:][:mirror.BlockSize]; z.has(i) {
			clear(block)
		} else if _, err := io.ReadFull(r, block); err != nil {
			return err
		}
	}
	return nil
}
