package guest

import (
	"bytes"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"srr/internal/mirror/nbd"
)

func blocks(values ...byte) (out []byte) {
	for _, v := range values {
		out = append(out, bytes.Repeat([]byte{v}, nbd.BlockSize)...)
	}
	return out
}

// TestCut: a power cut keeps flushed and FUA writes. Each other block keeps its old content, or that of a later write.
func TestCut(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(200) {
		d := NewDisk(blocks(1, 1, 1, 1), 5*nbd.BlockSize)
		write := func(block int64, fua bool, values ...byte) {
			if err := d.WriteAt(blocks(values...), block*nbd.BlockSize, fua); err != nil {
				t.Fatal(err)
			}
		}
		write(0, false, 2, 2)
		if err := d.Flush(); err != nil {
			t.Fatal(err)
		}
		write(1, false, 3, 3)
		write(1, false, 4)
		write(3, false, 5)
		write(3, true, 6)
		d.Cut(rand.New(rand.NewPCG(seed, 0)))
		var got [5]byte
		for i := range got {
			b := make([]byte, nbd.BlockSize)
			if _, err := d.ReadAt(b, int64(i)*nbd.BlockSize); err != nil || !bytes.Equal(b, blocks(b[0])) {
				t.Fatalf("seed %d: block %d is torn: %v", seed, i, err)
			}
			got[i] = b[0]
		}
		seen[string(got[1:3])] = true
		if got[0] != 2 || got[3] != 6 || got[4] != 0 {
			t.Errorf("seed %d: the blocks are %v; the first, fourth and fifth have to be 2, 6 and 0", seed, got)
		}
	}
	for _, want := range []string{"\x02\x01", "\x03\x01", "\x04\x01", "\x02\x03", "\x03\x03", "\x04\x03"} {
		if !seen[want] {
			t.Errorf("blocks 1 and 2 were never %v after a cut", []byte(want))
		}
		delete(seen, want)
	}
	if len(seen) > 0 {
		t.Errorf("blocks 1 and 2 had values that nobody wrote: %q", slices.Collect(maps.Keys(seen)))
	}
}
