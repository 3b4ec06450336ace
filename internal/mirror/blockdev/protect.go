package blockdev

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// immutable is FS_IMMUTABLE_FL of ioctl_iflags(2). Unlike a file mode it also restricts root, and it survives a reboot.
// A file system can be mounted on such a directory.
const immutable = 0x10

// Protect makes an empty mount point immutable, as chattr +i does, so that a program that runs without
// the disk cannot write to the file system below. It leaves a directory alone that is missing, has files,
// or has a file system mounted on it.
func Protect(dir string) error { return setImmutable(dir, true) }

// Unprotect undoes Protect.
func Unprotect(dir string) error { return setImmutable(dir, false) }

func setImmutable(dir string, on bool) error {
	f, err := os.OpenFile(dir, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	fd := int(f.Fd())
	var stat unix.Statx_t
	if err := unix.Statx(fd, "", unix.AT_EMPTY_PATH, 0, &stat); err != nil {
		return fmt.Errorf("stat %s: %w", dir, err)
	}
	if stat.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0 {
		return nil
	}
	if _, err := f.Readdirnames(1); !errors.Is(err, io.EOF) {
		return err
	}
	flags, err := unix.IoctlGetUint32(fd, unix.FS_IOC_GETFLAGS)
	if err == nil && (flags&immutable != 0) != on {
		err = unix.IoctlSetPointerInt(fd, unix.FS_IOC_SETFLAGS, int(flags^immutable))
	}
	if err != nil {
		return fmt.Errorf("change the immutable attribute of %s: %w", dir, err)
	}
	return nil
}
