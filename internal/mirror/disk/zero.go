package disk

import (
	"bytes"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/mirror"
)

var zeroBlock [mirror.BlockSize]byte

// IsZero reports whether a block has only zeros.
func IsZero(block []byte) bool { return bytes.Equal(block, zeroBlock[:]) }

// Zero marks the regions, and then makes a range read as zeros. It is durable after Flush. Without allocate
// a thin device frees the space, or at least takes no more.
func (d *Disk) Zero(off, length int64, allocate bool) error {
	return d.change(off, length, zeroBlock[:], func(at, length int64) (err error) {
		partial := length % mirror.BlockSize // the last block of an adopted device
		if length > partial {
			err = d.zero(at, length-partial, allocate)
		}
		if err == nil && partial > 0 {
			err = d.write(Aligned(int(partial)), at+length-partial, 0)
		}
		if err != nil {
			return fmt.Errorf("zero a range of %s: %w", d.path, err)
		}
		return nil
	})
}

func (d *Disk) zero(at, length int64, allocate bool) error {
	allocate = allocate || d.Exposes()
	if d.thin != nil && !allocate {
		return d.writeZeros(at, d.unmap(at, length), false)
	}
	err := d.fallocate(at, length, allocate)
	if errors.Is(err, unix.EOPNOTSUPP) || d.block && err != nil { // a disk may reject a command that it advertises
		return d.writeZeros(at, length, allocate)
	}
	return err
}

func (d *Disk) fallocate(at, length int64, allocate bool) error {
	mode := uint32(unix.FALLOC_FL_PUNCH_HOLE)
	if allocate {
		mode = unix.FALLOC_FL_ZERO_RANGE
	}
	err := d.control(func(fd int) error {
		for {
			if err := unix.Fallocate(fd, mode|unix.FALLOC_FL_KEEP_SIZE, at, length); !errors.Is(err, unix.EINTR) {
				return err
			}
		}
	})
	if errors.Is(err, unix.EOPNOTSUPP) && !allocate {
		d.frees.Store(false)
	}
	return err
}

// zeroBuffers pools the buffers of writeZeros.
var zeroBuffers = sync.Pool{New: func() any { return (*[mirror.MaxPiece]byte)(Aligned(mirror.MaxPiece)) }}

// writeZeros is for devices that cannot zero a range. Without allocate, it skips blocks that read as zeros.
func (d *Disk) writeZeros(at, length int64, allocate bool) error {
	buffer := zeroBuffers.Get().(*[mirror.MaxPiece]byte)
	defer zeroBuffers.Put(buffer)
	for end := at + length; at < end; at += int64(len(buffer)) {
		p := buffer[:min(int64(len(buffer)), end-at)]
		runs := []run{{to: len(p)}}
		if !allocate {
			if _, err := d.file.ReadAt(p, at); err == nil {
				runs = dataRuns(p)
			}
		}
		for _, r := range runs {
			clear(p[r.from:r.to])
			if _, err := d.file.WriteAt(p[r.from:r.to], at+int64(r.from)); err != nil {
				return err
			}
		}
	}
	return nil
}

// minHole is the shortest run of zeros that is worth a request of its own. No thin volume has smaller chunks.
const minHole = 64 << 10

type run struct{ from, to int }

// dataRuns are the parts of a buffer between its long runs of zeros.
func dataRuns(p []byte) (runs []run) {
	for at := 0; at < len(p); at += mirror.BlockSize {
		switch n := len(runs); {
		case IsZero(p[at:][:mirror.BlockSize]):
		case n > 0 && at-runs[n-1].to < minHole:
			runs[n-1].to = at + mirror.BlockSize
		default:
			runs = append(runs, run{at, at + mirror.BlockSize})
		}
	}
	return runs
}

// WriteSparse is WriteAt that allocates no space for runs of zeros.
func (d *Disk) WriteSparse(p []byte, off int64) error {
	done := 0
	for _, r := range append(dataRuns(p), run{len(p), len(p)}) {
		if r.from > done {
			if err := d.Zero(off+int64(done), int64(r.from-done), false); err != nil {
				return err
			}
		}
		done = r.to
		if r.from < r.to {
			if err := d.WriteAt(p[r.from:r.to], off+int64(r.from), false); err != nil {
				return err
			}
		}
	}
	return nil
}

const (
	// blankTime is how long blank may delay a start. It is well below the time after which a device counts as hung.
	blankTime = 5 * time.Second
	// maxBlankStep bounds the duration of a step on a device that is quick only where it is empty.
	maxBlankStep = 16 << 30
)

// blank zeroes the data of a new replica, and reports whether that is complete and durable. It gives up as soon as
// the device turns out too slow. A file keeps its space: it has Holes.
func (d *Disk) blank(limit time.Duration) bool {
	began, size := time.Now(), d.geometry.Size
	for off, step := int64(0), int64(16<<20); off < size; {
		if !d.block || !d.Frees() {
			return false
		}
		at, length := time.Now(), min(step, size-off)
		if !d.free(header+off, length) {
			return false
		}
		off += length
		took, left := time.Since(at), limit-time.Since(began)
		switch slow := took > limit/20; {
		case off < size && (left < 0 || slow && float64(size-off)/float64(length)*float64(took) > float64(left)):
			return false
		case !slow:
			step = min(2*step, maxBlankStep)
		}
	}
	return d.Flush() == nil
}

// free is zero that writes and reads at most a few MiB, and reports whether that was enough.
func (d *Disk) free(at, length int64) bool {
	if d.thin == nil {
		return d.fallocate(at, length, false) == nil
	}
	mapped := d.unmap(at, length)
	return mapped <= 64<<20 && d.writeZeros(at, mapped, false) == nil
}

// holesTime is how long Holes may delay a start.
const holesTime = 50 * time.Millisecond

// Holes returns regions that lie in holes of a sparse file. It may miss some, and a block device has none.
func (d *Disk) Holes() mirror.DirtyBitmap {
	g := d.Head().Geometry
	holes, began := mirror.NewDirtyBitmap(g.Regions()), time.Now()
	_ = d.control(func(fd int) error {
		for off, skip := int64(0), g.Region; off < g.Size && time.Since(began) < holesTime; {
			data, err := unix.Seek(fd, d.Offset(off), unix.SEEK_DATA)
			if errors.Is(err, unix.ENXIO) { // The missing tail of a truncated file is not a hole.
				data, err = unix.Seek(fd, 0, unix.SEEK_END)
			}
			if err != nil || data < d.Offset(off) {
				return err
			}
			data = min(data-d.Offset(0), g.Size)
			first, after := g.Covered(off, data-off)
			for i := first; i < after; i++ {
				holes.Set(i)
			}
			skip *= 2
			if first < after {
				skip = g.Region
			}
			off = data - data%g.Region + skip
		}
		return nil
	})
	return holes
}
