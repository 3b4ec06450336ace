package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"

	"srr/internal/base/atomicfile"
	"srr/internal/mirror"
)

// external is the part of an open replica that only exists with external metadata.
type external struct {
	metadata handle
	// end is the usable size. No data are written behind it: DRBD's metadata may begin there.
	end atomic.Int64
	// unmarked and unretired: markDRBD and RetireDRBD may have work to do.
	unmarked, unretired atomic.Bool
	retired             atomic.Bool // as in the seal, whose lock a hanging device may hold
	sealing
}

// header returns the device that has the head and the bitmap.
func (d *Disk) header() *handle {
	if d.external != nil {
		return &d.external.metadata
	}
	return &d.handle
}

// Offset converts an offset in the disk to an offset on a device that also has the header.
func Offset(off int64) int64 { return header + off }

// Offset converts an offset in the disk to an offset on the device.
func (d *Disk) Offset(off int64) int64 {
	if d.external != nil {
		return off
	}
	return Offset(off)
}

// stored returns how much of a range exists on the device: the padding of the last block does not.
func (d *Disk) stored(off, length int64) (int64, error) {
	if d.external == nil {
		return length, nil
	}
	end := d.external.end.Load()
	if off < 0 || off >= end || off+length >= end+mirror.BlockSize {
		return 0, fmt.Errorf("%d bytes at %d are outside the %d bytes of the replica on %s", length, off, end, d.path)
	}
	return min(length, end-off), nil
}

// claim opens the device and the metadata, exclusively.
func (l Location) claim() (*Disk, error) {
	metadata, _, err := open(l.Metadata)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read the metadata in %s: %w", l.Metadata, ErrNoReplica)
	}
	if err != nil {
		return nil, err
	}
	f, _, err := open(l.Device)
	if err != nil {
		metadata.Close()
		return nil, err
	}
	d := &Disk{handle: handle{file: f, path: l.Device}, external: &external{metadata: handle{file: metadata, path: l.Metadata}}}
	d.probe(f)
	return d, nil
}

func (l Location) openExternal() (*Disk, error) {
	d, err := l.claim()
	if err != nil {
		return nil, err
	}
	if err := d.loadExternal(); err != nil {
		d.Close()
		return nil, err
	}
	d.aio = newAIO(d.file, d.block)
	return d, nil
}

func (d *Disk) loadExternal() error {
	x := d.external
	if size, err := sizeOf(x.metadata.file); err == nil && size == 0 {
		return fmt.Errorf("read the metadata in %s: %w", x.metadata.path, ErrNoReplica)
	}
	if err := d.load(x.metadata.file); err != nil {
		return fmt.Errorf("read the metadata of %s in %s: %w", d.path, x.metadata.path, err)
	}
	x.end.Store(d.head.Usable())
	if err := d.checkSeal(); err != nil {
		return err
	}
	x.loadFormer()
	return d.repairHeader()
}

// createExternal writes the metadata of a new replica, if the device passes a check, which returns the origin of an
// adopted one. All regions are dirty.
func (l Location) createExternal(h mirror.Head, overwrite bool, m MetaDisk, check func(*Survey) (*Origin, error)) error {
	if err := l.CheckMetadata(overwrite); err != nil {
		return err
	}
	if err := createFile(l.Metadata); err != nil {
		return fmt.Errorf("create the metadata file: %w", err)
	}
	d, err := l.claim()
	if err != nil {
		return err
	}
	defer d.Close()
	s, err := survey(&d.handle)
	if err != nil {
		return err
	}
	d.external.seal.Origin, err = check(s)
	if err != nil {
		return err
	}
	if err := l.Fit(s.Room, h.Usable()); err != nil {
		return err
	}
	d.geometry, d.dirty = h.Geometry, mirror.All(h.Regions())
	d.external.end.Store(h.Usable())
	d.external.seal.Former = formerOf(s, m)
	if _, err := d.ReadAt(Aligned(mirror.BlockSize), h.Size-mirror.BlockSize); err != nil {
		return fmt.Errorf("the last block of a disk of %d bytes is not accessible: %w", h.Usable(), err)
	}
	if err := d.header().store(Aligned(header), 0); err != nil { // this also allocates the whole file
		return err
	}
	if err := d.newSeal(); err != nil { // first: it marks the metadata as SRR's
		return err
	}
	if err := d.createBitmap(); err != nil {
		return err
	}
	h.Blank = false
	return d.SaveHead(h)
}

// createFile durably creates an empty file, unless the path exists.
func createFile(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer f.Close()
	return errors.Join(f.Sync(), atomicfile.SyncDir(filepath.Dir(path)))
}

// CheckMetadata returns why the metadata of a new replica cannot be written. With overwrite it may replace SRR's
// metadata, but never anything else.
func (l Location) CheckMetadata(overwrite bool) error {
	if l.isNewFile() {
		if err := l.checkRoomForFile(); err != nil {
			return err
		}
		if _, err := os.Lstat(l.Metadata); errors.Is(err, fs.ErrNotExist) {
			return nil
		}
	}
	f, device, err := open(l.Metadata)
	if err != nil {
		return err
	}
	defer f.Close()
	size, err := sizeOf(f)
	if err != nil {
		return err
	}
	if device && size < header {
		return fmt.Errorf("%s has %d bytes: the metadata needs %d", l.Metadata, size, header)
	}
	if h, err := readExternalHead(f); err == nil && overwrite {
		return nil
	} else if err == nil {
		return &ReplicaError{l.Metadata, h.Mirror, true}
	}
	if _, err := loadSeal(f); err == nil { // a creation was interrupted
		return nil
	}
	used, err := hasLabels(f, size)
	if err == nil && used {
		err = fmt.Errorf("%s has data that is not SRR's metadata, and is never overwritten: name an empty device or a new file as metadata", l.Metadata)
	}
	return err
}
