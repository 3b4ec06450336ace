//go:build lab

package follower

import (
	"testing"

	"golang.org/x/sys/unix"
)

// TestCatalogOnFullFileSystem: a promotion has to store the catalog, even if other files have taken all room.
func TestCatalogOnFullFileSystem(t *testing.T) {
	path := t.TempDir()
	if err := unix.Mount("none", path, "tmpfs", 0, "size=4m"); err != nil {
		t.Fatalf("mount a tmpfs, which needs root: %v", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(path, unix.MNT_DETACH) }) // the removal of the directory reports a failure
	dir, err := Home{}.openDirectory(path)
	if err != nil {
		t.Fatal(err)
	}
	defer dir.close()
	dir.allocateSpare()
	if err := dir.root.WriteFile("other", make([]byte, 5<<20), 0o600); !isNoRoom(err) {
		t.Fatalf("filling the file system gives %v, want ENOSPC", err)
	}
	if err := dir.Store([]byte("{}")); err != nil {
		t.Errorf("storing the catalog gives %v, want no error", err)
	}
}
