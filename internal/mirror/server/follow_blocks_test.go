package server

import (
	"bytes"
	"encoding/binary"
	"maps"
	"testing"

	"srr/internal/mirror"
)

func TestBlockListRoundTrip(t *testing.T) {
	var want mirror.BlockSet
	want.Add(0, mirror.BlockSize)
	want.Add(1<<40-mirror.MaxPiece, mirror.MaxPiece)
	var wire bytes.Buffer
	if err := writeBlocks(&wire, &want); err != nil {
		t.Fatal(err)
	}
	got, err := readBlocks(&wire, 1<<40)
	if err != nil {
		t.Fatal(err)
	}
	if !maps.Equal(maps.Collect(got.Chunks(0)), maps.Collect(want.Chunks(0))) {
		t.Error("other blocks were read than were written")
	}
}

func TestBadBlockListIsRefused(t *testing.T) {
	for name, numbers := range map[string][]uint64{
		"a block beyond the end": {1, 2, 0, 0},
		"an overflowing chunk":   {1 << 46, 1, 0, 0},
		"a negative chunk":       {1 << 63, 1, 0, 0},
		"a repeated chunk":       {0, 1, 0, 1, 0, 0},
		"no end":                 {0, 1},
	} {
		wire, _ := binary.Append(nil, binary.BigEndian, numbers)
		if _, err := readBlocks(bytes.NewReader(wire), mirror.ChunkSize+mirror.BlockSize); err == nil {
			t.Errorf("a list with %s is accepted, want an error", name)
		}
	}
}
