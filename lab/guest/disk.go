package guest

import (
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"srr/internal/mirror/nbd"
)

// Disk is a guest's disk, in the memory of this process, for an [nbd.Server]. Like a real disk, it acknowledges a write
// from a volatile cache; the data is durable only after a flush.
type Disk struct {
	mu     sync.Mutex
	cached []byte  // the content that reads see
	stable []byte  // the content that survives any power cut
	recent []write // since the last flush, in their order
	failed bool    // all requests fail
}

type write struct {
	off  int64
	data []byte
	fua  bool // durable without a flush
}

// NewDisk returns a disk with this content. Its size is that of the content, or more.
func NewDisk(content []byte, size int64) *Disk {
	content = append(content, make([]byte, max(0, size-int64(len(content))))...)
	return &Disk{cached: content, stable: slices.Clone(content)}
}

// mapDisk returns a disk with the content of a file, which stays unchanged. Only written pages take
// memory, until this process ends.
func mapDisk(file string) (*Disk, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	d := new(Disk)
	for _, view := range []*[]byte{&d.cached, &d.stable} {
		*view, err = unix.Mmap(int(f.Fd()), 0, int(info.Size()), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_NORESERVE)
		if err != nil {
			return nil, fmt.Errorf("map %s: %w", file, err)
		}
	}
	return d, nil
}

// Size is in bytes.
func (d *Disk) Size() int64 { return int64(len(d.cached)) }

// ReadAt reads from the cache.
func (d *Disk) ReadAt(p []byte, off int64) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.failed {
		return 0, unix.EIO
	}
	n := copy(p, d.cached[min(off, d.Size()):])
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// WriteAt writes into the cache, and with fua also to stable storage.
func (d *Disk) WriteAt(p []byte, off int64, fua bool) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.failed {
		return unix.EIO
	}
	copy(d.cached[off:], p)
	d.recent = append(d.recent, write{off, append([]byte(nil), p...), fua})
	return nil
}

// Flush makes all writes durable.
func (d *Disk) Flush() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.failed {
		return unix.EIO
	}
	for _, w := range d.recent {
		copy(d.stable[w.off:], w.data)
	}
	d.recent = nil
	return nil
}

// Fail makes all requests fail, until Replace.
func (d *Disk) Fail() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.failed = true
}

// Replace exchanges the disk for an empty one.
func (d *Disk) Replace() {
	d.mu.Lock()
	defer d.mu.Unlock()
	clear(d.cached)
	clear(d.stable)
	d.recent = nil
	d.failed = false
}

// Durable returns the content that survives any power loss.
func (d *Disk) Durable() []byte {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Clone(d.stable)
}

// Cut simulates a power loss: each unflushed write is kept, lost or torn. It returns how many were not kept completely.
func (d *Disk) Cut(r *rand.Rand) (lost int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, w := range d.recent {
		chance := [...]float64{0, 0.5, 1}[r.IntN(3)] // of each block
		whole := true
		for i := 0; i < len(w.data); i += nbd.BlockSize {
			if w.fua || r.Float64() < chance {
				copy(d.stable[w.off+int64(i):], w.data[i:min(i+nbd.BlockSize, len(w.data))])
			} else {
				whole = false
			}
		}
		if !whole {
			lost++
		}
	}
	for _, w := range d.recent {
		copy(d.cached[w.off:w.off+int64(len(w.data))], d.stable[w.off:])
	}
	d.recent = nil
	return lost
}
