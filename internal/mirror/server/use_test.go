package server

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// Most tests are about the replica, and run on hosts without the module.
func init() { stubModule(nil) }

func stubModule(err error) {
	module.mu.Lock()
	defer module.mu.Unlock()
	module.load, module.at = func() error { return err }, time.Time{}
}

// TestStandbyIsNoCandidate: a fault that would make a failover fail is the node's Problem beforehand, and its replica
// is still served.
func TestStandbyIsNoCandidate(t *testing.T) {
	x := newServed(t)
	stubModule(errors.New("no module nbd"))
	defer stubModule(nil)
	for _, c := range []struct {
		use  Use
		want string
	}{
		{Use{}, "no module nbd"},
		{Use{Socket: "/run/" + strings.Repeat("x", 110)}, "name a shorter one"},
		{Use{Mount: filepath.Join(t.TempDir(), "web")}, "no module nbd"},
		{Use{Socket: filepath.Join(x.path, "disk.sock")}, "not a directory"},
	} {
		x.want.Use = c.use
		x.until(c.want, func(s *State) bool { return strings.Contains(s.Problem, c.want) })
		if replica, err := x.unit.replicaFor("m", "n1"); replica == nil {
			t.Errorf("%+v: the primary cannot write to the replica: %v", c.use, err)
		}
	}
	x.want.Use = Use{Socket: filepath.Join(t.TempDir(), "disk.sock")}
	x.until("a socket needs no module", func(s *State) bool { return s.Problem == "" })
}

// TestBareMountPoint: the mount point of a standby is not writable, until the mirror has another one.
func TestBareMountPoint(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can make a directory immutable")
	}
	x := newServed(t)
	dir := t.TempDir()
	writable := func() bool { return os.Chmod(dir, 0o700) == nil }
	x.want.Mount = dir
	x.until("it is immutable", func(*State) bool { return !writable() })
	if err := os.WriteFile(filepath.Join(dir, "stray"), nil, 0o600); !errors.Is(err, os.ErrPermission) {
		t.Errorf("write without the disk: %v", err)
	}
	x.want.Mount = ""
	x.until("it is writable again", func(*State) bool { return writable() })
}
