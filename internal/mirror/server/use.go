package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/mirror/blockdev"
	"srr/internal/mirror/nbd"
)

// Check returns why this host could not serve the disk in this way.
func (u Use) Check() error {
	switch {
	case u.Socket != "":
		return usableSocket(u.Socket)
	case u.Mount != "":
		return errors.Join(module.check(), u.checkHidden(), creatable(u.Mount))
	}
	return module.check()
}

// checkHidden refuses a mount point with files that must not be hidden.
func (u Use) checkHidden() error {
	if err := empty(u.Mount); !u.Covers || !errors.Is(err, errNotEmpty) {
		return err
	}
	return nil
}

// module caches whether the kernel has nbd: each standby checks every second.
var module = moduleCheck{load: nbd.Load}

type moduleCheck struct {
	mu   sync.Mutex
	load func() error
	at   time.Time
	err  error
}

func (m *moduleCheck) check() error {
	const valid = 10 * time.Second
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.at.IsZero() || time.Since(m.at) >= valid {
		m.err, m.at = m.load(), time.Now()
	}
	return m.err
}

func usableSocket(path string) error {
	if longest := len(unix.RawSockaddrUnix{}.Path) - 1; len(path) > longest {
		return fmt.Errorf("the socket %s has a path of %d bytes, and the limit is %d: name a shorter one", path, len(path), longest)
	}
	if err := checkSocketPath(path); err != nil {
		return err
	}
	return writable(filepath.Dir(path), path)
}

// creatable refuses a directory that is missing and cannot be made.
func creatable(dir string) error {
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	return writable(filepath.Dir(dir), dir)
}

// writable says why a path cannot be made in a directory, or in the nearest ancestor that exists. An
// immutable one passes: it may be the mount point of another mirror that is mounted first.
func writable(dir, path string) error {
	err := unix.Access(dir, unix.W_OK)
	switch {
	case errors.Is(err, unix.ENOENT) && dir != filepath.Dir(dir):
		return writable(filepath.Dir(dir), path)
	case errors.Is(err, unix.EROFS), errors.Is(err, unix.EACCES), errors.Is(err, unix.ENOTDIR):
		return fmt.Errorf("%s cannot be made in %s: %w", path, dir, err)
	}
	return nil
}

// bareMountPoint is the mount point of a mirror while the disk is not mounted on it.
type bareMountPoint struct{ protected string }

// set protects a directory in place of the last one; empty: none. It does so once, so that an operator's
// chattr -i lasts until the next mount or the next process.
func (b *bareMountPoint) set(dir string, log *slog.Logger) {
	if dir == b.protected {
		return
	}
	if b.protected != "" {
		if err := blockdev.Unprotect(b.protected); err != nil {
			log.Warn("a former mount point may still be immutable", "err", err)
		}
	}
	b.protected = ""
	if dir == "" {
		return
	}
	if _, err := os.Stat(dir); err == nil && empty(dir) == nil {
		b.protected = dir
		protect(dir, log)
	}
}

func protect(dir string, log *slog.Logger) {
	if err := blockdev.Protect(dir); err != nil {
		log.Warn("the mount point stays writable while the disk is not mounted", "err", err)
	}
}

// CheckHost reports what this host lacks for a mirror, and changes nothing. It does not open the device, which the
// mirror process may hold.
func CheckHost(ctx context.Context, device string, use Use) error {
	var errs []error
	if _, err := os.Stat(device); err != nil {
		errs = append(errs, fmt.Errorf("this node cannot hold a replica of the disk: %w", err))
	}
	var err error
	if use.Socket != "" {
		err = usableSocket(use.Socket)
	} else {
		err = loadable(ctx)
	}
	if err != nil {
		errs = append(errs, fmt.Errorf("this node can hold a replica, but cannot become primary: %w", err))
	}
	return errors.Join(errs...)
}

// loadable is replaced in tests.
var loadable = nbd.Loadable

var errNotEmpty = errors.New("is not empty")

// empty refuses a directory with files that a mount would hide. The directory need not exist.
func empty(dir string) error {
	files, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("inspect the mount point: %w", err)
	}
	if len(files) == 0 {
		return nil
	}
	hidden := strconv.Quote(files[0].Name())
	if len(files) > 1 {
		hidden += fmt.Sprintf(" and %d more", len(files)-1)
	}
	return fmt.Errorf("%s %w: %s would be hidden; move that away, or copy it into a new disk with "+
		"srrctl mirror create SERVICE --ext4 --fill DIRECTORY", dir, errNotEmpty, hidden)
}
