package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"srr/internal/base/atomicfile"

	"golang.org/x/sys/unix"
)

// RestoreMetadata writes the metadata file again if it was deleted while the replica is open, and reports whether it has.
// It fails if the replica could not be opened again.
func (d *Disk) RestoreMetadata() (restored bool, err error) {
	x := d.external
	if x == nil || !x.metadata.gone() {
		return false, nil
	}
	if err := d.restoreMetadata(); err != nil {
		return false, fmt.Errorf("the metadata in %s was deleted or replaced, and cannot be written again, so the replica is lost when the disk stops: %w", x.metadata.path, err)
	}
	return true, nil
}

func (d *Disk) restoreMetadata() error {
	x := d.external
	path := x.metadata.path
	if info, err := x.metadata.file.Stat(); err != nil || !info.Mode().IsRegular() {
		return errors.Join(err, errors.New("it is a device"))
	}
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return errors.Join(err, errors.New("move the other file away"))
	}
	temporary := path + ".srr-new"
	if err := createFile(temporary); err != nil {
		return err
	}
	defer os.Remove(temporary)
	f, _, err := open(temporary)
	if err != nil {
		return err
	}
	defer f.Close()
	next := &handle{file: f, path: temporary}

	// Nothing changes the bitmap, the head or the seal until they go to the new file.
	d.marking.Lock()
	defer d.marking.Unlock()
	d.saving.Lock()
	defer d.saving.Unlock()
	x.mu.Lock()
	defer x.mu.Unlock()
	content := Aligned(header)
	if _, err := x.metadata.read(content, 0); err != nil {
		return err
	}
	if err := next.store(content, 0); err != nil {
		return err
	}
	if err := os.Link(temporary, path); err != nil {
		return err
	}
	if err := x.metadata.control(func(fd int) error { return unix.Dup3(int(f.Fd()), fd, unix.O_CLOEXEC) }); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return atomicfile.SyncDir(filepath.Dir(path))
}
