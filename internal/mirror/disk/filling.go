package disk

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	"srr/internal/mirror"
)

// A device that is being filled has a mark in its first block and no head, so no version takes it for a replica. The
// first head goes to the second block, so that either it or the mark survives a crash.
const fillMagic = "SRRFILL1"

type fillMark struct {
	ID       string `json:"id"`
	Size     int64  `json:"size"`
	Complete bool   `json:"complete,omitempty"`
}

// readFillMark returns a zero mark if there is none. alone: nothing else has written to the header since.
func readFillMark(f *os.File) (m fillMark, alone bool) {
	b := Aligned(header)
	if _, err := f.ReadAt(b, 0); err != nil {
		return fillMark{}, false
	}
	text, _, valid := unframe(b[:mirror.BlockSize])
	if !valid || !bytes.HasPrefix(b, []byte(fillMagic)) || json.Unmarshal(text, &m) != nil {
		return fillMark{}, false
	}
	return m, !slices.ContainsFunc(b[mirror.BlockSize:], func(c byte) bool { return c != 0 })
}

// HasCompleteFill reports whether a device has a complete copy that has not become a replica.
func HasCompleteFill(path string) bool {
	f, err := openToRead(path, 0)
	if err != nil {
		return false
	}
	defer f.Close()
	m, _ := readFillMark(f)
	return m.Complete
}

func (d *Disk) saveFillMark(m fillMark) error {
	b, err := frame(fillMagic, 0, m)
	if err != nil {
		return err
	}
	return d.store(b, 0)
}

// claimBare opens a device without a replica, exclusively. It must have room for a disk of that size.
func claimBare(path string, size int64) (d *Disk, deviceSize int64, err error) {
	f, _, err := open(path)
	if err != nil {
		return nil, 0, err
	}
	deviceSize, err = sizeOf(f)
	if err == nil {
		err = Fit(path, deviceSize-header, size)
	}
	if err != nil {
		f.Close()
		return nil, 0, err
	}
	d = &Disk{handle: handle{file: f, path: path}}
	d.probe(f)
	return d, deviceSize, nil
}

// BeginFill marks a device as being filled, and returns it, opened exclusively. The data go to Offset(0).
func BeginFill(path, id string, size int64, overwrite bool) (*os.File, error) {
	d, deviceSize, err := claimBare(path, size)
	if err != nil {
		return nil, err
	}
	if !overwrite {
		err = checkEmpty(d.file, path, deviceSize, d.block)
	}
	if err == nil {
		err = d.wipe(deviceSize)
	}
	if err == nil {
		err = d.saveFillMark(fillMark{ID: id, Size: size})
	}
	if err != nil {
		return nil, errors.Join(err, d.file.Close())
	}
	return d.file, nil
}

// CompleteFill flushes the device, and marks its data as complete. It fails with mirror.FaultInUse while anything still
// has the file that BeginFill returned.
func CompleteFill(path, id string) error {
	d, _, err := claimBare(path, 0)
	if err != nil {
		return err
	}
	defer d.file.Close()
	m, _ := readFillMark(d.file)
	if m.ID != id {
		return fmt.Errorf("another program has written to %s during the copy", path)
	}
	if err := d.Flush(); err != nil {
		return err
	}
	m.Complete = true
	return d.saveFillMark(m)
}

// adoptFilled makes a replica of a device whose fill is complete. All regions are dirty.
func adoptFilled(path string, h mirror.Head, id string) error {
	d, _, err := claimBare(path, h.Size)
	if err != nil {
		return err
	}
	defer d.file.Close()
	if m, _ := readFillMark(d.file); m.ID != id || !m.Complete || m.Size > h.Size {
		return mirror.FaultForeign.Errorf("%s lacks the copy that srrctl mirror create --fill has made: "+
			"configure the right device, or repeat that command with --overwrite", path)
	}
	return d.initialize(h)
}

// eraseFill destroys the superblock of an abandoned copy, which a disk without a new file system would mount.
func (d *Disk) eraseFill() error {
	if m, _ := readFillMark(d.file); m.ID == "" {
		return nil
	}
	return d.store(Aligned(header), Offset(0))
}
