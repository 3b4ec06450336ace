package apiserver

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"srr/internal/base/clock"
)

// rebindInterval is how often the existence of the socket is checked.
const rebindInterval = time.Second

// rebindingListener recreates its socket if that is removed, for example by a cleanup of /run, which would leave a
// running daemon unreachable. Close releases the lock.
type rebindingListener struct {
	path string
	lock *os.File

	mu     sync.Mutex
	active *net.UnixListener
	closed chan struct{}
}

func (l *rebindingListener) monitor() {
	for {
		select {
		case <-clock.Next(rebindInterval):
			l.rebindIfRemoved()
		case <-l.closed:
			return
		}
	}
}

func (l *rebindingListener) rebindIfRemoved() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, err := os.Lstat(l.path); !errors.Is(err, fs.ErrNotExist) || l.isClosed() {
		return
	}
	if ensurePrivateDir(filepath.Dir(l.path)) != nil { // the directory may be gone too, or belong to another user by now
		return
	}
	next, err := bind(l.path)
	if err != nil {
		return // for example a full file system; retry at the next tick
	}
	l.active.SetUnlinkOnClose(false) // it would unlink the new socket
	_ = l.active.Close()
	l.active = next
}

func (l *rebindingListener) isClosed() bool {
	select {
	case <-l.closed:
		return true
	default:
		return false
	}
}

func (l *rebindingListener) current() *net.UnixListener {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.active
}

// Accept implements net.Listener.
func (l *rebindingListener) Accept() (net.Conn, error) {
	for {
		now := l.current()
		conn, err := now.Accept()
		if err == nil || now == l.current() {
			return conn, err
		}
	}
}

// Addr implements net.Listener.
func (l *rebindingListener) Addr() net.Addr { return l.current().Addr() }

// Close implements net.Listener.
func (l *rebindingListener) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.isClosed() {
		return net.ErrClosed
	}
	close(l.closed)
	return errors.Join(l.active.Close(), l.lock.Close())
}
