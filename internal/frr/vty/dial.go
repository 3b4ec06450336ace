package vty

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"

	"golang.org/x/sys/unix"
)

// dial connects to the socket of a daemon. Its directory belongs to the user of FRR, who is not root: a symlink there
// could redirect srrd to any other socket, or block it on an untrusted file system.
func dial(ctx context.Context, path string) (net.Conn, error) {
	fd, err := unix.Open(path, unix.O_PATH|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	defer unix.Close(fd)
	var is unix.Stat_t
	if err := unix.Fstat(fd, &is); err != nil {
		return nil, &fs.PathError{Op: "look at", Path: path, Err: err}
	}
	if is.Mode&unix.S_IFMT != unix.S_IFSOCK {
		return nil, fmt.Errorf("%s is not a socket", path)
	}
	// Connect to the inode that was checked, even if the path has changed since.
	conn, err := (&net.Dialer{}).DialContext(ctx, "unix", fmt.Sprintf("/proc/self/fd/%d", fd))
	if failed, ok := errors.AsType[*net.OpError](err); ok {
		return nil, &fs.PathError{Op: "connect to", Path: path, Err: failed.Err} // name the path, not the varying descriptor
	}
	return conn, err
}
