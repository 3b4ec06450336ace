package disk

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/clock"
	"srr/internal/mirror"
)

// claimLingers is how long a claim can outlast Close: the kernel drops the reference of an AIO request only after it has
// reported the completion, and a child process has all files until it executes its program.
const claimLingers = 300 * time.Millisecond

// WhenReleased repeats an operation while it fails with mirror.FaultInUse, for about the limit.
func WhenReleased(ctx context.Context, limit time.Duration, operation func() error) error {
	ctx, cancel := clock.WithTimeout(ctx, limit)
	defer cancel()
	for {
		err := operation()
		if mirror.CodeOf(err) != mirror.FaultInUse || !clock.Pause(ctx, 10*time.Millisecond) {
			return err
		}
	}
}

// open opens a device exclusively, bypassing the page cache: below a file system, writes must not need memory that only
// other writes can free.
func open(path string) (f *os.File, isDevice bool, err error) {
	err = WhenReleased(context.Background(), claimLingers, func() error {
		f, isDevice, err = openOnce(path)
		return err
	})
	return f, isDevice, err
}

func openOnce(path string) (*os.File, bool, error) {
	f, err := openDirect(path, os.O_RDWR)
	if err != nil {
		return nil, false, err
	}
	info, err := f.Stat()
	if err != nil {
		f.Close()
		return nil, false, err
	}
	device := info.Mode()&os.ModeDevice != 0 && info.Mode()&os.ModeCharDevice == 0
	if !device && !info.Mode().IsRegular() {
		f.Close()
		return nil, false, fmt.Errorf("%s is neither a block device nor a file", path)
	}
	if device { // O_EXCL fails while it is mounted, or claimed by LVM or md
		exclusive, err := os.OpenFile(path, os.O_RDWR|unix.O_DIRECT|unix.O_CLOEXEC|unix.O_EXCL, 0)
		f.Close()
		if errors.Is(err, unix.EBUSY) {
			return nil, true, errInUse(path)
		}
		return exclusive, true, err
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		f.Close()
		return nil, false, mirror.FaultInUse.Errorf("%s is in use by another process", path)
	}
	return f, false, nil
}

func errInUse(path string) error {
	return mirror.FaultInUse.Errorf("%s is in use: it is mounted, or part of DRBD, LVM, RAID or another mirror (lsblk %[1]s)", path)
}

func sizeOf(f *os.File) (int64, error) { return f.Seek(0, io.SeekEnd) }

// Examine returns how much data a replica on a device can hold. The device must be unused and, without overwrite,
// empty.
func Examine(path string, overwrite bool) (int64, error) {
	f, device, err := open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	size, err := sizeOf(f)
	if err == nil && size < 2*header {
		err = fmt.Errorf("%s has %d bytes: a replica needs at least %d", path, size, 2*header)
	}
	if err == nil && !overwrite {
		err = checkEmpty(f, path, size, device)
	}
	return size - header, err
}

// Room returns how much data fits on a device, even if it holds a replica that is open.
func Room(path string) (int64, error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	size, err := sizeOf(f)
	return size - header, err
}

// Fit refuses a device with less room for data than a mirror of that size needs.
func Fit(path string, room, size int64) error {
	if room < size {
		return fmt.Errorf("%s has %d bytes, and the mirror needs %d: take a larger device; a new mirror is as large as the device of the node where it is created", path, header+room, header+size)
	}
	return nil
}

// ReplicaError: a device that was to get a new replica already holds one.
type ReplicaError struct {
	Path, Mirror string
	External     bool // Path has only the metadata
}

func (e *ReplicaError) Error() string {
	if e.External {
		return fmt.Sprintf("%s holds the metadata of a replica of mirror %s", e.Path, e.Mirror)
	}
	return fmt.Sprintf("%s holds a replica of mirror %s, which can be read with srrd expose-replica %[1]s", e.Path, e.Mirror)
}

// checkEmpty returns an error if the device holds data that may still be needed.
func checkEmpty(f *os.File, path string, size int64, device bool) error {
	used, err := hasLabels(f, size)
	if err != nil || !used {
		return err
	}
	if d := (&Disk{handle: handle{file: f}}); d.load(f) == nil {
		return &ReplicaError{Path: path, Mirror: d.head.Mirror}
	}
	if _, isAbandonedFill := readFillMark(f); isAbandonedFill {
		return nil
	}
	what := "data"
	if device {
		what = nameOf(path, what)
	}
	return mirror.FaultOccupied.Errorf("%s has %s on it: if that data is not needed, create the mirror or add the replica with --overwrite", path, what)
}

// Plan returns the geometry of a mirror of that size.
func Plan(size int64) (mirror.Geometry, error) { return mirror.NewGeometry(size, maxRegions) }

// Create initializes a replica on a device that has none. All regions are dirty, since their content is unknown. With
// overwrite the device may hold data. With h.Blank a block device is zeroed if that is quick; otherwise the header does
// not get that flag.
func Create(path string, h mirror.Head, overwrite bool) error {
	d, size, err := claimBare(path, h.Size)
	if err != nil {
		return err
	}
	defer d.file.Close()
	if !overwrite {
		if err := checkEmpty(d.file, path, size, d.block); err != nil {
			return err
		}
	}
	if err := d.wipe(size); err != nil {
		return err
	}
	return d.initialize(h)
}

// initialize writes the header of a new replica.
func (d *Disk) initialize(h mirror.Head) error {
	d.geometry = h.Geometry
	d.dirty = mirror.All(h.Regions())
	h.Blank = h.Blank && d.blank(blankTime)
	if err := d.createBitmap(); err != nil {
		return err
	}
	return d.SaveHead(h)
}

// labels are where the first and the last MiB of a device begin, in which partitions, volumes and file
// systems have their labels.
func labels(size int64) []int64 {
	return []int64{0, max(size-header, 0) / mirror.BlockSize * mirror.BlockSize}
}

// wipe erases the labels that the host's tools probe for. A thin device gets no chunk at its end.
func (d *Disk) wipe(size int64) error {
	if err := d.eraseFill(); err != nil {
		return err
	}
	if err := d.store(Aligned(header), 0); err != nil {
		return err
	}
	if err := d.zero(labels(size)[1], header, !d.block); err != nil {
		return fmt.Errorf("write to %s: %w", d.path, err)
	}
	return d.Flush()
}

func (d *Disk) createBitmap() error {
	d.durable = newMarked(len(d.dirty))
	return d.saveBitmap(0, len(d.dirty))
}

// hasLabels reports whether the label areas of a device contain anything but zeros.
func hasLabels(f *os.File, size int64) (bool, error) {
	zeros, b := make([]byte, header), Aligned(header)
	for _, at := range labels(size) {
		n, err := f.ReadAt(b, at)
		if err != nil && !errors.Is(err, io.EOF) {
			return false, fmt.Errorf("probe its contents: %w", err)
		}
		if !bytes.Equal(b[:n], zeros[:n]) {
			return true, nil
		}
	}
	return false, nil
}

// nameOf returns the type of a device's content according to blkid.
func nameOf(path, otherwise string) string {
	out, err := exec.Command("blkid", "--probe", "--output", "value", "--match-tag", "TYPE", path).Output()
	if name := strings.TrimSpace(string(out)); err == nil && name != "" {
		return name
	}
	return otherwise
}
