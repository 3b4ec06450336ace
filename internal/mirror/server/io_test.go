package server

import (
	"os"
	"syscall"
	"testing"

	"srr/internal/mirror"
)

func (n *node) allocated() int64 {
	info, err := os.Stat(n.path)
	n.c.check(err)
	return info.Sys().(*syscall.Stat_t).Blocks * 512
}

// TestTrim: the range reads as zeros and takes no space on any replica, unless one would have to write it.
func TestTrim(t *testing.T) {
	c := newCluster(t)
	f := c.nodes["n1"].hold(1)
	defer f.Close()
	for off := int64(0); off < 64*mirror.BlockSize; off += mirror.BlockSize {
		c.check(f.WriteAt(blockOf('A'), off, false))
	}
	f.mu.Lock()
	slow := &f.links["n2"].writesZeros
	f.mu.Unlock()
	slow.Store(true)
	c.check(f.Trim(0, size, false))
	c.expect("the disk", f, mirror.BlockSize, 'A')
	slow.Store(false)
	before := c.nodes["n1"].allocated()
	c.check(f.Trim(mirror.BlockSize, size-mirror.BlockSize, true))
	for name, n := range c.nodes {
		c.expect(name, n.disk, 0, 'A')
		c.expect(name, n.disk, mirror.BlockSize, 0)
		if now := n.allocated(); now > before-60*mirror.BlockSize {
			t.Errorf("%s takes %d bytes, and took %d", name, now, before)
		}
	}
}
