package server

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/nbd/nbdtest"
)

// grown needs another word of the dirty bitmap, and ends within a region.
const grown = 64<<20 + 5*mirror.BlockSize

// enlarge makes room on devices. Each has other data in the new range.
func (c *cluster) enlarge(nodes ...string) {
	c.t.Helper()
	c.record.Size = size
	c.record.Upgrade()
	for _, name := range nodes {
		f, err := os.OpenFile(c.nodes[name].path, os.O_WRONLY, 0)
		if err == nil {
			_, err = f.WriteAt([]byte(name), disk.Offset(grown)-int64(len(name)))
			f.Close()
		}
		if err != nil {
			c.t.Fatal(err)
		}
	}
}

// mapped returns the contents of the device. Reading them would take the race detector seconds.
func (n *node) mapped() []byte {
	f, err := os.Open(n.path)
	n.c.check(err)
	defer f.Close()
	info, err := f.Stat()
	n.c.check(err)
	data, err := syscall.Mmap(int(f.Fd()), 0, int(info.Size()), syscall.PROT_READ, syscall.MAP_SHARED)
	n.c.check(err)
	n.c.t.Cleanup(func() { n.c.check(syscall.Munmap(data)) })
	return data
}

// checkGrown expects the same data on all devices, with a given beginning.
func (c *cluster) checkGrown(want []byte) {
	c.t.Helper()
	var first []byte
	for name, n := range c.nodes {
		h, err := disk.ReadHead(n.path)
		data := n.mapped()[disk.Offset(0):]
		if first == nil {
			first = data
		}
		if err != nil || h.Size != grown || !bytes.HasPrefix(data, want) || !bytes.Equal(data, first) {
			c.t.Errorf("the replica of %s has other data, or is not grown: %+v, %v", name, h, err)
		}
	}
}

// serve lets a client use the disk of n1, with the other nodes as replicas.
func (x *served) serve() *nbdtest.Client {
	x.c.t.Helper()
	w := &x.want
	w.Data, w.Serve, w.Attempt, w.Socket = x.c.record.String(), true, 1, filepath.Join(x.c.t.TempDir(), "disk.sock")
	w.Peers = map[string]netip.AddrPort{"n2": x.c.nodes["n2"].address, "n3": x.c.nodes["n3"].address}
	x.until("it can be used", func(s *State) bool { return s.Serving != 0 })
	client, err := nbdtest.Dial(w.Socket, "disk")
	if err != nil {
		x.c.t.Fatal(err)
	}
	return client
}

func (x *served) recorded() *mirror.Record {
	r, _ := mirror.Parse(x.want.Data)
	return &r
}

// TestGrowUnderWrites: no request fails, no replica is outdated, and the next connection has the new size.
func TestGrowUnderWrites(t *testing.T) {
	t.Parallel()
	x := newServed(t)
	x.c.enlarge("n1", "n2", "n3")
	x.want.Settings.Timeout = time.Minute
	client, want := x.serve(), make([]byte, size)
	var written atomic.Int64
	var enough atomic.Bool
	ended := make(chan error, 1)
	go func() {
		var err error
		for err == nil && !enough.Load() {
			n := written.Add(1)
			off := n * 7 * mirror.BlockSize % size
			binary.BigEndian.PutUint64(want[off:], uint64(n))
			err = client.WriteAt(want[off:][:mirror.BlockSize], off, false)
		}
		ended <- err
	}()
	more := func() {
		from := written.Load()
		x.until("it is written to", func(*State) bool { return written.Load() > from+20 || len(ended) > 0 })
	}
	more()
	x.want.Change = mirror.Change{Size: grown}
	x.until("it has grown", func(s *State) bool {
		r := x.recorded()
		if !r.Of("n2").Good || !r.Of("n3").Good || s.Used != 5 || s.Ended != "" {
			t.Fatalf("%s: %+v", r, s)
		}
		return s.Growth.Size == grown && !r.Resize && r.Fresh == 0
	})
	more()
	enough.Store(true)
	x.until("the last write is answered", func(*State) bool { return len(ended) > 0 })
	if err := <-ended; err != nil {
		t.Error(err)
	}
	client.Close()
	x.until("a new client has the new size", func(*State) bool {
		c, err := nbdtest.Dial(x.want.Socket, "disk")
		return err == nil && c.Close() == nil && c.Size() == grown
	})
	x.stop()
	x.c.checkGrown(want)
}

// TestGrowWithoutReplica: one that is away grows when it returns, and gets what it has missed in both ranges.
func TestGrowWithoutReplica(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.useDefaultTimeouts()
	c.enlarge("n1", "n2", "n3")
	want, random := make([]byte, grown-mirror.BlockSize), rand.New(rand.NewPCG(1, 5))
	f := c.nodes["n1"].hold(1)
	c.nodes["n3"].stop()
	c.scribble(f, want, random)
	f.change(mirror.Change{Size: grown})
	c.eventually("the voters have the size", func() bool { return c.known().Size == grown })
	f.leave()
	f.Close()
	f = c.nodes["n1"].hold(1)
	defer f.Close()
	c.writeNewRange(f, want)
	c.nodes["n3"].start()
	c.eventually("all replicas are equal", func() bool { return c.good() == 3 && c.known().Fresh == 0 })
	c.checkGrown(want)
}

func (c *cluster) writeNewRange(f *Volume, want []byte) {
	c.t.Helper()
	copy(want[size:], "new")
	if err := f.WriteAt(want[size:][:mirror.BlockSize], size, true); err != nil {
		c.t.Fatal(err)
	}
}

// TestGrowFailover: the primary is lost after each step of a growth, and the next one completes it.
func TestGrowFailover(t *testing.T) {
	t.Parallel()
	for steps, name := range []string{"recorded", "stopped", "primary grown", "one replica grown", "restarted"} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			c.enlarge("n1", "n2", "n3")
			want, random := make([]byte, grown-mirror.BlockSize), rand.New(rand.NewPCG(1, 6))
			f := c.nodes["n1"].hold(1)
			c.scribble(f, want, random)
			open := func(node string) {
				h := f.hello(node)
				h.Size = grown
				if _, err := c.nodes[node].copy.open(h, func() {}); err != nil {
					t.Fatal(err)
				}
			}
			for _, step := range []func(){
				func() {
					f.change(mirror.Change{Size: grown})
					c.eventually("the voters have the size", func() bool { return c.known().Size == grown })
				},
				func() { f.leave(); f.Close() },
				func() { open("n1") },
				func() { open("n3") },
				func() { f = c.nodes["n1"].hold(1); c.writeNewRange(f, want) },
			}[:steps+1] {
				step()
			}
			f.Close()
			next := c.nodes["n2"].hold(2)
			defer next.Close()
			c.scribble(next, want, random)
			c.eventually("all replicas are equal", func() bool { return c.good() == 3 && c.known().Fresh == 0 })
			c.checkGrown(want)
			if next.Size() != grown || !c.known().Resize {
				t.Errorf("it serves %d bytes, and the voters have %+v", next.Size(), c.known())
			}
		})
	}
}

// TestReplicaOfAnotherSize: the primary says why a replica is refused, and goes on without it.
func TestReplicaOfAnotherSize(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.useDefaultTimeouts()
	c.enlarge("n1", "n3")
	if err := c.nodes["n3"].disk.Grow(grown); err != nil {
		t.Fatal(err)
	}
	c.nodes["n3"].stop()
	c.nodes["n3"].start()
	if err := c.record.Grow(2 * size); err != nil {
		t.Fatal(err)
	}
	f := c.nodes["n1"].hold(1)
	defer f.Close()
	c.writeNewRange(f, make([]byte, 2*size))
	c.eventually("it says why", func() bool {
		_, copies := f.state()
		return strings.Contains(copies[1].Problem, "enlarge the device") && strings.Contains(copies[2].Problem, "srrctl mirror grow")
	})
	if err := os.Truncate(c.nodes["n2"].path, disk.Offset(grown)); err != nil {
		t.Fatal(err)
	}
	c.eventually("the enlarged one is good", func() bool { return c.good() == 2 })
}

// TestOwnDeviceIsTooSmall: the primary says so, and serves the old size. Once stopped, it is no candidate.
func TestOwnDeviceIsTooSmall(t *testing.T) {
	x := newServed(t)
	x.c.enlarge("n2", "n3")
	client := x.serve()
	x.want.Change = mirror.Change{Size: grown}
	x.until("it says why", func(s *State) bool { return strings.Contains(s.Growth.Problem, "enlarge the device") })
	if err := client.WriteAt(make([]byte, mirror.BlockSize), 0, true); err != nil {
		t.Error(err)
	}
	x.stop()
	x.until("it is no candidate", func(s *State) bool { return strings.Contains(s.Problem, "enlarge the device") && !s.CanResync })
	x.c.enlarge("n1")
	x.want.Serve, x.want.Attempt = true, 2
	x.until("it has grown", func(s *State) bool { return s.Growth == Growth{Size: grown, Failures: s.Growth.Failures} })
	x.stop()
}

// TestNoGrowthBeforeMajority: a size that only some voters have may be lost, and a replica cannot shrink.
func TestNoGrowthBeforeMajority(t *testing.T) {
	x := newServed(t)
	x.c.enlarge("n1")
	r := x.c.record
	if err := r.Grow(grown); err != nil {
		t.Fatal(err)
	}
	x.until("the replica is open", func(s *State) bool { return s.Device != "" })
	for _, want := range []int64{size, grown} {
		x.want.Lease.Recorded = want == grown
		f, err := x.unit.newVolume(&x.want, &r)
		if err != nil {
			t.Fatal(err)
		}
		f.Close()
		if h, err := disk.ReadHead(x.path); err != nil || h.Size != want {
			t.Errorf("recorded %t: %+v, %v", x.want.Lease.Recorded, h, err)
		}
	}
}
