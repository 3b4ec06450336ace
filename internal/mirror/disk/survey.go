package disk

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"srr/internal/mirror"
	"srr/internal/mirror/drbd"
)

// Survey describes a device that is to hold a replica with external metadata. Its field names are a wire format.
type Survey struct {
	Room   int64 // bytes in front of DRBD's internal metadata, or else of the whole device
	Sector int   // logical sector size
	Empty  bool  // its first and last MiB are zeros
	// DRBD is the state in which DRBD has left the device; nil: no metadata was found.
	DRBD *drbd.Superblock `json:",omitempty"`
	// Fingerprint changes with the identity and size of the device, and with the superblocks on it.
	Fingerprint string
	// Digest covers the blocks that a mount changes. Earlier versions leave it empty.
	Digest string `json:",omitempty"`
}

// Size is the size of the existing data.
func (s *Survey) Size() int64 {
	if s.DRBD != nil && s.DRBD.Size != 0 {
		return s.DRBD.Size
	}
	return s.Room
}

// Survey examines the device, and writes nothing. Unless this process holds it, it must be unused.
func (l Location) Survey(held bool) (*Survey, error) {
	flags := unix.O_EXCL
	if held {
		flags = 0
	}
	f, err := openToRead(l.Device, flags)
	if errors.Is(err, unix.EBUSY) {
		return nil, errInUse(l.Device)
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return survey(&handle{file: f, path: l.Device})
}

func survey(d *handle) (*Survey, error) {
	size, err := sizeOf(d.file)
	if err != nil {
		return nil, err
	}
	if size < 2*header {
		return nil, fmt.Errorf("%s has %d bytes: a replica needs at least %d", d.path, size, 2*header)
	}
	used, err := hasLabels(d.file, size)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", d.path, err)
	}
	s := &Survey{Room: size - size%mirror.SectorSize, Sector: sectorSize(d.file), Empty: !used}
	if s.Sector > mirror.BlockSize {
		return nil, fmt.Errorf("%s has sectors of %d bytes, and the limit is %d", d.path, s.Sector, mirror.BlockSize)
	}
	hash, block, last := sha256.New(), Aligned(mirror.BlockSize), drbd.InternalAt(size)
	fmt.Fprintln(hash, identify(d.file), size)
	for _, at := range append(superblocks(), last) {
		if _, err := d.read(block, at); err != nil {
			return nil, err
		}
		hash.Write(block)
	}
	s.Fingerprint = hex.EncodeToString(hash.Sum(nil)[:8])
	s.Digest, err = digest(d)
	if err != nil {
		return nil, err
	}
	s.DRBD, err = drbd.Parse(block)
	switch {
	case errors.Is(err, drbd.ErrNone):
		return s, nil
	case err != nil:
		return nil, fmt.Errorf("%s: %w", d.path, err)
	}
	s.Room = last - s.DRBD.Before
	if s.DRBD.Before == 0 || s.Room <= 0 || s.DRBD.Size > s.Room {
		return nil, fmt.Errorf("the DRBD metadata at the end of %s does not fit the device: check it with drbdadm dump-md", d.path)
	}
	return s, nil
}

// digest covers the superblocks of the device, and those of a first partition or logical volume.
func digest(d *handle) (string, error) {
	const firstVolume = 1 << 20
	hash, block := sha256.New(), Aligned(mirror.BlockSize)
	for _, start := range []int64{0, firstVolume} {
		for _, at := range superblocks() {
			if _, err := d.read(block, start+at); err != nil {
				return "", err
			}
			hash.Write(block)
		}
	}
	return hex.EncodeToString(hash.Sum(nil)[:8]), nil
}

// ReadDRBD adds DRBD's external metadata to the survey. metaDisk is as for drbd.MetaDisk.
func (s *Survey) ReadDRBD(metaDisk string) error {
	path, at, err := drbd.MetaDisk(metaDisk)
	if err != nil {
		return err
	}
	if s.DRBD != nil {
		return errors.New("the device has internal DRBD metadata: remove drbd-metadata from the configuration")
	}
	f, err := openToRead(path, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	block := Aligned(drbd.BlockSize)
	if _, err = f.ReadAt(block, at); err == nil {
		s.DRBD, err = drbd.Parse(block)
	}
	if err != nil {
		return fmt.Errorf("read drbd-metadata %s: %w", metaDisk, err)
	}
	if s.DRBD.Size > s.Room {
		return fmt.Errorf("drbd-metadata %s describes %d bytes, and the device has only %d: it belongs to another resource", metaDisk, s.DRBD.Size, s.Room)
	}
	return nil
}

func (l Location) checkEmpty(s *Survey, overwrite bool) error {
	if s.Empty || overwrite {
		return nil
	}
	return mirror.FaultOccupied.Errorf("%s has %s on it: with --overwrite the data of the mirror replace that. To keep them as the first replica of a new mirror, adopt the device instead", l.Device, l.Content())
}

func sectorSize(f *os.File) int {
	size, err := unix.IoctlGetUint32(int(f.Fd()), unix.BLKSSZGET)
	if err != nil { // a file
		return mirror.SectorSize
	}
	return int(size)
}
