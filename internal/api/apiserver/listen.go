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

// maxSocketPath is the longest path that fits in sockaddr_un (unix(7)), without its NUL.
const maxSocketPath = 107

// ErrInUse is wrapped by Listen if another daemon serves the path.
var ErrInUse = errors.New("another srrd uses this socket")

// Listen creates an owner-only socket: the directory has mode 0700 and the socket 0600. An existing directory must
// belong to this user and be closed to all others, because they could otherwise replace the socket. A lock file beside
// the socket distinguishes a live daemon from a stale socket.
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

// ensurePrivateDir creates dir for this user only, or verifies that an existing one is private.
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
