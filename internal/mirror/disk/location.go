package disk

import (
	"cmp"
	"fmt"
	"os"

	"srr/internal/mirror"
)

// Location is where a node keeps its replica. Its methods are the functions of the same names, for either kind of
// metadata.
type Location struct {
	Device   string
	Metadata string // device or file with the header; empty: that is at the start of Device
}

// Location returns where the replica was opened.
func (d *Disk) Location() Location {
	if d.external == nil {
		return Location{Device: d.path}
	}
	return Location{d.path, d.external.metadata.path}
}

// Open opens the replica, exclusively.
func (l Location) Open() (*Disk, error) {
	if l.Metadata == "" {
		return Open(l.Device)
	}
	return l.openExternal()
}

// Create initializes a replica. With external metadata it writes nothing to the device.
func (l Location) Create(h mirror.Head, overwrite bool, m MetaDisk) error {
	if l.Metadata == "" {
		return Create(l.Device, h, overwrite)
	}
	return l.createExternal(h, overwrite, m, func(s *Survey) (*Origin, error) {
		return nil, cmp.Or(l.checkFound(*s, m), l.checkEmpty(s, overwrite))
	})
}

// Adopt is Create for a device whose data become those of the mirror. It must still be as in the Survey with that
// fingerprint. Without external metadata, the fingerprint is the ID of a complete fill.
func (l Location) Adopt(h mirror.Head, fingerprint string, overwrite bool, m MetaDisk) error {
	if l.Metadata == "" {
		return adoptFilled(l.Device, h, fingerprint)
	}
	return l.createExternal(h, overwrite, m, func(s *Survey) (*Origin, error) {
		if s.Fingerprint != fingerprint {
			return nil, mirror.FaultForeign.Errorf("%s has changed since srrctl mirror adopt examined it", l.Device)
		}
		if m.Found == 0 {
			return nil, nil
		}
		return &Origin{Digest: s.Digest, Generation: m.Found}, nil
	})
}

// Examine returns how much data a new replica can hold.
func (l Location) Examine(overwrite bool) (int64, error) {
	if l.Metadata == "" {
		return Examine(l.Device, overwrite)
	}
	s, err := l.Survey(false)
	if err != nil {
		return 0, err
	}
	if err := l.CheckMetadata(overwrite); err != nil {
		return 0, err
	}
	return s.Room, l.checkEmpty(s, overwrite)
}

// Room returns how much data fits on the device, even if the replica is open.
func (l Location) Room() (int64, error) {
	if l.Metadata == "" {
		return Room(l.Device)
	}
	s, err := l.Survey(true)
	if err != nil {
		return 0, err
	}
	return s.Room, nil
}

// RoomToGrow is Room for an existing replica, which may grow over DRBD's internal metadata. wayBack: DRBD could still
// use that.
func (l Location) RoomToGrow() (room int64, wayBack bool, err error) {
	if l.Metadata == "" {
		room, err = Room(l.Device)
		return room, false, err
	}
	h, err := l.ReadHead()
	if err != nil {
		return 0, false, err
	}
	s, err := l.readSeal()
	if err != nil {
		return 0, false, err
	}
	f, err := openToRead(l.Device, 0)
	if err != nil {
		return 0, false, err
	}
	defer f.Close()
	found, err := superblocksBehind(&handle{file: f, path: l.Device}, h.Usable(), s.DRBD.At)
	if err != nil {
		return 0, false, err
	}
	for _, superblock := range found {
		wayBack = wayBack || superblock.Consistent
	}
	room, err = sizeOf(f)
	return room, wayBack, err
}

// Fit refuses a device with less room for data than a mirror of that size needs, or whose sectors do not end there.
func (l Location) Fit(room, size int64) error {
	if l.Metadata == "" {
		return Fit(l.Device, room, size)
	}
	if room < size {
		return fmt.Errorf("%s has room for %d bytes, and the mirror needs %d: take a larger device", l.Device, room, size)
	}
	f, err := openToRead(l.Device, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	if sector := int64(sectorSize(f)); size%sector != 0 {
		return fmt.Errorf("%s has sectors of %d bytes, and the %d bytes of the disk are no multiple of that: take a device with smaller sectors", l.Device, sector, size)
	}
	return nil
}

// ReadHead returns the header of the replica. It neither locks nor writes anything.
func (l Location) ReadHead() (mirror.Head, error) {
	if l.Metadata == "" {
		return ReadHead(l.Device)
	}
	f, err := openToRead(l.Metadata, 0)
	if err != nil {
		return mirror.Head{}, err
	}
	defer f.Close()
	return readExternalHead(f)
}

func readExternalHead(f *os.File) (mirror.Head, error) {
	d := &Disk{}
	if _, err := d.loadHead(f); err != nil {
		return mirror.Head{}, fmt.Errorf("read the metadata in %s: %w", f.Name(), err)
	}
	if !d.head.External() {
		return mirror.Head{}, fmt.Errorf("%s holds a whole replica, not external metadata", f.Name())
	}
	return d.head, nil
}
