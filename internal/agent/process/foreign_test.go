package process

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

// TestHostilePidFile: a user who can write the PID file, such as the service's, cannot make srrd follow a link, block,
// or use unbounded memory.
func TestHostilePidFile(t *testing.T) {
	dir := t.TempDir()
	path := func(name string) string { return filepath.Join(dir, name) }
	for name, text := range map[string]string{"plain": "4711\nmore\n", "long": "4711\n" + string(make([]byte, 1<<20))} {
		if err := os.WriteFile(path(name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for name, to := range map[string]string{"endless": "/dev/zero", "link": path("plain")} {
		if err := os.Symlink(to, path(name)); err != nil {
			t.Fatal(err)
		}
	}
	if err := unix.Mkfifo(path("fifo"), 0o644); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]int{"plain": 4711, "long": 4711, "endless": 0, "link": 0, "fifo": 0, "none": 0} {
		s, err := New(&Host{RunDir: t.TempDir()}, "web", path(name))
		if err != nil {
			t.Fatal(err)
		}
		if got := s.namedMain(); got != want {
			t.Errorf("%s: process %d, want %d", name, got, want)
		}
	}
}

// TestPidFileThatWasSwapped: a PID is never attributed to the owner of a file that was swapped in after the read.
func TestPidFileThatWasSwapped(t *testing.T) {
	dir := t.TempDir()
	for name, pid := range map[string]int{"same": os.Getpid(), "other": os.Getpid() + 1} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(strconv.Itoa(pid)), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("same", filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{"same": true, "other": false, "link": false} {
		s := &Service{pidFile: filepath.Join(dir, name)}
		if got := s.trustsPidFile(os.Getpid()); got != want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
