package apiserver

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"syscall"

	"srr/internal/base/atomicfile"
)

// maxSocketPath is what fits in sockaddr_un (unix(7)), without its NUL.
const maxSocketPath = 107

// ErrInUse is what Listen wraps when another daemon serves the path.
var ErrInUse = errors.New("another srrd uses this socket")

// Listen makes the socket for its owner only: the directory with mode 0700,
// the socket with 0600. A directory that is there already must belong to the
// caller and be closed to everybody else, because a socket in an open
// directory could be replaced by a stranger's. A lock file beside the socket
// tells a daemon that lives from a socket that a dead one left.
func Listen(path string) (net.Listener, error) {
	if len(path) > maxSocketPath {
		return nil, fmt.Errorf("listen on %s: the path is %d bytes long, a socket's path may have %d", path, len(path), maxSocketPath)
	}
	if err := ensurePrivateDir(filepath.Dir(path)); err != nil {
		return nil, fmt.Errorf("listen on %s: %w", path, err)
	}
	lock, err := atomicfile.Lock(path+".lock", ErrInUse)
	if err != nil {
		return nil, fmt.Errorf("listen on %s: %w", path, err)
	}
	l, err := bind(path)
	if err != nil {
		lock.Close()
		return nil, err
	}
	k := &rebindingListener{path: path, lock: lock, active: l, closed: make(chan struct{})}
	go k.monitor()
	return k, nil
}

func bind(path string) (*net.UnixListener, error) {
	switch info, err := os.Lstat(path); {
	case err == nil && info.Mode().Type() != fs.ModeSocket:
		return nil, fmt.Errorf("listen on %s: the path exists and is not a socket", path)
	case err == nil:
		if err := os.Remove(path); err != nil {
			return nil, fmt.Errorf("listen on %s: %w", path, err)
		}
	case !errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("listen on %s: %w", path, err)
	}
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		return nil, fmt.Errorf("listen on %s: %w", path, err)
	}
	if err := os.Chmod(path, 0o600); err != nil {
		l.Close()
		return nil, fmt.Errorf("listen on %s: %w", path, err)
	}
	return l, nil
}

// ensurePrivateDir makes dir for this user alone, or makes sure that it is so.
func ensurePrivateDir(dir string) error {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o700); err == nil {
		return nil
	} else if !errors.Is(err, fs.ErrExist) {
		return err
	}
	info, err := os.Lstat(dir)
	if err != nil {
		return err
	}
	st, ok := info.Sys().(*syscall.Stat_t)
	switch {
	case !info.IsDir():
		return fmt.Errorf("%s is not a directory", dir)
	case !ok || int(st.Uid) != os.Geteuid():
		return fmt.Errorf("the directory %s is owned by another user", dir)
	case info.Mode().Perm()&0o077 != 0:
		return fmt.Errorf("the directory %s is accessible to other users (mode %04o): chmod 700 %s", dir, info.Mode().Perm(), dir)
	}
	return nil
}
