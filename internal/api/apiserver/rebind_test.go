package apiserver

import (
	"os"
	"path/filepath"
	"testing"
)

// TestSocketDirectory: a removed directory is recreated, and a replacement that others can write to is rejected.
func TestSocketDirectory(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	first, err := bind(filepath.Join(t.TempDir(), "s"))
	must(err)
	dir := t.TempDir()
	l := &rebindingListener{path: filepath.Join(dir, "s"), active: first}
	defer func() { l.active.Close() }()
	must(os.Chmod(dir, 0o777))
	l.rebindIfRemoved()
	if l.active != first {
		t.Error("it listens in a directory that is open to all")
	}
	must(os.RemoveAll(dir))
	l.rebindIfRemoved()
	_, err = os.Lstat(l.path)
	must(err)
}
