package server

import (
	"errors"
	"path/filepath"

	"srr/internal/mirror/blockdev"
)

// CheckPlace says why the disk could not be mounted at its mount point, or served at its socket. Unlike
// Check it loads no module, and accepts a mount point that is in use.
func (u Use) CheckPlace() error {
	if u.Socket != "" {
		return usableSocket(u.Socket)
	}
	if u.Mount == "" || mounted(u.Mount) {
		return nil
	}
	err := errors.Join(u.checkHidden(), creatable(u.Mount))
	if err != nil && mounted(u.Mount) { // the disk was mounted meanwhile
		return nil
	}
	return err
}

// mounted tries the mount table first: a lookup of the directory could make a concurrent unmount fail.
func mounted(dir string) bool {
	kind, _ := blockdev.FileSystem(filepath.Clean(dir))
	if kind == "" {
		if resolved, err := filepath.EvalSymlinks(dir); err == nil && resolved != dir {
			kind, _ = blockdev.FileSystem(resolved)
		}
	}
	return kind != ""
}
