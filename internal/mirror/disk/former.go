package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"slices"

	"srr/internal/mirror/drbd"
)

// DRBD's metadata must not call a replica equal to its peer, or up to date, when that is no longer true. So it is marked
// as newer before the first write, and retired before the replica is connected to another one.

// MetaDisk names DRBD's external metadata. The zero value stands for internal metadata, or none.
type MetaDisk struct {
	Name string `json:",omitempty"` // as for drbd.MetaDisk
	// Found is the generation that it had when a command examined it. Metadata that does not know that one belongs to
	// another resource by now, and is left alone.
	Found uint64 `json:",omitempty"`
}

// former is the part of a seal that says where DRBD's metadata is to be kept true.
type former struct {
	MetaDisk
	Marked uint64 `json:",omitempty"` // the generation of the last mark, which may not have been written
}

// formerOf returns nil for a device without DRBD's metadata.
func formerOf(s *Survey, m MetaDisk) *former {
	switch {
	case s.DRBD != nil:
		return &former{}
	case m.Name != "" && m.Found != 0:
		return &former{MetaDisk: m}
	}
	return nil
}

// owns reports whether a superblock still describes the replica.
func (f *former) owns(s *drbd.Superblock) bool {
	known := func(u uint64) bool { return u == s.Current || slices.Contains(s.Earlier, u) }
	return f.Name == "" || known(f.Found) || f.Marked != 0 && known(f.Marked)
}

// markDRBD precedes each write. It looks at the metadata once after Open, since DRBD may have run before that.
func (d *Disk) markDRBD() error {
	x := d.external
	if x == nil || !x.unmarked.Load() {
		return nil
	}
	x.renewing.Lock()
	defer x.renewing.Unlock()
	if !x.unmarked.Load() {
		return nil
	}
	err := d.rewriteDRBD(func(block []byte, f *former) [][]byte {
		if drbd.IsMarked(block, f.Marked) {
			return nil
		}
		f.Marked = drbd.Generation(rand.Uint64())
		return drbd.MarkNewer(block, f.Marked)
	})
	if err != nil {
		return fmt.Errorf("mark DRBD's metadata of %s as newer: %w", d.path, err)
	}
	x.unmarked.Store(false)
	return nil
}

// RetireDRBD makes the replica Inconsistent for DRBD, which cannot know from now on which replica is the newest.
func (d *Disk) RetireDRBD() error {
	x := d.external
	if x == nil || !x.unretired.Load() {
		return nil
	}
	x.renewing.Lock()
	defer x.renewing.Unlock()
	if err := d.rewriteDRBD(func(block []byte, _ *former) [][]byte { return drbd.Retire(block) }); err != nil {
		return fmt.Errorf("mark DRBD's metadata of %s as Inconsistent: %w", d.path, err)
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	next := x.seal
	next.Former = nil
	if err := x.saveSeal(next); err != nil {
		return err
	}
	x.unmarked.Store(false)
	x.unretired.Store(false)
	return nil
}

// rewriteDRBD stores the versions of the superblock that edit returns. Like any block, it leaves the seal first. The
// caller holds renewing.
func (d *Disk) rewriteDRBD(edit func(block []byte, f *former) [][]byte) error {
	x := d.external
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.seal.Former == nil {
		return nil
	}
	f := *x.seal.Former
	holder, at := &d.handle, x.seal.DRBD.At
	if f.Name != "" {
		var err error
		holder, at, err = openMetaDisk(f.Name)
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		defer holder.file.Close()
	} else if at < x.end.Load() { // it was erased
		return nil
	}
	block := Aligned(drbd.BlockSize)
	if _, err := holder.read(block, at); err != nil {
		return err
	}
	if s, err := drbd.Parse(block); err != nil || !f.owns(s) {
		return nil
	}
	versions := edit(block, &f)
	if versions == nil {
		return nil
	}
	next := x.seal
	next.Former = &f
	next.DRBD.Sum = 0
	next.Writes = writeCount{}
	if err := x.saveSeal(next); err != nil {
		return err
	}
	for _, version := range versions {
		copy(block, version)
		if err := holder.store(block, at); err != nil {
			return err
		}
	}
	if f.Name != "" {
		return nil
	}
	next.DRBD = sampleOf(block, at)
	return x.saveSeal(next)
}

// openMetaDisk does not claim the device: other DRBD resources may share it.
func openMetaDisk(name string) (h *handle, superblock int64, err error) {
	path, superblock, err := drbd.MetaDisk(name)
	if err != nil {
		return nil, 0, err
	}
	f, err := openDirect(path, os.O_RDWR)
	if err != nil {
		return nil, 0, fmt.Errorf("open drbd-metadata for writing: %w", err)
	}
	return &handle{file: f, path: path}, superblock, nil
}

// CheckMetaDisk returns why DRBD's external metadata could not be marked.
func CheckMetaDisk(name string) error {
	h, _, err := openMetaDisk(name)
	if err != nil {
		return err
	}
	return h.file.Close()
}

// MarksDRBD reports whether the metadata is that of a replica whose writes DRBD's metadata shows.
func (l Location) MarksDRBD() bool {
	s, err := l.readSeal()
	return err == nil && s.Former != nil
}

// superblocksBehind returns where a device has a superblock of DRBD behind the data: at the sealed offset, and at the end
// of a device that was enlarged.
func superblocksBehind(d *handle, end, sealed int64) (found map[int64]*drbd.Superblock, err error) {
	size, err := sizeOf(d.file)
	if err != nil {
		return nil, err
	}
	found = map[int64]*drbd.Superblock{}
	block := Aligned(drbd.BlockSize)
	for _, at := range []int64{sealed, drbd.InternalAt(size)} {
		if at < end {
			continue
		}
		if _, err := d.read(block, at); err != nil {
			return nil, err
		}
		if s, err := drbd.Parse(block); err == nil {
			found[at] = s
		}
	}
	return found, nil
}

// eraseDRBD precedes a growth over DRBD's internal metadata, so that DRBD cannot attach a part of the disk. The caller
// holds renewing.
func (d *Disk) eraseDRBD() error {
	x := d.external
	x.mu.Lock()
	defer x.mu.Unlock()
	found, err := superblocksBehind(&d.handle, x.end.Load(), x.seal.DRBD.At)
	if err != nil {
		return err
	}
	for at := range found {
		if err := d.store(Aligned(drbd.BlockSize), at); err != nil {
			return err
		}
	}
	return nil
}
