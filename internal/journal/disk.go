package journal

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"srr/internal/base/atomicfile"
)

// Disk is the file system interface of the Store.
type Disk interface {
	// Append opens an existing file for appending.
	Append(path string) (File, error)
	// Create makes an empty file, open for appending, in place of any other.
	Create(path string) (File, error)
	// Replace renames a file over another, durably.
	Replace(from, to string) error
	bestEffortDisk
}

// bestEffortDisk has the best-effort operations.
type bestEffortDisk interface {
	Remove(path string)
	Keep(path, as string) // creates a hard link
	// Spill replaces a file on another file system, without a sync.
	Spill(path string, content []byte)
}

// File is an open file of a Disk.
type File interface {
	io.WriteCloser
	Sync() error
}

// OSDisk is the real file system.
type OSDisk struct{}

func (OSDisk) Append(path string) (File, error) {
	return os.OpenFile(path, os.O_WRONLY|os.O_APPEND|syscall.O_NOFOLLOW, 0)
}

func (OSDisk) Create(path string) (File, error) {
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE|os.O_EXCL|syscall.O_NOFOLLOW, 0o600)
}

func (OSDisk) Replace(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(to))
}

func (OSDisk) Remove(path string) { _ = os.Remove(path) }

func (OSDisk) Keep(path, as string) {
	_ = os.Remove(as)
	_ = os.Link(path, as)
}

func (OSDisk) Spill(path string, content []byte) {
	if os.WriteFile(path+".new", content, 0o600) == nil {
		_ = os.Rename(path+".new", path)
	}
}
