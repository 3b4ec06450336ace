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

	"srr/internal/nbd"
)

// outlet is how programs on this node get at the disk.
type outlet interface {
	// open lets programs use it. File is the type of a file system to be made first; mostly there is
	// one already.
	open(file string) error
	// close takes it from them. By force it succeeds whoever still uses it.
	close(force bool) error
}

func newOutlet(w *Want, f *Front, log *slog.Logger) outlet {
	if w.Socket != "" {
		return &socket{path: w.Socket, name: w.Service, front: f, log: log}
	}
	return &device{name: w.Service, mount: w.Mount, front: f, log: log}
}

// socket is for programs that speak NBD themselves, such as qemu.
type socket struct {
	path, name string
	front      *Front
	log        *slog.Logger
	cancel     context.CancelFunc
	done       chan struct{}
}

// vacant refuses a path at which there is anything but a socket.
func vacant(path string) error {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return fmt.Errorf("look at the socket of the disk: %w", err)
	case info.Mode().Type() != fs.ModeSocket:
		return fmt.Errorf("%s is there, and is no socket: move it away, or name another socket", path)
	}
	return nil
}

// makeRoom removes the socket of a process that was killed, and nothing else.
func (s *socket) makeRoom() error {
	if err := vacant(s.path); err != nil {
		return err
	}
	if c, err := net.Dial("unix", s.path); err == nil {
		c.Close()
		return fmt.Errorf("another program listens at %s: name another socket", s.path)
	}
	if err := os.Remove(s.path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("take over the socket of the disk: %w", err)
	}
	return os.MkdirAll(filepath.Dir(s.path), 0o755)
}

func (s *socket) open(string) error {
	if err := s.makeRoom(); err != nil {
		return err
	}
	server, err := nbd.NewServer(s.front)
	if err != nil {
		return err
	}
	l, err := net.Listen("unix", s.path)
	if err != nil {
		return fmt.Errorf("open the socket of the disk: %w", err)
	}
	if err := os.Chmod(s.path, 0o600); err != nil {
		l.Close()
		return fmt.Errorf("open the socket of the disk: %w", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	s.cancel, s.done = cancel, make(chan struct{})
	go func() {
		defer close(s.done)
		if err := server.Listen(ctx, l, s.name, s.log); err != nil {
			s.log.Error("programs cannot use the disk any more", "err", err)
		}
	}()
	return nil
}

func (s *socket) close(bool) error {
	if s.cancel != nil {
		s.cancel()
		<-s.done
	}
	return nil
}
