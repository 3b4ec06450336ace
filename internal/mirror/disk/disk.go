// Package disk stores a replica of a mirror on a block device or in a file. The data begin behind a header of 1 MiB, so
// no tool of the host finds a file system there, mounts it, or assembles anything:
//
//	0, 4 KiB     the head, twice: the newer intact one counts
//	8 KiB        reserved
//	64 KiB       the dirty bitmap: a bit for each region written since all replicas were in sync
//	1 MiB        the data
package disk

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"

	"srr/internal/mirror"
)

const (
	header     = 1 << 20
	bitmapAt   = 64 << 10
	maxRegions = (header - bitmapAt) * 8
)

// Disk is an open replica. It is safe for concurrent use.
type Disk struct {
	file *os.File
	aio  *aio
	path string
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
	d := &Disk{file: f, path: path}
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
	return d.file.Close()
}

// Offset converts an offset in the disk to an offset on the device.
func Offset(off int64) int64 { return header + off }

// Path returns the path of the device.
func (d *Disk) Path() string { return d.path }

// Gone reports whether the path no longer leads to the open device. A device that reappears is a new one to the kernel,
// even under the same name. See also CheckHead.
func (d *Disk) Gone() bool {
	opened, err := d.file.Stat()
	if err != nil || d.replaced.Load() {
		return true
	}
	now, err := os.Stat(d.path)
	return err != nil || !os.SameFile(opened, now)
}

// ReadAt reads data.
func (d *Disk) ReadAt(p []byte, off int64) (int, error) {
	if done, err := d.async(aioRead, p, header+off, 0); err != nil {
		return 0, fmt.Errorf("read %s: %w", d.path, err)
	} else if done {
		return len(p), nil
	}
	n, err := d.file.ReadAt(p, header+off)
	if err != nil && !errors.Is(err, io.EOF) {
		return n, fmt.Errorf("read %s: %w", d.path, err)
	}
	return n, err
}

// WriteAt marks the regions dirty, then writes the data. They are durable after Flush, or at once with durable.
func (d *Disk) WriteAt(p []byte, off int64, durable bool) error {
	if err := d.Mark(off, int64(len(p))); err != nil {
		return err
	}
	if durable {
		return d.store(p, header+off)
	}
	return d.write(p, header+off, 0)
}

// Flush returns when all earlier writes are durable.
func (d *Disk) Flush() error {
	done, err := d.async(aioFlush, nil, 0, 0)
	if !done && err == nil {
		err = d.control(unix.Fdatasync)
	}
	if err != nil {
		return fmt.Errorf("flush %s: %w", d.path, err)
	}
	return nil
}

// store writes durably.
func (d *Disk) store(p []byte, off int64) error { return d.write(p, off, unix.RWF_DSYNC) }

func (d *Disk) write(p []byte, off int64, flags int) error {
	done, err := d.async(aioWrite, p, off, flags)
	for !done && err == nil {
		err = d.control(func(fd int) error {
			n, err := unix.Pwritev2(fd, [][]byte{p}, off, flags)
			switch {
			case errors.Is(err, unix.EINTR):
				return nil
			case err != nil:
				return err
			case n == 0:
				return io.ErrShortWrite
			}
			p, off, done = p[n:], off+int64(n), n == len(p)
			return nil
		})
	}
	if err != nil {
		return fmt.Errorf("write to %s: %w", d.path, err)
	}
	return nil
}

// async is aio.do on the device.
func (d *Disk) async(command uint16, p []byte, off int64, flags int) (done bool, err error) {
	err = d.control(func(fd int) (err error) {
		done, err = d.aio.do(command, fd, p, off, flags)
		return err
	})
	return done, err
}

// control makes a system call, during which Close cannot free the descriptor for another file.
func (d *Disk) control(call func(fd int) error) error {
	raw, err := d.file.SyscallConn()
	if err != nil {
		return err
	}
	if closed := raw.Control(func(fd uintptr) { err = call(int(fd)) }); closed != nil {
		return closed
	}
	return err
}

func (d *Disk) load(device io.ReaderAt) (err error) {
	d.rewrite, err = d.loadHead(device)
	if err != nil {
		return err
	}
	if size, err := sizeOf(d.file); err != nil || size < header+d.head.Size {
		return errors.Join(fmt.Errorf("it has %d bytes, and needs %d", size, header+d.head.Size), err)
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
