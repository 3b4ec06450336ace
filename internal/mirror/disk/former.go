package disk

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"

	"srr/internal/mirror"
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
	// Settled: external metadata was marked, or needed no mark. From then on the replica works without it.
	Settled bool `json:",omitempty"`
}

// Origin is the state of a device at its adoption. Its field names are a wire format.
type Origin struct {
	Digest     string // as in Survey
	Generation uint64 // of DRBD
}

var errMetaDisk = errors.New("make that device available, or remove drbd-metadata from the configuration and repeat srrctl mirror adopt or add with --overwrite")

// excuses reports whether the replica may be used although its metadata could not be rewritten.
func (f *former) excuses(err error) bool { return f != nil && f.Settled && errors.Is(err, errMetaDisk) }

// checkFound refuses a device whose DRBD metadata is not as the command has found it.
func (l Location) checkFound(s Survey, m MetaDisk) error {
	if m.Found == 0 {
		return nil
	}
	if m.Name != "" {
		if err := s.ReadDRBD(m.Name); err != nil {
			return err
		}
	}
	if s.DRBD == nil || s.DRBD.Current != m.Found {
		return mirror.FaultForeign.Errorf("%s has changed since srrctl mirror add examined it", l.Device)
	}
	return nil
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
	x.mu.Lock()
	defer x.mu.Unlock()
	_, err := d.rewriteDRBD(*x.seal.Former, func(block []byte, f *former) [][]byte {
		if drbd.IsMarked(block, f.Marked) {
			return nil
		}
		f.Marked = drbd.Generation(rand.Uint64())
		return drbd.MarkNewer(block, f.Marked)
	})
	if err == nil {
		err = x.settle()
	}
	if err != nil && !x.seal.Former.excuses(err) {
		return fmt.Errorf("mark DRBD's metadata of %s as newer: %w", d.path, err)
	}
	x.unmarked.Store(false)
	return nil
}

// settle sets Settled. The caller holds mu.
func (x *external) settle() error {
	f := *x.seal.Former
	if f.Name == "" || f.Settled {
		return nil
	}
	f.Settled = true
	next := x.seal
	next.Former = &f
	return x.saveSeal(next)
}

// RetireDRBD makes the replica Inconsistent for DRBD, which cannot know from now on which replica is the newest. The
// internal metadata of an unmarked device only follows that of a peer: DRBD would prefer whichever stays consistent.
func (d *Disk) RetireDRBD(peerRetired bool) error {
	x := d.external
	if x == nil || !x.unretired.Load() {
		return nil
	}
	x.renewing.Lock()
	defer x.renewing.Unlock()
	x.mu.Lock()
	defer x.mu.Unlock()
	f := x.seal.Former
	if !x.unretired.Load() || f == nil && !peerRetired {
		return nil
	}
	found, err := d.rewriteDRBD(*cmp.Or(f, &former{}), func(block []byte, _ *former) [][]byte { return drbd.Retire(block) })
	if f.excuses(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("mark DRBD's metadata of %s as Inconsistent: %w", d.path, err)
	}
	next := x.seal
	next.Former = nil
	next.Retired = found
	if err := x.saveSeal(next); err != nil {
		return err
	}
	x.unmarked.Store(false)
	x.unretired.Store(false)
	x.retired.Store(found)
	return nil
}

// RetiredDRBD reports whether the replica has DRBD metadata that RetireDRBD has made Inconsistent.
func (d *Disk) RetiredDRBD() bool { return d.external != nil && d.external.retired.Load() }

// loadFormer is part of Open.
func (x *external) loadFormer() {
	s := &x.seal
	x.unmarked.Store(s.Former != nil)
	x.unretired.Store(s.Former != nil || !s.Retired && s.DRBD.At != 0)
	x.retired.Store(s.Retired)
}

// doubtRetirement follows a change outside SRR, which may have given the device back to DRBD.
func (s *seal) doubtRetirement(o *observation) {
	if s.Retired && o.drbd != (sample{}) {
		s.Former = &former{}
	}
	s.Retired = false
}

// rewriteDRBD stores the versions of the superblock that edit returns. Like any block, it leaves the seal first. The
// caller holds renewing and mu. found: the replica still has the superblock.
func (d *Disk) rewriteDRBD(f former, edit func(block []byte, f *former) [][]byte) (found bool, err error) {
	x := d.external
	holder, at := &d.handle, x.seal.DRBD.At
	block := Aligned(drbd.BlockSize)
	switch {
	case f.Name != "":
		holder, at, err = openMetaDisk(f.Name)
		if err == nil {
			defer holder.file.Close()
			_, err = holder.read(block, at)
		}
		if err != nil {
			return false, fmt.Errorf("%s: %w: %w", f.Name, err, errMetaDisk)
		}
	case at < x.end.Load(): // it was erased
		return false, nil
	default:
		if _, err := holder.read(block, at); err != nil {
			return false, err
		}
	}
	if s, err := drbd.Parse(block); err != nil || !f.owns(s) {
		return false, nil
	}
	versions := edit(block, &f)
	if versions == nil {
		return true, nil
	}
	next := x.seal
	next.Former = &f
	next.DRBD.Sum = 0
	next.Writes = writeCount{}
	if err := x.saveSeal(next); err != nil {
		return true, err
	}
	for _, version := range versions {
		copy(block, version)
		if err := holder.store(block, at); err != nil {
			return true, err
		}
	}
	if f.Name != "" {
		return true, nil
	}
	next.DRBD = sampleOf(block, at)
	return true, x.saveSeal(next)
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

// Origin returns nil unless the device was adopted from DRBD, by a version that records it.
func (l Location) Origin() *Origin {
	s, _ := l.readSeal() // an unreadable seal has none
	return s.Origin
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
