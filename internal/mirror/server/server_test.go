package server

import (
	"bytes"
	"context"
	"encoding/binary"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/pki/pkitest"
	"srr/internal/transport/porttest"
)

// cluster is three nodes with replicas in files, and voters that accept every record.
type cluster struct {
	t     testing.TB
	pki   *pkitest.PKI
	nodes map[string]*node
	// settings are those of the next primary. Their timeout is long, so that a slow flush on a busy host evicts no replica.
	settings mirror.Settings

	mu     sync.Mutex
	record mirror.Record
}

type node struct {
	c        *cluster
	name     string
	identity Identity
	path     string
	metadata string // as in disk.Location
	address  netip.AddrPort
	disk     *disk.Disk
	copy     *Replica
	stop     func() // may be called again
	volume   *Volume
}

const size = 8 << 20

func newCluster(t testing.TB) *cluster {
	c := &cluster{t: t, pki: pkitest.New(t, "shop"), nodes: map[string]*node{}}
	c.record = mirror.Record{Mirror: "m", Clean: true}
	c.settings = mirror.Settings{Tolerance: 20 * time.Second}
	g, err := disk.Plan(size)
	if err != nil {
		t.Fatal(err)
	}
	for i, name := range []string{"n1", "n2", "n3"} {
		n := &node{c: c, name: name, path: filepath.Join(t.TempDir(), name), address: porttest.Reserve(t)}
		n.identity = c.pki.Store(name, routerid.ID(i+1))
		f, err := os.Create(n.path)
		if err != nil {
			t.Fatal(err)
		}
		if err := f.Truncate(size + 1<<20); err != nil {
			t.Fatal(err)
		}
		f.Close()
		if err := disk.Create(n.path, mirror.Head{Mirror: "m", ID: name, Geometry: g}, false); err != nil {
			t.Fatal(err)
		}
		c.record.Copies = append(c.record.Copies, mirror.Replica{Node: name, ID: name, Good: true})
		c.nodes[name] = n
		n.start()
		t.Cleanup(func() { n.stop() })
	}
	return c
}

// useDefaultTimeouts is for tests that wait for the eviction of a replica.
func (c *cluster) useDefaultTimeouts() { c.settings = mirror.Settings{} }

// start begins to serve the replica of a node, at the same address each time.
func (n *node) start() {
	n.c.t.Helper()
	d, err := disk.Location{Device: n.path, Metadata: n.metadata}.Open()
	if err != nil {
		n.c.t.Fatal(err)
	}
	l, err := net.Listen("tcp", n.address.String())
	if err != nil {
		n.c.t.Fatal(err)
	}
	n.disk = d
	n.copy = NewReplica(d, "boot", func(epoch uint64) {
		if n.volume != nil {
			n.volume.superseded(epoch)
		}
	})
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	copy := n.copy
	go func() {
		defer close(done)
		if err := NewListener(n.identity, func(_, _ string) (*Replica, error) { return copy, nil }, n.log()).Serve(ctx, l); err != nil {
			n.c.t.Error(err)
		}
	}()
	n.stop = func() {
		cancel()
		<-done
		d.Close()
	}
}

func (n *node) log() *slog.Logger {
	if _, bench := n.c.t.(*testing.B); bench {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(slog.NewTextHandler(n.c.t.Output(), nil)).With("at", n.name)
}

// hold makes the node the primary, and opens the disk to applications.
func (n *node) hold(epoch uint64) *Volume {
	n.c.t.Helper()
	f := n.take(epoch)
	f.open()
	return f
}

// take makes the node the primary, and lets the voters store its proposals.
func (n *node) take(epoch uint64) *Volume {
	n.c.t.Helper()
	peers, news := map[string]netip.AddrPort{}, make(chan struct{}, 1)
	for name, o := range n.c.nodes {
		peers[name] = o.address
	}
	f, err := NewVolume(VolumeOptions{
		Node: n.name, Local: n.copy, Peers: peers, Identity: n.identity, Log: n.log(), Epoch: epoch, Record: n.c.known(), Recorded: true,
		Settings: n.c.settings, Until: clock.SinceBoot() + time.Hour, Changed: func() {
			select {
			case news <- struct{}{}:
			default:
			}
		},
	})
	if err != nil {
		n.c.t.Fatal(err)
	}
	n.volume = f
	go func() {
		for range news {
			f.with(func(h *mirror.Primary, now time.Duration) {
				if r := h.Proposed(); r != nil && h.Ended() == nil { // or it could overwrite the record of a successor
					n.c.mu.Lock()
					n.c.record = *r
					n.c.mu.Unlock()
					h.Recorded(now)
				}
			})
		}
	}()
	n.c.eventually("the disk can be used", func() bool {
		ready := false
		f.with(func(h *mirror.Primary, _ time.Duration) { ready = h.Ready() })
		return ready
	})
	return f
}

func (c *cluster) known() mirror.Record {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.record
}

func (c *cluster) good() (n int) {
	for _, x := range c.known().Copies {
		if x.Good {
			n++
		}
	}
	return n
}

func (c *cluster) eventually(what string, holds func() bool) {
	c.t.Helper()
	for began := time.Now(); !holds(); time.Sleep(time.Millisecond) {
		if time.Since(began) > 30*time.Second {
			c.t.Fatalf("not within 30 s: %s", what)
		}
	}
}

// TestFollows: three nodes write in turn, while replicas are lost and return. No acknowledged write is missing
// afterwards, and in the end all replicas are identical.
func TestFollows(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.useDefaultTimeouts()
	want, random := make([]byte, size), rand.New(rand.NewPCG(1, 2))
	for turn, name := range []string{"n1", "n2", "n3", "n1"} {
		n := c.nodes[name]
		f := n.hold(uint64(turn + 1))
		got := disk.Aligned(size)
		if _, err := f.ReadAt(got, 0); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("%s finds something else than was written: %v", name, err)
		}
		other := c.nodes[[]string{"n2", "n3", "n2", "n3"}[turn]]
		c.scribble(f, want, random)
		other.stop()
		c.scribble(f, want, random)
		c.eventually("two replicas are up to date without "+other.name, func() bool { return c.good() == 2 })
		other.start()
		c.scribble(f, want, random)
		c.eventually("all copies are good again", func() bool { return c.good() == 3 })
		if turn%2 == 0 { // else it ends as if its power had failed
			f.with(func(h *mirror.Primary, now time.Duration) { h.Leave(now) })
			c.eventually("the end is clean", func() bool { return c.known().Clean })
		}
		f.Close()
		n.volume = nil
	}
	for name, n := range c.nodes {
		got := disk.Aligned(size)
		if _, err := n.disk.ReadAt(got, 0); err != nil || !bytes.Equal(got, want) {
			t.Errorf("the copy of %s is another one: %v", name, err)
		}
	}
}

// scribble writes at random, several blocks at once, and records the acknowledged writes.
func (c *cluster) scribble(f *Volume, want []byte, random *rand.Rand) {
	c.t.Helper()
	const parts = 8
	var writing sync.WaitGroup
	for part := range parts {
		var seed [32]byte
		binary.BigEndian.PutUint64(seed[:], random.Uint64())
		contents := rand.NewChaCha8(seed)
		source := rand.New(contents)
		writing.Go(func() {
			for range 20 {
				blocks := size / mirror.BlockSize / parts
				from := part*blocks + source.IntN(blocks)
				data := disk.Aligned((1 + source.IntN(min(40, (part+1)*blocks-from))) * mirror.BlockSize)
				_, _ = contents.Read(data) // it never fails
				off := int64(from) * mirror.BlockSize
				if err := f.WriteAt(data, off, source.IntN(4) == 0); err != nil {
					c.t.Errorf("write: %v", err)
					return
				}
				copy(want[off:], data)
			}
			if err := f.Flush(); err != nil {
				c.t.Errorf("flush: %v", err)
			}
		})
	}
	writing.Wait()
}

// TestRefused: a primary that was superseded without knowing it reads and acknowledges nothing.
func TestRefused(t *testing.T) {
	c := newCluster(t)
	old := c.nodes["n1"].hold(1)
	data := disk.Aligned(mirror.BlockSize)
	if err := old.WriteAt(data, 0, true); err != nil {
		t.Fatal(err)
	}
	next := c.nodes["n2"].hold(2)
	defer next.Close()
	if err := old.WriteAt(data, 0, true); err == nil {
		t.Error("the old holder acknowledges a write")
	}
	if _, err := old.ReadAt(data, 0); err == nil {
		t.Error("the old holder reads")
	}
	if err := next.WriteAt(data, 0, true); err != nil {
		t.Error(err)
	}
	old.Close()
}

// TestDiscarded: a replica that is set aside is not written to, and is resynced once it is discarded.
func TestDiscarded(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.record.Of("n3").Good, c.record.Of("n3").Aside = false, true
	f := c.nodes["n1"].hold(1)
	defer f.Close()
	want, random := make([]byte, size), rand.New(rand.NewPCG(1, 4))
	c.eventually("the others are good", func() bool { return c.good() == 2 })
	c.scribble(f, want, random)
	got := disk.Aligned(size)
	if _, err := c.nodes["n3"].disk.ReadAt(got, 0); err != nil || !bytes.Equal(got, make([]byte, size)) {
		t.Errorf("somebody has written to it: %v", err)
	}
	f.change(mirror.Change{Node: "n3"})
	c.eventually("it is made equal", func() bool { return c.good() == 3 })
}

// TestRemoved: a replica is removed while the disk is in use, and created again later. Meanwhile it is neither waited
// for nor written to, and its node may not start.
func TestRemoved(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	f := c.nodes["n1"].hold(1)
	defer f.Close()
	want, random := make([]byte, size), rand.New(rand.NewPCG(1, 3))
	c.scribble(f, want, random)
	f.change(mirror.Change{Node: "n3", Remove: true})
	c.eventually("the voters know", func() bool { r := c.known(); return r.Of("n3") == nil })
	c.scribble(f, want, random)
	got := disk.Aligned(size)
	if _, err := c.nodes["n3"].disk.ReadAt(got, 0); err != nil || bytes.Equal(got, want) {
		t.Errorf("the copy that was removed still gets what is written: %v", err)
	}
	if r := c.known(); r.MayStart("n3") == nil || c.good() != 2 {
		t.Errorf("%s", r.String())
	}
	f.change(mirror.Change{Node: "n3", ID: "n3"})
	c.eventually("all copies are good again", func() bool { return c.good() == 3 })
	if _, err := c.nodes["n3"].disk.ReadAt(got, 0); err != nil || !bytes.Equal(got, want) {
		t.Errorf("the copy that was made anew is another one: %v", err)
	}
}
