package server

import (
	"bytes"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
)

// lastBlock is where these tests have their bad sector.
const lastBlock = size - mirror.BlockSize

func (c *cluster) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func blockOf(b byte) []byte {
	p := disk.Aligned(mirror.BlockSize)
	for i := range p {
		p[i] = b
	}
	return p
}

// expect fails unless a block is filled with b.
func (c *cluster) expect(what string, from io.ReaderAt, off int64, b byte) {
	c.t.Helper()
	got := blockOf(0xff)
	if _, err := from.ReadAt(got, off); err != nil || !bytes.Equal(got, blockOf(b)) {
		c.t.Errorf("%s has %q at %d, want %q: %v", what, got[0], off, b, err)
	}
}

// spoil makes the last block unreadable until it is written, like a pending sector.
func (n *node) spoil() { n.c.check(os.Truncate(n.path, disk.Offset(lastBlock))) }

// stopCleanly releases the disk as a planned stop does.
func (n *node) stopCleanly() {
	n.volume.leave()
	n.volume.Close()
}

// restore puts an image of the device back.
func (n *node) restore(image []byte) {
	n.stop()
	n.c.check(os.WriteFile(n.path, image, 0o600))
	n.start()
}

// TestRestoredSnapshot: a replica that went back in time is no source, and is resynced in full, although no
// dirty bitmap has what it lacks.
func TestRestoredSnapshot(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	n1, n2 := c.nodes["n1"], c.nodes["n2"]
	n1.hold(1)
	n1.stopCleanly()
	n2.disk.Clear(mirror.All(n2.disk.Head().Regions()))
	snapshot, err := os.ReadFile(n2.path)
	c.check(err)
	c.check(n1.hold(2).WriteAt(blockOf('A'), 0, true))
	n1.stopCleanly()
	for _, n := range c.nodes {
		n.disk.Clear(mirror.All(n.disk.Head().Regions()))
	}
	n2.restore(snapshot)

	_, err = NewVolume(VolumeOptions{Node: "n2", Local: n2.copy, Log: n2.log(), Epoch: 3, Record: c.known(), Changed: func() {}})
	if _, stale := errors.AsType[*mirror.StaleError](err); !stale {
		t.Fatalf("start from the snapshot: %v", err)
	}
	f := n1.hold(4)
	defer f.Close()
	c.eventually("n2 is resynced", func() bool {
		_, copies := f.state()
		return copies[1].Good && copies[1].Done == size
	})
	c.expect("n2", n2.disk, 0, 'A')
	if r := c.known(); r.MayStartFrom("n2", n2.disk.Head().Generation) != nil {
		t.Errorf("n2 is still stale: %s", r.String())
	}
}

// TestDeviceEmptiedWhileOpen: the replica must not stay up to date on the strength of the header in memory.
func TestDeviceEmptiedWhileOpen(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.useDefaultTimeouts()
	n1, n2 := c.nodes["n1"], c.nodes["n2"]
	c.check(n1.hold(1).WriteAt(blockOf('A'), 0, true))
	n1.stopCleanly()
	c.check(os.WriteFile(n2.path, make([]byte, disk.Offset(size)), 0o600))

	f := n1.hold(2)
	defer f.Close()
	c.check(f.WriteAt(blockOf('B'), mirror.BlockSize, true))
	if f.isGood("n2") || !n2.disk.Gone() {
		t.Errorf("n2 is up to date: %t; its device will be opened again: %t", f.isGood("n2"), n2.disk.Gone())
	}
}

// TestStaleReplicaIsNoCandidate: its node says so before a takeover, and keeps it open for the resync.
func TestStaleReplicaIsNoCandidate(t *testing.T) {
	c := newCluster(t)
	n := c.nodes["n1"]
	n.hold(1)
	n.stopCleanly()
	n.stop()
	r := c.known()
	r.Of("n1").Generation++
	u := &unit{node: "n1", log: n.log()}
	if err := u.openReplica(&DesiredMirror{Service: "disk", Device: n.path, Data: r.String()}); err == nil || !strings.Contains(err.Error(), "restored from a snapshot") {
		t.Errorf("the problem is: %v", err)
	}
	if u.replica == nil {
		t.Fatal("it cannot be resynced")
	}
	if u.state().CanResync { // the lease of that resync would have accept refused
		t.Error("it offers to resync other replicas")
	}
	u.closeReplica()
}

// TestBadSectorIsRepaired: the application gets its data from another replica, and the sector is rewritten.
func TestBadSectorIsRepaired(t *testing.T) {
	c := newCluster(t)
	n := c.nodes["n1"]
	f := n.hold(1)
	defer f.Close()
	c.check(f.WriteAt(blockOf('A'), lastBlock, true))
	n.spoil()
	c.expect("the disk", f, lastBlock, 'A')
	c.expect("n1", n.disk, lastBlock, 'A')
	if f.isOver() || c.good() != 3 {
		t.Errorf("%d replicas are good; %v", c.good(), f.ended())
	}
}

// TestBadSectorInResync: the resync cannot read a block, which a third replica has.
func TestBadSectorInResync(t *testing.T) {
	c := newCluster(t)
	c.record.Of("n3").Good = false
	n := c.nodes["n1"]
	f := n.take(1) // the resync begins with open
	defer f.Close()
	c.check(f.WriteAt(blockOf('A'), lastBlock, true))
	n.spoil()
	f.open()
	c.eventually("all replicas are good", func() bool { return c.good() == 3 })
	for name, n := range c.nodes {
		c.expect(name, n.disk, lastBlock, 'A')
	}
}

// TestBadSectorWithoutSource: the service goes on and the sector is named. The target becomes up to date only
// when an application has overwritten the block.
func TestBadSectorWithoutSource(t *testing.T) {
	c := newCluster(t)
	c.record.Copies = []mirror.Replica{*c.record.Of("n1"), {Node: "n2", ID: "n2"}}
	n := c.nodes["n1"]
	n.spoil()
	f := n.hold(1)
	defer f.Close()
	c.eventually("the sector is named", func() bool {
		_, copies := f.state()
		return strings.Contains(copies[0].Unreadable, "sector 18424 of") && copies[1].Done >= size-maxData && copies[1].Done < size
	})
	if _, err := f.ReadAt(blockOf(0), lastBlock); err == nil || c.good() != 1 {
		t.Errorf("%d replicas are good, and the read returns %v", c.good(), err)
	}
	c.check(f.WriteAt(blockOf('B'), lastBlock, true))
	c.eventually("the resync is idle", func() (idle bool) { // before that, a sweep begins no further pass
		f.with(func(h *mirror.Primary, now time.Duration) {
			idle = h.Deadline() > now+time.Second
			if idle {
				h.Tick(now + 30*time.Second) // the next sweep
			}
		})
		return idle
	})
	c.eventually("n2 is good", func() bool { return c.good() == 2 })
	c.expect("n2", c.nodes["n2"].disk, lastBlock, 'B')
}

// TestNoFailoverToDeadReplica: the primary stays up to date if no other replica responds.
func TestNoFailoverToDeadReplica(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.useDefaultTimeouts()
	c.record.Copies = c.record.Copies[:2]
	f := c.nodes["n1"].hold(1)
	defer f.Close()
	c.nodes["n2"].stop()
	c.nodes["n1"].spoil()
	if _, err := f.ReadAt(blockOf(0), lastBlock); err == nil {
		t.Error("the read succeeds")
	}
	c.eventually("it has decided", f.isOver)
	if r := c.known(); r.MayStart("n1") != nil {
		t.Errorf("the voters have %s", r.String())
	}
}

// TestHungDevice: the other replicas serve the applications, and the disk is released while the requests still hang.
func TestHungDevice(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.useDefaultTimeouts()
	n := c.nodes["n1"]
	f := n.hold(1)
	n.copy.mu.Lock() // no write passes
	c.check(f.WriteAt(blockOf('A'), 0, true))
	c.expect("the disk", f, 0, 'A')
	if s := (&unit{volume: f}).state(); !s.Diskless || !strings.Contains(s.Problem, "no answer") {
		t.Errorf("srrd is told %+v", s)
	}
	n.stopCleanly()
	if r := c.known(); r.MayStart("n1") == nil || r.MayStart("n2") != nil || !r.Clean {
		t.Errorf("the voters have %s", r.String())
	}
	if err := (&unit{replica: n.copy}).openReplica(&DesiredMirror{}); err == nil || !strings.Contains(err.Error(), "hangs") {
		t.Errorf("the problem is: %v", err)
	}
	if s := (&unit{replica: n.copy}).state(); !s.Hangs {
		t.Error("an upgrade would replace the process")
	}
	n.copy.mu.Unlock()
	c.eventually("the device has recovered", func() bool { return n.copy.stalled.Load() == 0 })
}

// TestDeadDevice: a read finds that the primary's device is dead. Requests succeed, also after a standby has failed too.
func TestDeadDevice(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	n := c.nodes["n1"]
	f := n.hold(1)
	defer f.Close()
	c.check(f.WriteAt(blockOf('A'), 0, true))
	c.check(n.disk.Close())
	c.expect("the disk", f, 0, 'A')
	c.check(f.WriteAt(blockOf('B'), 0, true))
	c.nodes["n2"].stop()
	c.expect("the disk", f, 0, 'B')
	if r := c.known(); r.MayStart("n1") == nil || f.isOver() {
		t.Errorf("the voters have %s; %v", r.String(), f.ended())
	}
}

// TestStallOfAllDevices: a write outlasts all timeouts, and no replica is outdated.
func TestStallOfAllDevices(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.useDefaultTimeouts()
	f := c.nodes["n1"].hold(1)
	defer f.Close()
	written := make(chan error, 1)
	func() {
		for _, n := range c.nodes {
			n.copy.mu.Lock()
			defer n.copy.mu.Unlock()
		}
		go func() { written <- f.WriteAt(blockOf('A'), 0, true) }()
		c.eventually("the stall is reported", func() bool {
			_, copies := f.state()
			return copies[0].Stalled || f.isOver()
		})
		if c.good() != 3 {
			t.Errorf("%d replicas are good", c.good())
		}
	}()
	c.check(<-written)
}

// TestStandbyErrorIsNamed: the primary shows the I/O error, and not only that the connection has ended.
func TestStandbyErrorIsNamed(t *testing.T) {
	c := newCluster(t)
	f := c.nodes["n1"].hold(1)
	defer f.Close()
	c.check(f.WriteAt(blockOf('A'), 0, true))
	c.check(c.nodes["n2"].disk.Close())
	c.check(f.WriteAt(blockOf('B'), 0, true))
	c.eventually("the connection has ended", func() bool {
		f.mu.Lock()
		defer f.mu.Unlock()
		return f.links["n2"].fault() != nil
	})
	if _, copies := f.state(); !strings.Contains(copies[1].Problem, c.nodes["n2"].path) {
		t.Errorf("the problem is %q", copies[1].Problem)
	}
}

// TestOverwriteAppliesOnce: the voters still permit it, and the name of the device now leads to another disk.
func TestOverwriteAppliesOnce(t *testing.T) {
	x := newServed(t)
	x.c.record.Size = size
	x.c.check(x.c.record.Add("n1", "new", true))
	x.want.Data = x.c.record.String()
	x.until("the replica is created", func(*State) bool { c, _ := x.unit.replicaFor("m", "n1"); return c != nil })
	other := bytes.Repeat([]byte{'x'}, size+1<<20)
	x.c.check(os.WriteFile(x.path+".other", other, 0o600))
	x.c.check(os.Rename(x.path, x.path+".own"))
	x.c.check(os.Rename(x.path+".other", x.path))
	x.until("it is refused", func(s *State) bool { return strings.Contains(s.Problem, "has data on it") })
	if now, err := os.ReadFile(x.path); err != nil || !bytes.Equal(now, other) {
		t.Errorf("the other disk was changed: %v", err)
	}
	x.c.check(os.Rename(x.path+".own", x.path))
}
