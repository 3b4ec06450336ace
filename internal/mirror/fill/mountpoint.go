package fill

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"srr/internal/base/atomicfile"
)

// A source that is the mount point gets another name. Mounting over it would leave outdated data where the application
// finds them whenever the disk is on another node.
const retiredSuffix = ".old"

func (j *Job) isMountPoint() bool {
	dir, err := filepath.EvalSymlinks(j.Mount)
	return err == nil && dir == j.Source.Dir
}

func (j *Job) retiredName() string { return j.Source.Dir + retiredSuffix }

// checkMountPoint refuses a mount point that will not be empty after the copy.
func (j *Job) checkMountPoint() error {
	if !j.isMountPoint() {
		if files, _ := os.ReadDir(j.Mount); len(files) > 0 { // the mirror process reports errors
			return fmt.Errorf("the mount point %s is not empty: rename it, or fill the disk from it", j.Mount)
		}
		return nil
	}
	if _, err := os.Lstat(j.retiredName()); !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the mount point %s is to be renamed to %s, which exists: move that away", j.Mount, j.retiredName())
	}
	if mounts := j.Source.mounts; mounts != nil {
		return fmt.Errorf("a file system is mounted at %s, where the disk is to be: "+
			"mount it elsewhere, also in /etc/fstab, and fill the disk from a directory that has all data", mounts[0])
	}
	return nil
}

// VacateMountPoint durably replaces a source that is the mount point by an empty directory. It returns the new name of
// the source, also with an error; empty: it was not renamed.
func (j *Job) VacateMountPoint() (string, error) {
	if !j.isMountPoint() {
		return "", nil
	}
	dir := j.Source.Dir
	if err := os.Rename(dir, j.retiredName()); err != nil {
		return "", err
	}
	return j.retiredName(), errors.Join(os.Mkdir(dir, 0o755), atomicfile.SyncDir(filepath.Dir(dir)))
}
