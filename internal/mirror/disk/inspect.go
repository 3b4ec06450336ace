package disk

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"srr/internal/mirror"
)

// ReadHead returns the header of the replica on a device. It neither locks the device nor writes to it.
func ReadHead(path string) (mirror.Head, error) {
	f, err := openToRead(path, 0)
	if err != nil {
		return mirror.Head{}, err
	}
	defer f.Close()
	d := &Disk{handle: handle{file: f, path: path}}
	if err := d.load(f); err != nil {
		return mirror.Head{}, fmt.Errorf("read the replica on %s: %w", path, err)
	}
	return d.head, nil
}

func openToRead(path string, flags int) (*os.File, error) {
	return openDirect(path, flags|os.O_RDONLY|unix.O_NONBLOCK) // a FIFO would block
}

// openDirect bypasses the page cache, if that is possible.
func openDirect(path string, flags int) (*os.File, error) {
	f, err := os.OpenFile(path, flags|unix.O_DIRECT, 0)
	if errors.Is(err, unix.EINVAL) { // a file system without O_DIRECT
		return os.OpenFile(path, flags, 0)
	}
	return f, err
}

// Expose attaches the data of a replica to a read-only loop device, and returns that device's path.
func Expose(path string) (loop string, h mirror.Head, err error) {
	if path, err = filepath.Abs(path); err != nil {
		return "", h, err
	}
	if h, err = ReadHead(path); err != nil {
		return "", h, err
	}
	var complaint strings.Builder
	cmd := exec.Command("losetup", "--find", "--show", "--read-only", "--offset", strconv.Itoa(header), "--sizelimit", strconv.FormatInt(h.Size, 10), path)
	cmd.Stderr = &complaint
	out, err := cmd.Output()
	if err != nil {
		return "", h, fmt.Errorf("attach %s to a loop device, which needs root and losetup: %w: %s", path, err, strings.TrimSpace(complaint.String()))
	}
	return strings.TrimSpace(string(out)), h, nil
}
