package disk

import (
	"errors"
	"io"
	"slices"
	"syscall"
	"testing"

	"srr/internal/mirror"
)

// spoiled is a device with bad sectors.
type spoiled struct {
	io.ReaderAt
	bad []int64
}

func (s spoiled) ReadAt(p []byte, off int64) (int, error) {
	if slices.ContainsFunc(s.bad, func(at int64) bool { return off <= at && at < off+int64(len(p)) }) {
		return 0, syscall.EIO
	}
	return s.ReaderAt.ReadAt(p, off)
}

// TestBadSectorInHeader: the replica opens, errs towards a longer resync, and has rewritten the sector.
func TestBadSectorInHeader(t *testing.T) {
	const perBlock, regions = 8 * mirror.BlockSize, 1<<20 + 3
	for name, x := range map[string]struct {
		bad   int64
		dirty int
	}{
		"the first head":           {0, 0},
		"the second head":          {mirror.BlockSize, 0},
		"the bitmap":               {bitmapAt + mirror.BlockSize, perBlock},
		"the bitmap's final block": {bitmapAt + regions/8, 3},
	} {
		t.Run(name, func(t *testing.T) {
			path := file(t, header+regions<<20)
			h := create(t, path)
			first := open1(t, path)
			first.Clear(first.Bitmap())
			h.Epoch++
			d := &Disk{handle: handle{file: first.file, path: path}}
			err := errors.Join(first.SaveHead(h), d.load(spoiled{d.file, []int64{x.bad}}))
			if err != nil || !errors.Is(d.Mended(), syscall.EIO) {
				t.Fatalf("%v; mended: %v", err, d.Mended())
			}
			if err := errors.Join(d.repairHeader(), d.Close()); err != nil {
				t.Fatal(err)
			}
			d = open1(t, path)
			if got := d.Head(); got.Epoch != h.Epoch || d.Bitmap().Count() != x.dirty || (got.Boot == "") != (x.bad < bitmapAt) {
				t.Errorf("%+v with %d dirty regions", got, d.Bitmap().Count())
			}
		})
	}
}

// TestUnreadableHeads: such a device does not pass for an empty one.
func TestUnreadableHeads(t *testing.T) {
	path := file(t, 9<<20)
	create(t, path)
	d := &Disk{handle: handle{file: open1(t, path).file}}
	if err := d.load(spoiled{d.file, []int64{0, mirror.BlockSize}}); !errors.Is(err, syscall.EIO) || errors.Is(err, ErrNoReplica) {
		t.Error(err)
	}
}
