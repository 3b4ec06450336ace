package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// isNewFile reports whether the metadata is a file that has yet to be written.
func (l Location) isNewFile() bool {
	info, err := os.Stat(l.Metadata)
	if errors.Is(err, fs.ErrNotExist) {
		return !strings.HasPrefix(l.Metadata, "/dev/")
	}
	return err == nil && info.Mode().IsRegular() && info.Size() < header
}

// checkRoomForFile returns why a new metadata file could not be written.
func (l Location) checkRoomForFile() error {
	dir := filepath.Dir(l.Metadata)
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return fmt.Errorf("the directory of the metadata file is missing: %s: %w", dir, err)
	}
	counted := s.Blocks != 0
	free := s.Bfree * uint64(s.Bsize)
	noInode := s.Files != 0 && s.Ffree == 0
	switch {
	case s.Flags&unix.ST_RDONLY != 0:
		return fmt.Errorf("the file system of %s is read-only: name another place as metadata", l.Metadata)
	case counted && free < header, noInode:
		return fmt.Errorf("the file system of %s is full, and the metadata needs a file of %d bytes: free some space", l.Metadata, header)
	}
	return nil
}

// CheckMetadataPlace returns why the metadata could not be written, or would not last. It opens no device.
func (l Location) CheckMetadataPlace() error {
	place := l.Metadata
	if l.isNewFile() {
		if err := l.checkRoomForFile(); err != nil {
			return err
		}
		place = filepath.Dir(place)
	}
	info, err := os.Stat(place)
	if err != nil {
		return fmt.Errorf("the metadata device is missing: %w", err)
	}
	var s unix.Statfs_t
	if info.Mode()&fs.ModeDevice != 0 || unix.Statfs(place, &s) != nil {
		return nil
	}
	if kind := uint32(s.Type); kind == unix.TMPFS_MAGIC || kind == unix.RAMFS_MAGIC {
		return fmt.Errorf("%s is on a file system in memory, so a reboot loses the replica: name a file on a persistent one", l.Metadata)
	}
	return nil
}
