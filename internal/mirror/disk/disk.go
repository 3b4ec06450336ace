// Package disk stores a replica of a mirror on a block device or in a file. The data begin behind a header of 1 MiB, so
// no tool of the host finds a file system there, mounts it, or assembles anything:
//
//	0, 4 KiB     the head, twice: the newer intact one counts
//	8 KiB        the seal, twice; only in external metadata
//	64 KiB       the dirty bitmap: a bit for each region written since all replicas were in sync
//	1 MiB        the data
//
// With external metadata the header is on another device or in a file, and the data begin at the first byte.
package disk

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"unsafe"

	"srr/internal/mirror"
)

const (
	header     = 1 << 20
	bitmapAt   = 64 << 10
	maxRegions = (header - bitmapAt) * 8
)

// Disk is an open replica. It is safe for concurrent use.
type Disk struct {
	handle             // of the data
	external *external // nil: the header is in front of the data
	// rewrite is as in loadHead.
	rewrite bool
	// unreadable is as in Mended.
	unreadable error
	provisioning
	replaced atomic.Bool // see CheckHead

	saving sync.Mutex // held while a head is written, which may hang
	number uint64     // of the last head that was written
	mu     sync.Mutex // guards head; changing head takes saving, too
	head   mirror.Head

	growing  sync.RWMutex // Grow takes it before marking; either lock guards geometry and the slices of the bitmap
	geometry mirror.Geometry
	bitmap
}

// Open opens the replica on a device, exclusively.
func Open(path string) (*Disk, error) {
	f, _, err := open(path)
	if err != nil {
		return nil, err
	}
	d := &Disk{handle: handle{file: f, path: path}}
	d.probe(f)
	if err := d.load(f); err != nil {
		f.Close()
		return nil, fmt.Errorf("read the replica on %s: %w", path, err)
	}
	if err := d.repairHeader(); err != nil {
		f.Close()
		return nil, err
	}
	d.aio = newAIO(f, d.block)
	return d, nil
}

// Close releases the device.
func (d *Disk) Close() error {
	d.aio.close()
	if d.external != nil {
		defer d.external.metadata.file.Close()
	}
	return d.file.Close()
}

// Path returns the path of the device.
func (d *Disk) Path() string { return d.path }

// Gone reports whether the path no longer leads to the open device. A device that reappears is a new one to the kernel,
// even under the same name. See also CheckHead.
func (d *Disk) Gone() bool {
	return d.replaced.Load() || d.gone() || d.external != nil && d.header().gone()
}

// ReadAt reads data.
func (d *Disk) ReadAt(p []byte, off int64) (int, error) {
	stored, err := d.stored(off, int64(len(p)))
	if err != nil {
		return 0, err
	}
	if n, err := d.read(p[:stored], d.Offset(off)); err != nil {
		return n, err
	}
	clear(p[stored:])
	return len(p), nil
}

// WriteAt marks the regions dirty, then writes the data. They are durable after Flush, or at once with durable.
func (d *Disk) WriteAt(p []byte, off int64, durable bool) error {
	return d.change(off, int64(len(p)), p[:min(len(p), mirror.BlockSize)], func(at, length int64) error {
		if durable {
			return d.store(p[:length], at)
		}
		return d.write(p[:length], at, 0)
	})
}

// change is the only way in which data are changed. When the metadata durably allows for it, it calls write with the
// range on the device. The new data begin with the block first.
func (d *Disk) change(off, length int64, first []byte, write func(at, length int64) error) error {
	stored, err := d.stored(off, length)
	if err != nil {
		return err
	}
	if err := d.markDRBD(); err != nil {
		return err
	}
	if err := d.Mark(off, length); err != nil {
		return err
	}
	if err := d.external.beginWrite(off, length, first); err != nil {
		return err
	}
	defer d.external.endWrite()
	return write(d.Offset(off), stored)
}

func (d *Disk) load(device io.ReaderAt) (err error) {
	d.rewrite, err = d.loadHead(device)
	if err != nil {
		return err
	}
	switch {
	case d.head.External() && d.external == nil:
		return errors.New("it holds only the metadata of a replica, whose data begin at the first byte of another device")
	case !d.head.External() && d.external != nil:
		return errors.New("it holds a whole replica, not external metadata")
	}
	if size, err := sizeOf(d.file); err != nil || size < d.Offset(d.head.Usable()) {
		return errors.Join(fmt.Errorf("it has %d bytes, and needs %d", size, d.Offset(d.head.Usable())), err)
	}
	d.geometry = d.head.Geometry
	d.dirty = mirror.NewDirtyBitmap(d.geometry.Regions())
	d.durable = newMarked(len(d.dirty))
	raw := Aligned((len(d.dirty)*8 + mirror.BlockSize - 1) / mirror.BlockSize * mirror.BlockSize)
	if err := readBlocks(device, raw, bitmapAt, 0xff); err != nil {
		d.unreadable = errors.Join(d.unreadable, fmt.Errorf("read the dirty bitmap: %w", err))
	}
	all := mirror.All(d.geometry.Regions())
	for i := range d.dirty {
		d.dirty[i] = binary.LittleEndian.Uint64(raw[i*8:]) & all[i]
		d.durable[i].Store(d.dirty[i])
	}
	return nil
}

func newMarked(words int) []atomic.Uint64 { return make([]atomic.Uint64, words) }

// Aligned returns a buffer aligned for O_DIRECT.
func Aligned(size int) []byte {
	b := make([]byte, size+mirror.BlockSize)
	skip := int(-uintptr(unsafe.Pointer(&b[0])) & (mirror.BlockSize - 1))
	return b[skip : skip+size : skip+size]
}
