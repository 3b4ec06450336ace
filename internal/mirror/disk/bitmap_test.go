package disk

import (
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/mirror"
)

// awaitBatch returns when so many writes wait for the next update of the bitmap.
func awaitBatch(t *testing.T, d *Disk, writes int) {
	t.Helper()
	for began := time.Now(); time.Since(began) < 30*time.Second; time.Sleep(time.Millisecond) {
		d.batching.Lock()
		full := d.batch != nil && len(d.batch.regions) == writes
		d.batching.Unlock()
		if full {
			return
		}
	}
	t.Fatalf("%d writes do not wait for the bitmap", writes)
}

func writeTo(d *Disk, region int64) <-chan error {
	return begin(func() error { return d.WriteAt(filled('A', mirror.BlockSize), region<<20, false) })
}

// next returns the next request, which has to be at that offset of the device.
func next(t *testing.T, requests <-chan *aioRequest, offset int64) *aioRequest {
	t.Helper()
	r := <-requests
	if r.offset != offset {
		t.Fatalf("a request at %d instead of %d", r.offset, offset)
	}
	return r
}

// TestGroupCommit: writes that arrive during an update of the bitmap share the next one, and its failure.
func TestGroupCommit(t *testing.T) {
	d := clean(t, 8<<20)
	requests := intercept(t, d)
	first := writeTo(d, 0)
	update := next(t, requests, bitmapAt)
	shared := []<-chan error{writeTo(d, 1), writeTo(d, 2), writeTo(d, 2)}
	awaitBatch(t, d, len(shared))
	update.pass()
	for range 2 { // the data of the first, and one update for the others
		r := <-requests
		if r.offset == header {
			r.pass()
			continue
		}
		r.fail(unix.EIO)
		if r.offset != bitmapAt {
			t.Errorf("data are written at %d before their mark", r.offset)
		}
	}
	check(t, <-first)
	for _, result := range shared {
		if err := <-result; !errors.Is(err, unix.EIO) {
			t.Errorf("a write without a mark: %v", err)
		}
	}
	again := writeTo(d, 2)
	next(t, requests, bitmapAt).pass()
	next(t, requests, Offset(2<<20)).pass()
	check(t, <-again)
}

// TestNothingOvertakesClear: a write during a Clear of its region waits for that, and marks it anew.
func TestNothingOvertakesClear(t *testing.T) {
	for _, result := range []unix.Errno{unix.EAGAIN, unix.EIO} { // a failed Clear may have reached the device
		d := clean(t, 8<<20)
		check(t, d.Mark(0, 2<<20))
		requests := intercept(t, d)
		go d.Clear(mirror.All(8))
		clearing := next(t, requests, bitmapAt)
		written := writeTo(d, 1)
		awaitBatch(t, d, 1)
		clearing.fail(result)
		next(t, requests, bitmapAt).pass()
		next(t, requests, Offset(1<<20)).pass()
		check(t, <-written)
		check(t, d.file.Close())
		if m := open1(t, d.path).Bitmap(); m[0] != 0b10 {
			t.Errorf("marks %b", m)
		}
	}
}

// TestScatteredMarks: the device has exactly the bits that were set, in near and in distant blocks of the bitmap.
func TestScatteredMarks(t *testing.T) {
	const size = 2 << 40
	d := clean(t, size)
	random, want := rand.New(rand.NewPCG(1, 1)), mirror.NewDirtyBitmap(d.geometry.Regions())
	for range 10 {
		var marking sync.WaitGroup
		for range 6 {
			off, length := random.Int64N(size-4<<20), 1+random.Int64N(4<<20)
			for i, after := d.geometry.Touched(off, length); i < after; i++ {
				want.Set(i)
			}
			marking.Go(func() {
				if err := d.Mark(off, length); err != nil {
					t.Error(err)
				}
			})
		}
		marking.Wait()
	}
	d.Close()
	if got := open1(t, d.path).Bitmap(); !slices.Equal(got, want) {
		t.Errorf("%d marks, want %d", got.Count(), want.Count())
	}
}
