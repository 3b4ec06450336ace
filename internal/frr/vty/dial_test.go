package vty

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// TestDialFollowsNoLink that the user of FRR may have put in the place of a socket, and does not block on it.
func TestDialFollowsNoLink(t *testing.T) {
	d := play(t, ok)
	dir := t.TempDir()
	for name, put := range map[string]func(string) error{
		"a link to a socket": func(path string) error { return os.Symlink(filepath.Join(d.dir, "ospfd.vty"), path) },
		"a named pipe":       func(path string) error { return syscall.Mkfifo(path, 0o600) },
		"a file":             func(path string) error { return os.WriteFile(path, nil, 0o600) },
	} {
		path := filepath.Join(dir, "ospfd.vty")
		if err := put(path); err != nil {
			t.Fatal(err)
		}
		if _, err := New(Options{RunDir: dir}).Show(t.Context(), OSPFd, "show version"); err == nil || !strings.Contains(err.Error(), "is not a socket") {
			t.Errorf("%s: %v", name, err)
		}
		if err := os.Remove(path); err != nil {
			t.Fatal(err)
		}
	}
	if got := d.commands(); got != "" {
		t.Errorf("somebody else heard %s", got)
	}
}

// TestDialSaysWhy as a caller needs it: there is no such daemon, or it has ended.
func TestDialSaysWhy(t *testing.T) {
	path := filepath.Join(t.TempDir(), "ospfd.vty")
	if _, err := dial(t.Context(), path); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		t.Fatal(err)
	}
	l.SetUnlinkOnClose(false)
	l.Close()
	if _, err := dial(t.Context(), path); !errors.Is(err, syscall.ECONNREFUSED) || !strings.Contains(err.Error(), path) {
		t.Error(err)
	}
}
