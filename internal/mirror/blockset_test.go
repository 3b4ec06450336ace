package mirror

import (
	"maps"
	"math/rand/v2"
	"testing"
)

// TestBlockSetAgreesWithMap draws changes of two sets that share pages, until those are dense, and empty again.
func TestBlockSetAgreesWithMap(t *testing.T) {
	const size = 2 * pageChunks * ChunkSize
	random := rand.New(rand.NewPCG(1, 2))
	var sets [2]BlockSet
	want := [2]map[int64]uint64{{}, {}}
	for step := range 40000 {
		i := random.IntN(2)
		off := random.Int64N(size/BlockSize) * BlockSize
		length := (1 + random.Int64N(100)) * BlockSize
		switch n := random.IntN(3000); {
		case n == 0:
			sets[i].remove(0, 2*size)
			if got := sets[i].Bytes(); got != 0 {
				t.Fatalf("step %d: an emptied set has %d bytes, want none", step, got)
			}
			clear(want[i])
			fallthrough
		case n == 1:
			sets[i].addAll(&sets[1-i])
			for chunk, mask := range want[1-i] {
				want[i][chunk] |= mask
			}
		case n < 1500:
			sets[i].Add(off, length)
			chunks(off, length, func(chunk int64, mask uint64) { want[i][chunk] |= mask })
		default:
			sets[i].remove(off, length)
			chunks(off, length, func(chunk int64, mask uint64) { want[i][chunk] &^= mask })
		}
		if step%500 == 0 {
			maps.DeleteFunc(want[i], func(_ int64, mask uint64) bool { return mask == 0 })
			if !maps.Equal(maps.Collect(sets[i].Chunks(0)), want[i]) {
				t.Fatalf("step %d: the set differs from the map", step)
			}
		}
	}
}
