package server

import (
	"bytes"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"testing"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
	"srr/internal/mirror/nbd"
	"srr/internal/mirror/nbd/nbdtest"
)

// adoptedSize ends within a block.
const adoptedSize = size - 3*mirror.SectorSize

// newAdoptedCluster has external metadata. n1 has adopted the data that it returns; the other devices have other data.
func newAdoptedCluster(t *testing.T) (*cluster, []byte) {
	c := newCluster(t)
	c.record.Of("n2").Good, c.record.Of("n3").Good = false, false
	c.record.Externalize(adoptedSize, mirror.SectorSize)
	g, err := disk.Plan(c.record.Size)
	c.check(err)
	var want []byte
	for name, n := range c.nodes {
		n.stop()
		data := make([]byte, adoptedSize)
		_, _ = rand.NewChaCha8([32]byte{name[1]}).Read(data)
		if name == "n1" {
			want = data
		}
		c.check(os.WriteFile(n.path, append(data, name...), 0o600))
		n.metadata = n.path + ".metadata"
		c.check(disk.Location{Device: n.path, Metadata: n.metadata}.Create(c.record.NewHead(c.record.Of(name), g), true, disk.MetaDisk{}))
		n.start()
	}
	return c, want
}

func (c *cluster) connect(f *Volume) *nbdtest.Client {
	server, err := nbd.NewServer(f.export())
	c.check(err)
	near, far := net.Pipe()
	go func() { _ = server.Serve(far) }()
	client := nbdtest.New(near, f.export().Size())
	c.t.Cleanup(client.Cut)
	return client
}

// scribbleSectors changes adjacent ranges at the same time, so that they share blocks.
func (c *cluster) scribbleSectors(client *nbdtest.Client, want []byte, random *rand.Rand) {
	const sector = mirror.SectorSize
	for round := range 12 {
		var writing sync.WaitGroup
		end := adoptedSize - min(round, 1)*random.IntN(size/2/sector)*sector
		for range 12 {
			length := sector * (1 + random.IntN([]int{2, 2, 20}[random.IntN(3)]))
			if round == 1 && end > 3<<20 {
				length += maxData
			}
			off, zero, durable := end-length, random.IntN(4) == 0, random.IntN(4) == 0
			data := want[off:end]
			end = off
			clear(data)
			if !zero {
				_, _ = rand.NewChaCha8([32]byte{byte(random.Uint32())}).Read(data)
			}
			writing.Go(func() {
				var err error
				if zero {
					err = client.Zero(int64(off), int64(length), false, durable)
				} else {
					err = client.WriteAt(data, int64(off), durable)
				}
				got := make([]byte, length)
				if _, failed := client.ReadAt(got, int64(off)); err != nil || failed != nil || !bytes.Equal(got, data) {
					c.t.Errorf("%d bytes at %d do not read back: %v, %v", length, off, err, failed)
				}
			})
		}
		writing.Wait()
	}
}

// TestSectors: concurrent writes to parts of the same blocks survive resyncs, lost replicas and crashed primaries.
func TestSectors(t *testing.T) {
	t.Parallel()
	c, want := newAdoptedCluster(t)
	c.useDefaultTimeouts()
	random := rand.New(rand.NewPCG(5, 12))
	for turn, name := range []string{"n1", "n2", "n3"} {
		f := c.nodes[name].hold(uint64(turn + 1))
		client, got := c.connect(f), make([]byte, adoptedSize)
		if _, err := client.ReadAt(got, 0); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("%s has other data than were written: %v", name, err)
		}
		if client.WriteAt(got[:512], adoptedSize, false) == nil || client.WriteAt(got[:256], 0, false) == nil {
			t.Error("it takes a write behind the end, or half a sector")
		}
		c.check(client.Trim(512, mirror.BlockSize, false)) // no whole block
		c.scribbleSectors(client, want, random)
		other := c.nodes[[]string{"n2", "n3", "n1"}[turn]]
		other.stop()
		c.scribbleSectors(client, want, random)
		other.start()
		c.scribbleSectors(client, want, random)
		c.eventually("all replicas are up to date", func() bool { return c.good() == 3 })
		c.check(client.Flush())
		f.Close()
		c.nodes[name].volume = nil
	}
	for name, n := range c.nodes {
		if got, err := os.ReadFile(n.path); err != nil || !bytes.Equal(got, append(bytes.Clone(want), name...)) || n.disk.Head().Suspect != "" {
			t.Errorf("the device of %s has other data, or is suspect: %v, %+v", name, err, n.disk.Head())
		}
	}
}

// TestRestoredWithoutMetadata: a standby's device or its metadata is restored. No dirty bitmap covers the difference.
func TestRestoredWithoutMetadata(t *testing.T) {
	t.Parallel()
	for _, suffix := range []string{"", ".metadata"} {
		c, want := newAdoptedCluster(t)
		n := c.nodes["n2"]
		snapshot, err := os.ReadFile(n.path + suffix)
		c.check(err)
		f := c.nodes["n1"].hold(1)
		c.eventually("all replicas are up to date", func() bool { return c.good() == 3 })
		f.leave()
		f.Close()
		n.stop()
		c.check(os.WriteFile(n.path+suffix, snapshot, 0o600))
		n.start()
		if r := c.known(); !r.Of("n2").Good || mirror.CodeOf(r.MayStartFrom("n2", n.disk.Head().Generation)) != mirror.FaultStale {
			t.Fatalf("%q: %+v may start with %s", suffix, n.disk.Head(), r.String())
		}
		c.nodes["n1"].volume = nil
		f = c.nodes["n1"].hold(2)
		c.eventually("it is resynced", func() bool { return n.disk.Head().Generation != 0 && !n.disk.Head().Resyncing && c.good() == 3 })
		f.Close()
		if got, err := os.ReadFile(n.path); err != nil || !bytes.Equal(got[:adoptedSize], want) || n.disk.Head().Suspect != "" {
			t.Errorf("%q: it has other data, or is still suspect: %v", suffix, err)
		}
	}
}

// TestLayoutMustMatch: a node without the key would write its header over the data.
func TestLayoutMustMatch(t *testing.T) {
	x := newServed(t)
	r := x.c.record
	r.Externalize(size, mirror.SectorSize)
	*r.Of("n1") = mirror.Replica{Node: "n1", ID: "new", New: true, Overwrite: true}
	x.want.Data = r.String()
	x.until("it is refused", func(s *State) bool { return s.Faulty() })
	if h, err := disk.ReadHead(x.path); err != nil || h.ID != "n1" {
		t.Errorf("the device was overwritten: %+v, %v", h, err)
	}
}
