package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"srr/internal/mirror/nbd"
)

// frontend exposes a Volume to applications on this node.
type frontend interface {
	// open starts serving. file, if not empty, is the type of a file system to create first.
	open(file string) error
	// close stops serving. With force it succeeds even if the disk is in use.
	close(force bool) error
	// fault returns why applications can no longer use the frontend, although the volume works.
	fault() error
	// suspend completes the requests in flight, and leaves further ones waiting for the next frontend under this lease.
	// After an error the frontend works as before; otherwise it must not be closed.
	suspend(context.Context) (suspension, error)
}

func newFrontend(w *DesiredMirror, f *Volume, s *suspensions, log *slog.Logger) frontend {
	if w.Socket != "" {
		return &socket{path: w.Socket, name: w.Service, volume: f, suspended: s, log: log}
	}
	return &device{name: w.Service, mount: w.Mount, covers: w.Covers, options: w.MountOptions, mkfs: w.Mkfs, volume: f, settings: w.Settings, suspended: s, log: log}
}

// socket is a frontend for applications that speak NBD themselves, such as qemu.
type socket struct {
	path, name string
	volume     *Volume
	log        *slog.Logger
	suspended  *suspensions

	server   *nbd.Server
	listener *net.UnixListener
	ctx      context.Context
	cancel   context.CancelFunc
	done     sync.WaitGroup
	failed   atomic.Pointer[error]
}

// checkSocketPath refuses a path at which there is anything but a socket.
func checkSocketPath(path string) error {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return fmt.Errorf("inspect the socket of the disk: %w", err)
	case info.Mode().Type() != fs.ModeSocket:
		return fmt.Errorf("%s exists and is not a socket: move it away, or configure another socket", path)
	}
	return nil
}

// removeStale removes the socket of a killed process, and nothing else.
func removeStale(path string) error {
	if err := checkSocketPath(path); err != nil {
		return err
	}
	if c, err := net.Dial("unix", path); err == nil {
		c.Close()
		return fmt.Errorf("another program listens at %s: name another socket", path)
	}
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("take over the socket of the disk: %w", err)
	}
	return os.MkdirAll(filepath.Dir(path), 0o755)
}

// ListenSocket opens the socket of a disk, for its owner alone.
func ListenSocket(path string) (net.Listener, error) {
	if err := removeStale(path); err != nil {
		return nil, err
	}
	l, err := net.Listen("unix", path)
	if err != nil {
		return nil, fmt.Errorf("open the socket of the disk: %w", err)
	}
	if err := os.Chmod(path, 0o600); err != nil {
		l.Close()
		return nil, err
	}
	return l, nil
}

func (s *socket) open(string) (err error) {
	from := s.suspended.take(s.name, s.volume.epoch())
	defer from.close()
	s.server, err = nbd.NewServer(s.volume.export())
	if err != nil {
		return err
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	if from.client != nil {
		ended, err := s.server.Resume(s.ctx, from.client)
		if err != nil {
			return err
		}
		s.done.Go(func() { <-ended })
	}
	if from.listener != nil {
		return s.accept(inheritListener(from.listener))
	}
	return s.accept(ListenSocket(s.path))
}

func inheritListener(f *os.File) (net.Listener, error) {
	l, err := net.FileListener(f)
	if err != nil {
		return nil, fmt.Errorf("take over the socket of the disk: %w", err)
	}
	return l, nil
}

// accept serves the clients of a listener that was just opened.
func (s *socket) accept(l net.Listener, err error) error {
	if err != nil {
		return err
	}
	s.listener = l.(*net.UnixListener)
	s.listener.SetUnlinkOnClose(false) // the next process may serve it
	s.done.Go(func() {
		if err := s.server.Listen(s.ctx, l, s.name, s.log); err != nil {
			s.failed.Store(&err)
		}
	})
	return nil
}

func (s *socket) fault() error {
	if err := s.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// suspend keeps the socket listening: clients that connect meanwhile wait in its backlog.
func (s *socket) suspend(ctx context.Context) (suspension, error) {
	listener, err := s.listener.File()
	if err != nil {
		return suspension{}, fmt.Errorf("keep the socket of the disk: %w", err)
	}
	s.listener.Close()
	client, err := s.server.Suspend(ctx)
	if err != nil {
		defer listener.Close()
		if failed := s.accept(inheritListener(listener)); failed != nil {
			s.failed.Store(&failed)
		}
		return suspension{}, err
	}
	s.cancel()
	s.done.Wait()
	return suspension{listener: listener, client: client}, nil
}

func (s *socket) close(bool) error {
	if s.listener != nil {
		_ = os.Remove(s.path) // a leftover socket is replaced at the next start
	}
	if s.cancel != nil {
		s.cancel()
		s.done.Wait()
	}
	return nil
}
