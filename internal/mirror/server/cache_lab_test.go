//go:build lab

package server

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
)

// useLoopDevice restarts the replica on a loop device over its file, and returns a function that sets its cache mode.
func (n *node) useLoopDevice(t *testing.T) (setCache func(mode string)) {
	n.stop()
	out, err := exec.Command("losetup", "--find", "--show", n.path).CombinedOutput()
	if err != nil {
		t.Fatalf("losetup: %v: %s", err, out)
	}
	n.path = strings.TrimSpace(string(out))
	setCache = func(mode string) {
		if err := os.WriteFile(filepath.Join("/sys/block", filepath.Base(n.path), "queue/write_cache"), []byte(mode), 0); err != nil {
			t.Error(err)
		}
	}
	t.Cleanup(func() {
		n.stop()
		setCache("write back") // the mode outlasts the attachment
		if out, err := exec.Command("losetup", "--detach", n.path).CombinedOutput(); err != nil {
			t.Errorf("losetup --detach: %v: %s", err, out)
		}
	})
	n.start()
	return setCache
}

// TestFlushWithoutWriteCache: the kernel's cache mode of each device reaches the primary, whose flush then needs no standby.
func TestFlushWithoutWriteCache(t *testing.T) {
	c := newCluster(t)
	c.useDefaultTimeouts()
	for name, n := range c.nodes {
		setCache := n.useLoopDevice(t)
		setCache("write back")
		if n.disk.WriteThrough() {
			t.Errorf("%s is write-through, want the cache to be detected", name)
		}
		setCache("write through")
	}
	f := c.nodes["n1"].hold(1)
	defer f.Close()
	if err := f.Flush(); err != nil {
		t.Fatal(err)
	}
	for i := range int64(2) {
		if err := f.WriteAt(disk.Aligned(mirror.BlockSize), i*mirror.BlockSize, false); err != nil {
			t.Fatal(err)
		}
	}
	stalled := c.nodes["n2"].copy
	stalled.mu.Lock()
	defer stalled.mu.Unlock()
	if err := f.Flush(); err != nil {
		t.Fatal(err)
	}
	if got := c.good(); got != 3 {
		t.Errorf("%d replicas are up to date, want 3: the flush has waited for a stalled standby", got)
	}
}
