package server

import (
	"math"
	"slices"
	"testing"

	"srr/internal/mirror"
	"srr/internal/mirror/restore"
)

func TestMalformedRestoreCallsAreRefused(t *testing.T) {
	const size, block = 64 << 20, mirror.BlockSize
	for name, call := range map[string]restoreCall{
		"an unaligned range": {Ranges: []mirror.Range{{Off: 1, Length: block}}},
		"a negative offset":  {Ranges: []mirror.Range{{Off: -block, Length: block}}},
		"a negative length":  {Ranges: []mirror.Range{{Length: -block}}},
		"the end exceeded":   {Ranges: []mirror.Range{{Off: size, Length: block}}},
		"an overflow":        {Ranges: []mirror.Range{{Off: math.MaxInt64 - block + 1, Length: block}}},
		"a long range":       {Ranges: []mirror.Range{{Length: mirror.MaxPiece + block}}},
		"too many ranges":    {Ranges: slices.Repeat([]mirror.Range{{Length: block}}, restore.MaxBatch/block+1)},
		"an invalid point":   {Verb: restoreComplete, Point: mirror.Point{ID: "last"}},
	} {
		if _, err := call.check(size); err == nil {
			t.Errorf("a call with %s is accepted, want an error", name)
		}
	}
}
