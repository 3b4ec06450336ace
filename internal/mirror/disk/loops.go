package disk

import (
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"srr/internal/mirror"
)

// Loops selects loop devices.
type Loops int

// The selections.
const (
	AllLoops Loops = iota
	WritableLoops
)

// CheckLoops refuses a device or file that is behind a loop device. That neither claims nor locks it, so Open succeeds.
func CheckLoops(path string, which Loops) error {
	dirs, _ := filepath.Glob("/sys/block/loop*") // the pattern is valid
	for _, dir := range dirs {
		isSelected := which == AllLoops || attribute(dir, "ro") != "1"
		if isSelected && isBehind(path, dir) {
			return mirror.FaultInUse.Errorf("%s is in use through /dev/%s: unmount that, or detach it with losetup --detach /dev/%[2]s",
				path, filepath.Base(dir))
		}
	}
	return nil
}

// isBehind reports whether a path is the backing file of the loop device with a directory in sysfs.
func isBehind(path, dir string) bool {
	text, _ := os.ReadFile(filepath.Join(dir, "loop/backing_file")) // missing: it is not attached
	backing := strings.TrimSuffix(string(text), "\n")
	path, err := filepath.EvalSymlinks(path)
	// Asking about an unrelated file could hang with its file system.
	isCandidate := strings.HasPrefix(backing, "/dev/") || filepath.Base(backing) == filepath.Base(path)
	var s unix.Stat_t
	if err != nil || !isCandidate || unix.Stat(path, &s) != nil {
		return false
	}
	// The name may be that of another mount namespace, so it decides only if the numbers are not available.
	info, err := loopStatus("/dev/" + filepath.Base(dir))
	switch {
	case err != nil:
		return backing == path
	case s.Mode&unix.S_IFMT == unix.S_IFBLK:
		return info.Rdevice == s.Rdev
	}
	return info.Device == s.Dev && info.Inode == s.Ino
}

func loopStatus(path string) (*unix.LoopInfo64, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return unix.IoctlLoopGetStatus64(int(f.Fd()))
}
