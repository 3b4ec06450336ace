package server

import (
	"io"
	"sync"
	"testing"
	"time"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
)

// crashed is a cluster whose primary, n1, is lost. The last block of n3 has 'A', that of n2 has 'B'.
func crashed(t *testing.T) *cluster {
	c := newCluster(t)
	c.record.Clean = false
	c.check(c.nodes["n2"].disk.WriteAt(blockOf('B'), lastBlock, true))
	c.check(c.nodes["n3"].disk.WriteAt(blockOf('A'), lastBlock, true))
	c.nodes["n1"].stop()
	return c
}

// TestSalvageInMount: the new primary reads a bad sector before any resync. Only that block is rewritten.
func TestSalvageInMount(t *testing.T) {
	c := crashed(t)
	n := c.nodes["n2"]
	const before = lastBlock - mirror.BlockSize
	c.check(n.disk.WriteAt(blockOf('C'), before, true))
	n.spoil()
	f := n.take(2)
	defer f.Close()
	both := disk.Aligned(2 * mirror.BlockSize)
	if _, err := f.ReadAt(both, before); err != nil || both[0] != 'C' || both[mirror.BlockSize] != 'A' {
		t.Errorf("it reads %q and %q: %v", both[0], both[mirror.BlockSize], err)
	}
}

// TestSalvageInResync: a bad sector in a dirty region does not leave the new primary alone for ever.
func TestSalvageInResync(t *testing.T) {
	c := crashed(t)
	c.nodes["n2"].spoil()
	f := c.nodes["n2"].hold(2)
	defer f.Close()
	c.eventually("n3 is good", func() bool { return c.good() == 2 })
	c.expect("the disk", f, lastBlock, 'A')
	c.expect("n3", c.nodes["n3"].disk, lastBlock, 'A')
}

// TestReadDuringSalvage: a marginal sector becomes readable just when it is rewritten. No application may see
// the version that is being replaced.
func TestReadDuringSalvage(t *testing.T) {
	c := crashed(t)
	n := c.nodes["n2"]
	n.spoil()
	f := n.take(2)
	defer f.Close()
	var readers sync.WaitGroup
	defer readers.Wait()
	read := func() {
		if got := blockOf(0); failed(f, got) || got[0] != 'A' {
			t.Errorf("it reads %q", got[0])
		}
	}
	n.copy.mu.Lock() // the rewrite waits
	defer n.copy.mu.Unlock()
	readers.Go(read)
	c.eventually("the salvage has begun", func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		return f.salvages > 0
	})
	c.check(n.disk.WriteAt(blockOf('B'), lastBlock, true))
	readers.Go(read)
	time.Sleep(100 * time.Millisecond) // for a read that does not wait
}

// TestNoSalvage: an error is better than a block that goes back in time.
func TestNoSalvage(t *testing.T) {
	t.Parallel()
	nothing := func(*cluster, *Volume) {}
	for name, x := range map[string]struct {
		before func(*mirror.Replica)
		after  func(*cluster, *Volume)
	}{
		"it was read":             {after: func(c *cluster, f *Volume) { c.expect("the disk", f, lastBlock, 'B') }},
		"it was written":          {after: func(c *cluster, f *Volume) { c.check(f.WriteAt(blockOf('C'), lastBlock, false)) }},
		"n3 was outdated earlier": {func(n3 *mirror.Replica) { n3.Good = false }, nothing},
		"n3 was restored":         {func(n3 *mirror.Replica) { n3.Generation = 7 }, nothing},
		"n3 has a newer primary": {after: func(c *cluster, _ *Volume) {
			_, err := c.nodes["n3"].copy.open(mirror.Hello{Mirror: "m", ID: "n3", Epoch: 3, Number: 1}, func() {})
			c.check(err)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			c := crashed(t)
			if x.before != nil {
				x.before(c.record.Of("n3"))
			}
			f := c.nodes["n2"].take(2)
			defer f.Close()
			x.after(c, f)
			c.nodes["n2"].spoil()
			if got := blockOf(0); !failed(f, got) {
				t.Errorf("it reads %q", got[0])
			}
		})
	}
}

func failed(from io.ReaderAt, p []byte) bool {
	_, err := from.ReadAt(p, lastBlock)
	return err != nil
}
