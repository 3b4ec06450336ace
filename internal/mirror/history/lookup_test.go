package history_test

import (
	"slices"
	"testing"
	"time"

	"srr/internal/base/seedtest"
)

// TestOpenPointThroughChanges: writes, points and merges may come between the steps of Prepare, and between reads.
func TestOpenPointThroughChanges(t *testing.T) {
	for seed := range seedtest.Count(uint64(10)) {
		b := newBed(t, seed, 70)
		open := b.point()
		b.must(b.View(open))
		for i := range 200 {
			b.now = b.now.Add(time.Minute)
			id := b.ids()[b.random.IntN(len(b.ids()))]
			var err error
			switch step := b.random.IntN(20); {
			case step < 6:
				b.write(b.random.IntN(b.size-1), i, i)
			case step < 10:
				b.point()
			case step < 12 && id != open:
				err = b.Drop(id)
			case step < 16:
				_, err = b.Prune(time.Hour)
			case step < 18:
				_, err = b.Prepare(open)
			case step < 19:
				b.wantValid(open, id)
			default:
				open = id
				err = b.View(open)
			}
			b.must(err)
		}
	}
}

// TestIndexFiles: they spare the scan of the undo files, and are rebuilt if they are damaged.
func TestIndexFiles(t *testing.T) {
	const points, records = 3, 20
	for name, damage := range damages {
		b := newBed(t, 0, records)
		for i := range points {
			b.must(b.Pin(b.point(), "operator"))
			for at := range records {
				b.write(at, 100+i)
			}
		}
		b.point()
		first := b.ids()[0]
		for range 2 {
			b.must(b.prune(time.Hour))
			b.must(b.open())
			b.host.Files.Reads = 0
			b.must(b.ReadAt(first, make([]byte, block), 0))
			if got, most := b.host.Files.Reads, 2*points+1; got > most {
				t.Errorf("%s: the first block takes %d reads, want at most %d", name, got, most)
			}
			damage(b.host.Files.Undo, first+".index")
			b.must(b.open())
			b.wantValid(b.ids()...)
		}
	}
}

// TestLargeUndoFileIsScannedInSteps, as one of 1.1.0, which has no index file.
func TestLargeUndoFileIsScannedInSteps(t *testing.T) {
	b := newBed(t, 0, 40<<20/block)
	b.write(0, slices.Repeat([]int{7}, b.size)...)
	first := b.point()
	b.write(0, slices.Repeat([]int{8}, b.size)...)
	b.point()
	b.must(b.open())
	_, err := b.Prepare(first)
	b.must(err)
	if got, records := b.host.Files.Reads, b.size/64; got >= records {
		t.Errorf("one step takes %d reads, want fewer than the %d records", got, records)
	}
	b.wantValid(first)
}
