package journey

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"srr/internal/mirror/nbd"
)

// The superblock of ext4, by offsets in its block: Documentation/filesystems/ext4/super.rst.
const (
	ext4MagicAt    = 1024 + 0x38
	ext4Magic      = 0xef53
	ext4IncompatAt = 1024 + 0x60
	ext4Recover    = 0x4 // set by a mount, cleared by an unmount
)

// mountObserver tells from the writes to a shared disk which guests have mounted its ext4 file system. It relies on
// nothing that a guest reports. A mount lasts until the guest writes a clean superblock, or is reset.
type mountObserver struct {
	disk nbd.Disk

	mu         sync.Mutex
	superblock int64           // offset of its block; 0: mkfs has not written it yet
	mounted    map[string]bool // by guest
	freed      time.Time       // when a mount last ended
	seen       mountFindings
}

// mountFindings is what a mountObserver has seen so far.
type mountFindings struct {
	holders []string      // the guests that have mounted the file system now
	mounts  int           // by any guest
	twice   int           // mounts while another guest had mounted it
	foreign int           // writes to the disk while another guest had mounted it
	gap     time.Duration // between the last mount and the end of the one before
}

func (f mountFindings) err() error {
	if f.twice > 0 || f.foreign > 0 {
		return fmt.Errorf("the file system was mounted twice %d times, and got %d writes while another guest had mounted it", f.twice, f.foreign)
	}
	return nil
}

func newMountObserver(disk nbd.Disk) *mountObserver {
	return &mountObserver{disk: disk, mounted: map[string]bool{}}
}

// path returns the disk as one guest uses it.
func (o *mountObserver) path(guest string) nbd.Disk { return observedPath{o.disk, o, guest} }

type observedPath struct {
	nbd.Disk
	observer *mountObserver
	guest    string
}

func (p observedPath) WriteAt(data []byte, off int64, fua bool) error {
	p.observer.written(p.guest, data, off)
	return p.Disk.WriteAt(data, off, fua)
}

func (o *mountObserver) written(guest string, data []byte, off int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	contested := len(o.mounted) > 1 || len(o.mounted) == 1 && !o.mounted[guest]
	if contested {
		o.seen.foreign++
	}
	for block := range slices.Chunk(data, nbd.BlockSize) {
		// Later blocks with the magic number are copies in the journal.
		if o.superblock == 0 && binary.LittleEndian.Uint16(block[ext4MagicAt:]) == ext4Magic {
			o.superblock = off
		}
		switch {
		case o.superblock == 0 || off != o.superblock:
		case block[ext4IncompatAt]&ext4Recover == 0:
			o.end(guest)
		case !o.mounted[guest]:
			o.mounted[guest] = true
			o.seen.mounts++
			o.seen.gap = time.Since(o.freed)
			if contested {
				o.seen.twice++
			}
		}
		off += nbd.BlockSize
	}
}

// reset notes that the emulator of a guest has exited.
func (o *mountObserver) reset(guest string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.end(guest)
}

func (o *mountObserver) end(guest string) {
	if o.mounted[guest] {
		delete(o.mounted, guest)
		o.freed = time.Now()
	}
}

func (o *mountObserver) findings() mountFindings {
	o.mu.Lock()
	defer o.mu.Unlock()
	f := o.seen
	f.holders = slices.Sorted(maps.Keys(o.mounted))
	return f
}
