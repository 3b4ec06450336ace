package follower

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"srr/internal/mirror"
	"srr/internal/mirror/history"
)

// TestScratchOverflowsIntoMemory: it keeps all writes while the history fills and empties, up to the limit of the memory.
func TestScratchOverflowsIntoMemory(t *testing.T) {
	const blocks, block = 64, mirror.BlockSize
	var room int64
	s, err := Home{Room: func(string) (int64, error) { return room, nil }}.newScratch(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	s.memoryLeft = min(s.memoryLeft, blocks*block)
	random := rand.New(rand.NewPCG(1, 1))
	for i := range 200 {
		room = random.Int64N(3) << 30
		off := random.Int64N(blocks-3) * block
		data := bytes.Repeat([]byte{byte(i)}, (1+random.IntN(4))*block)
		if err := s.writeAt(data, off); err != nil {
			t.Fatal(err)
		}
		for at := off; at < off+int64(len(data)); at += block {
			got := make([]byte, block)
			if _, err := s.fileOf(at).ReadAt(got, at); !bytes.Equal(got, data[:block]) {
				t.Fatalf("byte %d has %d (%v), want %d", at, got[0], err, i)
			}
		}
	}
	room = 0
	if err := s.writeAt(make([]byte, blocks*block), blocks*block); !errors.Is(err, history.ErrFull) {
		t.Errorf("a write beyond the limit gives %v, want ErrFull", err)
	}
}
