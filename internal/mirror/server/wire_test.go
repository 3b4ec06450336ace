package server

import (
	"bufio"
	"bytes"
	"errors"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"srr/internal/mirror"
)

var wireGeometry = mirror.Geometry{Size: 4 << 30, Region: 1 << 20}

// randomOp returns an op of any kind that is sent, and its data.
func randomOp(r *rand.Rand) (op mirror.Op, data []byte) {
	kinds := []mirror.Kind{mirror.Write, mirror.Resync, mirror.Zero, mirror.Compare, mirror.Flush, mirror.ResyncDone, mirror.Advance, mirror.Checkpoint, mirror.Clear}
	kind := r.IntN(len(kinds))
	op = mirror.Op{Kind: kinds[kind], Number: r.Uint64()}
	if kind < 4 {
		op.Off, op.Length = r.Int64N(1<<19)*mirror.BlockSize, mirror.BlockSize<<r.IntN(9)
	}
	switch op.Kind {
	case mirror.Write, mirror.Resync:
		op.Durable, data = r.IntN(2) == 0, make([]byte, op.Length)
		for range r.IntN(8) {
			data[r.IntN(len(data))] = byte(r.Uint32())
		}
	case mirror.Zero:
		op.Allocate, op.Length = r.IntN(2) == 0, op.Length<<r.IntN(11)
	case mirror.Checkpoint, mirror.Clear:
		op.Bitmap = mirror.NewDirtyBitmap(wireGeometry.Regions())
		op.Bitmap.Set(r.IntN(wireGeometry.Regions()))
		data = encodeBitmap(op.Bitmap)
	case mirror.ResyncDone, mirror.Advance:
		op.Generation, op.Format = r.Uint64N(mirror.MaxGeneration), r.IntN(2)*mirror.LatestFormat
	}
	return op, data
}

func encodeOp(op *mirror.Op, data []byte, extended bool) []byte {
	var b bytes.Buffer
	w := bufio.NewWriter(&b)
	writeOp(w, op, data, extended)
	_ = w.Flush()
	return b.Bytes()
}

// TestOpRoundTrip: buffers are reused, so blocks that were not sent have to be cleared.
func TestOpRoundTrip(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 500 {
		op, data := randomOp(random)
		extended := random.IntN(4) > 0
		wire := encodeOp(&op, data, extended)
		if op.Bitmap != nil {
			data = nil
		} else if _, rest := findZeros(data); extended && len(wire) > opLength+len(zeroBlocks{})+rest || !extended && len(wire) != opLength+len(data) {
			t.Fatalf("%+v, extended %v: %d bytes are sent, and %d are not zero", op, extended, len(wire), rest)
		}
		r := bytes.NewReader(wire)
		got, gotData, err := readOp(r, wireGeometry)
		if err != nil || r.Len() > 0 || !reflect.DeepEqual(got, op) || !bytes.Equal(gotData, data) {
			t.Fatalf("%+v instead of %+v, or other data: %v", got, op, err)
		}
		copy(gotData, bytes.Repeat([]byte{0xff}, len(gotData)))
		buffers.put(gotData)
		if _, _, err := readOp(bytes.NewReader(wire[:random.IntN(len(wire))]), wireGeometry); err == nil {
			t.Fatalf("a part of %+v is accepted", op)
		}
	}
}

// TestDamagedOps: every accepted op lies within the disk, and has the data or the bitmap that its kind needs.
func TestDamagedOps(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		op, data := randomOp(random)
		valid := encodeOp(&op, data[:min(len(data), 4*mirror.BlockSize)], true)
		for range 40 {
			wire := slices.Clone(valid)
			wire[random.IntN(min(len(wire), opLength+4))] = byte(random.Uint32()) >> random.IntN(8)
			op, data, err := readOp(bytes.NewReader(wire), wireGeometry)
			carries := op.Kind == mirror.Write || op.Kind == mirror.Resync
			switch {
			case err != nil:
			case op.Off < 0, op.Length < 0, op.Off+op.Length > wireGeometry.Size, (op.Off|op.Length)%mirror.BlockSize != 0,
				carries && int64(len(data)) != op.Length, op.Kind != mirror.Zero && op.Length > maxData, op.Kind == mirror.Repair,
				op.Bitmap != nil && len(op.Bitmap) != wireGeometry.Regions()/64:
				t.Fatalf("%x is accepted as %+v with %d bytes", wire[:opLength], op, len(data))
			}
			buffers.put(data)
		}
	}
}

func TestAnswerRoundTrip(t *testing.T) {
	most := make([]mirror.Sum, maxData/mirror.BlockSize)
	most[len(most)-1][15] = 1
	long := strings.Repeat("x", maxErrorText)
	for _, c := range [][2]opResult{
		{{number: 1}, {number: 1}},
		{{number: 2, sums: most}, {number: 2, sums: most}},
		{{number: 3, failed: errors.New(long + "y"), sums: most}, {number: 3, failed: errors.New(long)}},
	} {
		wire := appendResult(nil, c[0])
		if got, err := readResult(bytes.NewReader(wire)); err != nil || !reflect.DeepEqual(got, c[1]) {
			t.Errorf("answer %d comes back as another one: %v", c[0].number, err)
		}
		if _, err := readResult(bytes.NewReader(wire[:len(wire)-1])); err == nil {
			t.Errorf("a part of answer %d is accepted", c[0].number)
		}
	}
	for _, length := range []int{maxErrorText + 1, resultSums, resultSums + len(most) + 1, 1<<16 - 1} {
		wire := make([]byte, 1<<20)
		wire[8], wire[9] = byte(length>>8), byte(length)
		if _, err := readResult(bytes.NewReader(wire)); err == nil {
			t.Errorf("an answer of length %d is accepted", length)
		}
	}
}

// TestChecksums: a sum depends on the key and on each bit of its block, and on nothing else.
func TestChecksums(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 3))
	for range 200 {
		key, data := [16]byte{byte(random.Uint32())}, slices.Concat(blockOf('A'), blockOf(0), blockOf('A'), blockOf('A'), blockOf(0))
		data[3*mirror.BlockSize+random.IntN(mirror.BlockSize)] ^= 1 << random.IntN(8)
		data[4*mirror.BlockSize+random.IntN(mirror.BlockSize)] ^= 1 << random.IntN(8)
		s, err := checksums(key, data)
		key[15]++
		other, _ := checksums(key, data)
		if err != nil || s[0] != s[2] || s[1] != (mirror.Sum{}) || s[3] == s[0] || s[4] == s[1] || other[0] == s[0] {
			t.Fatalf("%x, and with another key %x: %v", s, other, err)
		}
	}
}
