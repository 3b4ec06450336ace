package disk

import (
	"bytes"
	"math/rand/v2"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/mirror"
)

func (d *Disk) allocated(t *testing.T) int64 {
	var s unix.Stat_t
	check(t, unix.Stat(d.path, &s))
	return s.Blocks * 512
}

// TestZeroing plays all ways to write zeros against a model.
func TestZeroing(t *testing.T) {
	const size, blocks = 4 << 20, 4 << 20 / mirror.BlockSize
	d := clean(t, size)
	random, want, got := rand.New(rand.NewPCG(1, 2)), make([]byte, size), Aligned(size)
	for step := range 100 {
		first := random.IntN(blocks)
		data := Aligned((1 + random.IntN(blocks-first)) * mirror.BlockSize)
		off, length := int64(first)*mirror.BlockSize, int64(len(data))
		d.Clear(mirror.All(4))
		way := random.IntN(4)
		switch way {
		case 0:
			check(t, d.Zero(off, length, random.IntN(2) == 0))
		case 1:
			check(t, d.Mark(off, length))
			check(t, d.writeZeros(header+off, length, random.IntN(2) == 0))
		default:
			for range random.IntN(40) {
				data[random.IntN(len(data))] = byte(step)
			}
			check(t, d.WriteSparse(data, off))
		}
		copy(want[off:], data)
		if _, err := d.ReadAt(got, 0); err != nil || !bytes.Equal(got, want) || !d.allMarked(d.geometry.Touched(off, length)) {
			t.Fatalf("step %d, way %d: other data, or marks %b: %v", step, way, d.Bitmap(), err)
		}
	}
}

// TestStaysThin: zeros take no space unless allocation is requested.
func TestStaysThin(t *testing.T) {
	const size, slack = 8 << 20, 256 << 10
	d := clean(t, size)
	check(t, d.Zero(0, size, false))
	empty, sparse := d.allocated(t), Aligned(size)
	sparse[0], sparse[size/2] = 1, 1
	for _, c := range []struct {
		what  string
		do    func() error
		takes int64
	}{
		{"a sparse write", func() error { return d.WriteSparse(sparse, 0) }, 0},
		{"writing zeros over holes", func() error { return d.writeZeros(header, size, false) }, 0},
		{"allocated zeros", func() error { return d.Zero(0, size, true) }, size},
		{"freeing them", func() error { return d.Zero(0, size, false) }, 0},
	} {
		check(t, c.do())
		if takes := d.allocated(t) - empty; takes < c.takes || takes > c.takes+slack {
			t.Errorf("after %s the data take %d bytes, want %d", c.what, takes, c.takes)
		}
	}
	if !d.Frees() {
		t.Error("a sparse file is not trimmed")
	}
}

func TestHoles(t *testing.T) {
	d := clean(t, 8<<20)
	for _, off := range []int64{2<<20 - mirror.BlockSize, 5 << 20, 8<<20 - mirror.BlockSize} {
		check(t, d.WriteAt(filled('A', mirror.BlockSize), off, false))
	}
	if holes := d.Holes()[0]; holes&0b10100010 != 0 || holes&0b1001 != 0b1001 {
		t.Errorf("holes %b", holes)
	}
	check(t, d.file.Truncate(header+4<<20))
	if holes := d.Holes()[0]; holes>>4 != 0 {
		t.Errorf("holes %b in half of the file", holes)
	}
}

// TestBlank: a replica counts as blank only if all of it was zeroed in time.
func TestBlank(t *testing.T) {
	const size = 100 << 20
	d := clean(t, size)
	last := filled('A', mirror.BlockSize)
	check(t, d.WriteAt(last, size-mirror.BlockSize, false))
	if d.blank(time.Minute) {
		t.Error("a file loses its space")
	}
	d.block = true
	if d.blank(time.Nanosecond) {
		t.Error("a slow device is blank")
	}
	if !d.blank(time.Hour) {
		t.Error("a quick device is not blank")
	}
	if _, err := d.ReadAt(last, size-mirror.BlockSize); err != nil || !IsZero(last) {
		t.Errorf("the last block has %q: %v", last[0], err)
	}
	h := d.Head()
	h.Blank = true
	d.Close()
	check(t, Create(d.path, h, true))
	if open1(t, d.path).Head().Blank {
		t.Error("a replica that was not zeroed is blank")
	}
}
