package cgrouptest

import (
	"os"
	"path/filepath"
	"testing"

	"srr/internal/base/cgroup"
)

// Plain returns a root of ordinary directories, for tests without root that start no process in it.
func Plain(t testing.TB) *cgroup.Root { return cgroup.New(plain(t.TempDir())) }

type plain string

func (p plain) Dir(name string) string { return filepath.Join(string(p), name) }
func (p plain) Hold(name string) error { return os.MkdirAll(p.Dir(name), 0o755) }
func (plain) Keep([]string)            {}
func (plain) Close() error             { return nil }
