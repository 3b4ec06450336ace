package server

import (
	"net"
	"net/netip"
	"runtime"
	"strings"
	"testing"
	"time"

	"srr/internal/base/clock"
	"srr/internal/mirror"
	"srr/internal/mirror/disk"
)

// TestLateResyncPiece: a piece is read for a replica whose connection ends meanwhile. Over the next connection it would
// undo later writes.
func TestLateResyncPiece(t *testing.T) {
	old, next := net.Pipe()
	l := &link{raw: old}
	c := newCluster(t)
	c.record.Copies = c.record.Copies[:1]
	f := c.nodes["n1"].hold(1)
	defer f.Close()
	f.with(func(*mirror.Primary, time.Duration) { // the piece waits for this lock
		f.links["n2"] = l
		f.send("n2", &mirror.Op{Kind: mirror.Resync, Length: mirror.BlockSize})
		l.mu.Lock()
		l.raw, l.queue = next, nil
		l.mu.Unlock()
		delete(f.links, "n2")
	})
	f.io.Wait()
	if len(l.queue) > 0 {
		t.Error("it goes over the next connection")
	}
}

// TestMarkAfterClear: a write that follows the Clear of its region sets the dirty bit again.
func TestMarkAfterClear(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // of two goroutines the later one runs first
	c := newCluster(t)
	c.record.Copies = []mirror.Replica{*c.record.Of("n1"), {Node: "away"}} // so that no sweep clears a bit
	n := c.nodes["n1"]
	f := n.hold(1)
	err := wait([]*ioRequest{f.submit(disk.Aligned(mirror.BlockSize), func(h *mirror.Primary, now time.Duration, id uint64) {
		f.send(n.name, &mirror.Op{Kind: mirror.Clear, Bitmap: mirror.All(f.geometry.Regions())})
		h.Write(now, id, 0, mirror.BlockSize, false)
	})})
	f.Close()
	if m := n.disk.Bitmap(); err != nil || !m.Has(0) {
		t.Errorf("marks %b, %v", m, err)
	}
}

// TestReplacedWhileConnecting: a replica replies to a hello after it was replaced. Resyncing it must not mark its
// replacement as up to date.
func TestReplacedWhileConnecting(t *testing.T) {
	c := newCluster(t)
	c.record.Clean = false
	greeted, replaced := make(chan struct{}, 1), make(chan struct{})
	old := c.nodes["n3"].copy
	old.mu.Lock()
	old.superseded = func(uint64) { greeted <- struct{}{}; <-replaced }
	old.mu.Unlock()
	f := c.nodes["n1"].hold(1)
	defer f.Close()
	<-greeted
	f.change(mirror.Change{Node: "n3", ID: "new"})
	_ = f.await(func(h *mirror.Primary) bool { return h.Record().Copies[2].ID == "new" })
	close(replaced)
	c.eventually("it is refused", func() bool {
		_, copies := f.state()
		if copies[2].Good {
			t.Fatal("a copy is good that was never made")
		}
		return strings.Contains(copies[2].Problem, "it was replaced")
	})
}

// TestOwnCopyForgot: a flush of the primary's local replica has failed, and its process is killed before the voters
// know. The next process would acknowledge the flush, and spread the loss to the other replicas.
func TestOwnCopyForgot(t *testing.T) {
	c := newCluster(t)
	n := c.nodes["n1"]
	n.hold(1).Close()
	n.copy.loseCache()
	f, err := NewVolume(VolumeOptions{Node: n.name, Local: n.copy, Log: n.log(), Epoch: 1, Record: c.known(), Changed: func() {}})
	if err == nil {
		f.Close()
		t.Error("it goes on under the same lease")
	}
	n.hold(2).Close() // applications restart then, as after a power failure
}

// TestOtherAddress: a node comes back at another address while the disk is in use.
func TestOtherAddress(t *testing.T) {
	c := newCluster(t)
	c.record.Clean = false
	moved := c.nodes["n3"].address
	c.nodes["n3"].address = c.nodes["n1"].address // where n3 does not answer
	f := c.nodes["n1"].hold(1)
	defer f.Close()
	c.eventually("n2 is good", func() bool { return c.good() == 2 })
	f.setPeers(map[string]netip.AddrPort{"n2": c.nodes["n2"].address, "n3": moved})
	c.eventually("n3 is good", func() bool { return c.good() == 3 })
}

// TestCatchUpAfterMount: after a failover the other replicas are resynced when the disk is mounted, not before.
func TestCatchUpAfterMount(t *testing.T) {
	c := newCluster(t)
	c.record.Clean = false
	f := c.nodes["n1"].take(1)
	defer f.Close()
	f.with(func(*mirror.Primary, time.Duration) {
		if len(f.links) > 0 {
			t.Errorf("%d copies catch up already", len(f.links))
		}
	})
	f.open()
	c.eventually("all copies are good", func() bool { return c.good() == 3 })
}

// TestNoConnectionWithoutLease: a primary that is barred from a replica, and then loses its lease, never reaches that replica.
func TestNoConnectionWithoutLease(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.record.Clean = false
	f := c.nodes["n1"].take(1)
	defer f.Close()
	refusedAs := func(want error) func() bool {
		return func() bool {
			_, copies := f.state()
			if copies[1].Connected || copies[1].Good {
				t.Fatalf("n2 is connected, want %q", want)
			}
			return copies[1].Problem == want.Error()
		}
	}
	f.configure(mirror.Settings{Absences: mirror.Absences{Barred: "n2"}})
	f.open()
	c.eventually("n2 is barred", refusedAs(errBarred))
	f.lease(&Lease{}, "")
	f.configure(mirror.Settings{})
	c.eventually("the lease is missed", refusedAs(errUnleased))
	f.lease(&Lease{Epoch: 1, Until: clock.SinceBoot() + time.Hour}, "")
	c.eventually("all replicas are good with the lease", func() bool { return c.good() == 3 })
}
