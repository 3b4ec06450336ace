package nbd

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"unsafe"

	"srr/internal/mirror/nbd/nbdtest"
)

// ramDisk fails on requests that a server must never make, and calls a test hook before each request.
type ramDisk struct {
	t      testing.TB
	before func(what string) error

	mu    sync.Mutex
	bytes []byte
}

func newRAMDisk(t testing.TB, blocks int) *ramDisk {
	return &ramDisk{t: t, bytes: make([]byte, blocks*BlockSize), before: func(string) error { return nil }}
}

func (d *ramDisk) Size() int64 { return int64(len(d.bytes)) }

func (d *ramDisk) ask(what string, p []byte, off int64) error {
	place := uintptr(unsafe.Pointer(unsafe.SliceData(p)))
	if off < 0 || off%BlockSize != 0 || len(p)%BlockSize != 0 || place%BlockSize != 0 || off+int64(len(p)) > d.Size() {
		d.t.Errorf("%s of %d bytes at %d, memory at %#x, disk of %d bytes", what, len(p), off, place, d.Size())
	}
	return d.before(what)
}

func (d *ramDisk) ReadAt(p []byte, off int64) (int, error) {
	if err := d.ask("read", p, off); err != nil {
		return 0, err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return bytes.NewReader(d.bytes).ReadAt(p, off)
}

func (d *ramDisk) WriteAt(p []byte, off int64, fua bool) error {
	what := "write"
	if fua {
		what = "write, durable"
	}
	if err := d.ask(what, p, off); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	copy(d.bytes[off:], p)
	return nil
}

func (d *ramDisk) Flush() error { return d.ask("flush", nil, 0) }

func newServer(t testing.TB, d Disk) *Server {
	t.Helper()
	s, err := NewServer(d)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestTraffic has more reads and writes in flight than the server's memory can hold: every request gets a reply, and
// every block has the data written last.
func TestTraffic(t *testing.T) {
	const (
		workers = 40
		blocks  = 512 // of each worker
		area    = blocks * BlockSize
		rounds  = 3
	)
	server := newServer(t, newRAMDisk(t, workers*blocks))
	ours, theirs := net.Pipe()
	var serving sync.WaitGroup
	serving.Go(func() {
		if err := server.Serve(theirs); err != nil {
			t.Error(err)
		}
	})
	client := nbdtest.New(ours, workers*area)
	var working sync.WaitGroup
	for w := range workers {
		working.Go(func() {
			random := rand.New(rand.NewPCG(1, uint64(w)))
			want, got := make([]byte, area), make([]byte, area)
			for range rounds {
				from := random.IntN(blocks)
				part := want[from*BlockSize : (from+1+random.IntN(blocks-from))*BlockSize]
				for i := 0; i < len(part); i += BlockSize {
					binary.LittleEndian.PutUint64(part[i:], random.Uint64())
				}
				err := client.WriteAt(part, int64(w*area+from*BlockSize), random.IntN(8) == 0)
				if err == nil {
					_, err = client.ReadAt(got, int64(w*area))
				}
				if err != nil || !bytes.Equal(got, want) {
					t.Errorf("worker %d: %v, or not what it wrote", w, err)
					return
				}
			}
		})
	}
	working.Wait()
	if err := errors.Join(client.Flush(), client.Close()); err != nil {
		t.Error(err)
	}
	serving.Wait()
}

func TestRefusals(t *testing.T) {
	disk := newRAMDisk(t, 4)
	disk.before = func(what string) error { return fmt.Errorf("%s", what) }
	ours, theirs := net.Pipe()
	go newServer(t, disk).Serve(theirs)
	client := nbdtest.New(ours, disk.Size())
	read := func(n int, off int64) error { _, err := client.ReadAt(make([]byte, n), off); return err }
	write := func(n int, off int64) error { return client.WriteAt(make([]byte, n), off, true) }
	for _, c := range []struct {
		what      string
		got, want error
	}{
		{"the disk fails to read", read(BlockSize, 0), syscall.EIO},
		{"the disk fails to write", write(BlockSize, 0), syscall.EIO},
		{"the disk fails to flush", client.Flush(), syscall.EIO},
		{"nothing to read", read(0, 0), syscall.EINVAL},
		{"read half a block", read(BlockSize/2, 0), syscall.EINVAL},
		{"write half a block", write(BlockSize/2, 0), syscall.EINVAL},
		{"read between blocks", read(BlockSize, 512), syscall.EINVAL},
		{"read beyond the end", read(2*BlockSize, 3*BlockSize), syscall.EINVAL},
		{"write beyond the end", write(2*BlockSize, 3*BlockSize), syscall.ENOSPC},
		{"write far beyond the end", write(BlockSize, -BlockSize), syscall.ENOSPC},
		{"read more than there is memory", read(memorySize+BlockSize, 0), syscall.EINVAL},
	} {
		if !errors.Is(c.got, c.want) {
			t.Errorf("%s: %v instead of %v", c.what, c.got, c.want)
		}
	}
	if err := client.Close(); err != nil {
		t.Error(err)
	}
}

// TestSlowDisk: a slow request delays no other one, and no other client gets the disk before it has ended, even if its
// client has gone.
func TestSlowDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := newRAMDisk(t, 4)
		slow := make(chan struct{})
		disk.before = func(what string) error {
			if what == "write, durable" {
				<-slow
			}
			return nil
		}
		server := newServer(t, disk)
		ours, theirs := net.Pipe()
		ended := make(chan error, 1)
		go func() { ended <- server.Serve(theirs) }()
		client := nbdtest.New(ours, disk.Size())
		go client.WriteAt(make([]byte, BlockSize), 0, true)
		synctest.Wait()
		if err := errors.Join(client.WriteAt(make([]byte, BlockSize), 0, false), client.Flush()); err != nil {
			t.Error(err)
		}
		client.Cut()
		synctest.Wait()
		ours, theirs = net.Pipe()
		go server.Serve(theirs)
		next := nbdtest.New(ours, disk.Size())
		flushed := make(chan error, 1)
		go func() { flushed <- next.Flush() }()
		synctest.Wait()
		if len(flushed) > 0 || len(ended) > 0 {
			t.Error("another client is served while a write runs")
		}
		close(slow)
		if err := <-ended; !errors.Is(err, io.EOF) {
			t.Errorf("a client that has gone: %v", err)
		}
		if err := errors.Join(<-flushed, next.Close()); err != nil {
			t.Error(err)
		}
	})
}

// TestMemory: buffers never overlap, and every waiter gets one.
func TestMemory(t *testing.T) {
	m, err := newMemory()
	if err != nil {
		t.Fatal(err)
	}
	random := rand.New(rand.NewPCG(1, 1))
	var users sync.WaitGroup
	for i := range 1000 { // 0 means free
		b := m.alloc((1 + random.IntN(memorySize/BlockSize/16)) * BlockSize)
		if uintptr(unsafe.Pointer(&b[0]))%BlockSize != 0 || cap(b) != len(b) {
			t.Fatalf("%p, %d of %d bytes", b, len(b), cap(b))
		}
		users.Go(func() {
			for range 10 {
				for at := 0; at < len(b); at += BlockSize {
					if old := b[at]; old != 0 && old != byte(i) {
						t.Errorf("%d has written where %d does", old, i)
					}
					b[at] = byte(i)
				}
			}
			clear(b)
			m.free(b)
		})
	}
	users.Wait()
	m.free(m.alloc(memorySize))
}
