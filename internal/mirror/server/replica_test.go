package server

import (
	"errors"
	"testing"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
)

// TestEpochIsDurable: a primary reconnects while its first connection still waits to be admitted. The replica must not
// reply to the second one and then lose the epoch in a power failure.
func TestEpochIsDurable(t *testing.T) {
	d := newCluster(t).nodes["n1"].disk
	first := mirror.Hello{Mirror: "m", ID: "n1", Epoch: 7, Number: 1}
	second := first
	var c *Replica
	c = NewReplica(d, "boot", func(uint64) {
		if second != first {
			return
		}
		second.Number++
		if _, err := c.open(second, func() {}); err != nil {
			t.Error(err)
		}
	})
	if _, err := c.open(first, func() {}); !errors.Is(err, errStaleConnection) {
		t.Errorf("the first connection: %v", err)
	}
	if got := d.Head().Epoch; got != first.Epoch {
		t.Errorf("the disk has epoch %d, want %d", got, first.Epoch)
	}
}

// TestFailedFlushIsRemembered: the next flush succeeds, though writes are lost. The primary may have missed the first
// error, so the replica reports the loss until it has been resynced.
func TestFailedFlushIsRemembered(t *testing.T) {
	t.Parallel()
	for _, opening := range []bool{true, false} {
		n := newCluster(t).nodes["n1"]
		c, h := n.copy, mirror.Hello{Mirror: "m", ID: "n1", Epoch: 7}
		open := func() (mirror.Welcome, error) { h.Number++; return c.open(h, func() {}) }
		_, err := open()
		if err != nil {
			t.Fatal(err)
		}
		c.disk.Close()
		if opening {
			_, err = open()
		} else {
			_, err = c.do(h, &mirror.Op{Kind: mirror.Flush}, nil)
		}
		if err == nil {
			t.Fatal("the flush does not fail")
		}
		c.disk, err = disk.Open(n.path)
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range []bool{true, false} {
			if w, err := open(); err != nil || w.CacheLost != want {
				t.Errorf("opening %v: forgot %v, want %v: %v", opening, w.CacheLost, want, err)
			}
			if err := c.advance(&mirror.Op{Kind: mirror.ResyncDone}); err != nil {
				t.Error(err)
			}
		}
		c.disk.Close()
	}
}

// TestFailedWriteIsRemembered: a durable write, also one of the bitmap, includes a flush, and a device that fails may
// have been reset. So the replica no longer vouches for what it has acknowledged.
func TestFailedWriteIsRemembered(t *testing.T) {
	n := newCluster(t).nodes["n1"]
	c, h, number := n.copy, mirror.Hello{Mirror: "m", ID: "n1", Epoch: 7}, uint64(0)
	last := func() uint64 {
		h.Number++
		w, err := c.open(h, func() {})
		if err != nil {
			t.Fatal(err)
		}
		return w.Last
	}
	do := func(kind mirror.Kind) error {
		number++
		_, err := c.do(h, &mirror.Op{Number: number, Kind: kind, Length: mirror.BlockSize}, disk.Aligned(mirror.BlockSize))
		return err
	}
	last()
	for _, kind := range []mirror.Kind{mirror.Write, mirror.Resync, mirror.Zero, mirror.Compare} {
		c.disk.Close()
		failed := do(kind)
		var err error
		c.disk, err = disk.Open(n.path)
		if err != nil || failed == nil || do(mirror.Write) != nil {
			t.Fatal(failed, err)
		}
		if got := last(); (got == number) != (kind == mirror.Compare) {
			t.Errorf("after a failed op of kind %d it vouches for op %d of %d", kind, got, number)
		}
	}
	c.disk.Close()
}
