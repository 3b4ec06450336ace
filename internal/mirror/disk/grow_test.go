package disk

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"testing"

	"srr/internal/mirror"
)

// dirtyDisk has regions of one block, so that a small file has a bitmap of several blocks.
func dirtyDisk(t *testing.T, regions int, room int64) (d *Disk, dirty []int64) {
	t.Helper()
	path := file(t, header+room)
	g := mirror.Geometry{Size: int64(regions) * mirror.BlockSize, Region: mirror.BlockSize}
	if err := Create(path, mirror.Head{Mirror: "m", ID: "c", Geometry: g}, false); err != nil {
		t.Fatal(err)
	}
	d = open1(t, path)
	d.Clear(d.Bitmap())
	marks, random := mirror.NewDirtyBitmap(regions), rand.New(rand.NewPCG(1, 2))
	for _, i := range append(random.Perm(regions - 1)[:200], regions-1) {
		marks.Set(i)
		dirty = append(dirty, int64(i)*mirror.BlockSize)
	}
	if err := d.MarkAll(marks); err != nil {
		t.Fatal(err)
	}
	return d, dirty
}

func headerOf(t *testing.T, d *Disk) []byte {
	t.Helper()
	b := Aligned(header)
	if _, err := d.file.ReadAt(b, 0); err != nil {
		t.Fatal(err)
	}
	return b
}

// torn returns the states that a power cut during a step may leave: each subset of the changed blocks, and one of them
// in part.
func torn(before, after []byte) (headers [][]byte) {
	var changed []int
	for at := 0; at < header; at += mirror.BlockSize {
		if !bytes.Equal(before[at:][:mirror.BlockSize], after[at:][:mirror.BlockSize]) {
			changed = append(changed, at)
		}
	}
	for subset := range 1 << len(changed) {
		b := bytes.Clone(before)
		for i, at := range changed {
			if subset&(1<<i) != 0 {
				copy(b[at:], after[at:][:mirror.BlockSize])
			}
		}
		headers = append(headers, b)
	}
	for _, at := range changed {
		b := bytes.Clone(before)
		copy(b[at:], after[at:][:headText])
		headers = append(headers, b)
	}
	return headers
}

func checkDirty(t *testing.T, d *Disk, dirty []int64) {
	t.Helper()
	g, marks := d.Head().Geometry, d.Bitmap()
	for _, off := range dirty {
		if !marks.Has(int(off / g.Region)) {
			t.Fatalf("offset %d is not dirty any more with %+v", off, g)
		}
	}
}

// TestGrowInterrupted: every state that a power cut leaves of a growth has all dirty ranges, and can be grown again.
func TestGrowInterrupted(t *testing.T) {
	const regions, room = 2*8*mirror.BlockSize + 77, 1 << 30
	for name, to := range map[string]mirror.Geometry{
		"same region":       {Size: room / 2, Region: mirror.BlockSize},
		"doubled region":    {Size: room / 2, Region: 2 * mirror.BlockSize},
		"quadrupled region": {Size: room, Region: 4 * mirror.BlockSize},
	} {
		t.Run(name, func(t *testing.T) {
			d, dirty := dirtyDisk(t, regions, room)
			for _, step := range d.growth(to) {
				before := headerOf(t, d)
				if err := step(); err != nil {
					t.Fatal(err)
				}
				for _, left := range torn(before, headerOf(t, d)) {
					checkRecovery(t, left, room, dirty)
				}
			}
			d.Close()
			d = open1(t, d.path)
			checkDirty(t, d, dirty)
			if d.Head().Geometry != to || d.Bitmap().Count() > len(dirty) {
				t.Errorf("%+v with %d dirty regions for %d ranges", d.Head(), d.Bitmap().Count(), len(dirty))
			}
		})
	}
}

func checkRecovery(t *testing.T, left []byte, room int64, dirty []int64) {
	t.Helper()
	path := file(t, 0)
	if err := errors.Join(os.WriteFile(path, left, 0), os.Truncate(path, header+room)); err != nil {
		t.Fatal(err)
	}
	d := open1(t, path)
	checkDirty(t, d, dirty)
	b := headerOf(t, d)
	for i := range 2 { // The loss of one head must not bring back a geometry that the bitmap does not have.
		if h, _, err := decodeHead(b[i*mirror.BlockSize:][:mirror.BlockSize]); err == nil && h.Geometry != d.geometry {
			t.Fatalf("head %d has %+v, and the bitmap %+v", i, h.Geometry, d.geometry)
		}
	}
	if err := d.Grow(room); err != nil {
		t.Fatal(err)
	}
	d.Close()
	checkDirty(t, open1(t, path), dirty)
}

// TestGrow: a device is enlarged while it is open. Dirty bits that are set meanwhile and afterwards persist.
func TestGrow(t *testing.T) {
	path := file(t, header+8<<20)
	create(t, path)
	d := open1(t, path)
	d.Clear(d.Bitmap())
	if err := d.Grow(200 << 20); err == nil || !strings.Contains(err.Error(), "enlarge the device") {
		t.Errorf("beyond the device: %v", err)
	}
	if err := d.Grow(4 << 20); err == nil {
		t.Error("it shrinks")
	}
	if err := os.Truncate(path, header+200<<20); err != nil {
		t.Fatal(err)
	}
	dirty := []int64{1 << 20, 3 << 20, 7 << 20}
	var marking sync.WaitGroup
	for _, off := range dirty {
		marking.Go(func() {
			if err := d.Mark(off, mirror.BlockSize); err != nil || len(d.Holes()) == 0 {
				t.Error(err)
			}
		})
	}
	err := d.Grow(200 << 20)
	marking.Wait()
	if err := errors.Join(err, d.WriteAt(Aligned(mirror.BlockSize), 199<<20, true), d.Close()); err != nil {
		t.Fatal(err)
	}
	d = open1(t, path)
	checkDirty(t, d, append(dirty, 199<<20))
	if d.Head().Size != 200<<20 || d.Bitmap().Count() != 4 {
		t.Errorf("%+v with %d dirty regions", d.Head(), d.Bitmap().Count())
	}
}
