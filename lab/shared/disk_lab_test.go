//go:build lab

package shared

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/mirror/nbd/nbdtest"
	"srr/lab/poll"
)

const (
	block, blocks = 4096, 4096
	header        = 1 << 20 // of a replica
)

var replicas = []string{n1, n2}

func (b *bed) device(host string) string { return b.Lab.Path(host, "replica") }

// blank gives hosts an empty device.
func (b *bed) blank(hosts ...string) {
	b.Helper()
	for _, host := range hosts {
		b.Must(os.WriteFile(b.device(host), make([]byte, header+blocks*block), 0o600))
	}
}

// diskService defines the shared mirror "disk", which prefers n1.
func (b *bed) diskService() string {
	return fmt.Sprintf("  disk:\n    nodes: [n1, n2]\n    mirror: {device: %s, socket: /run/nbd}\n    per-node:\n      n1: {preference: 200}\n      n2: {mirror: {device: %s}}\n",
		b.device(n1), b.device(n2))
}

// createMirror creates the mirror, and waits until it runs on n1 with two good replicas.
func (b *bed) createMirror() {
	b.Helper()
	b.AwaitSrrctl(n1, "srrctl mirror create disk", "explain", "disk")
	b.awaitSuccess(n1, "mirror", "create", "disk")
	b.awaitRunning(n1, "disk")
	b.AwaitSrrctl(n1, "[UU]", "show", "disk")
}

func (b *bed) dial(host string) (*nbdtest.Client, error) {
	return nbdtest.Dial(b.Lab.Path(host, "run/nbd"), "disk")
}

// writer is a client of the mirror that follows the primary. It puts write n into block n modulo their number.
type writer struct {
	*bed
	acked       atomic.Uint64 // the last acknowledged write; they count from 1
	connections atomic.Int64
	stop        func()
}

func (b *bed) startWriter() *writer {
	w := &writer{bed: b}
	ctx, cancel := context.WithCancel(b.Ctx)
	var running sync.WaitGroup
	w.stop = func() { cancel(); running.Wait() }
	b.Cleanup(w.stop)
	running.Go(func() {
		for i := 0; poll.Sleep(ctx, 20*time.Millisecond) == nil; i++ {
			if disk, err := b.dial(replicas[i%len(replicas)]); err == nil {
				w.connections.Add(1)
				w.write(ctx, disk)
			}
		}
	})
	w.awaitWrites()
	return w
}

// write writes until the connection fails. The next connection repeats the unacknowledged write.
func (w *writer) write(ctx context.Context, disk *nbdtest.Client) {
	defer disk.Cut()
	defer context.AfterFunc(w.Ctx, disk.Cut)()
	for n := w.acked.Load() + 1; poll.Sleep(ctx, 10*time.Millisecond) == nil; n++ {
		if disk.WriteAt(content(n), int64(n%blocks)*block, true) != nil {
			return
		}
		w.acked.Store(n)
	}
}

func content(n uint64) []byte { return bytes.Repeat(binary.BigEndian.AppendUint64(nil, n), block/8) }

func (w *writer) awaitWrites() {
	w.Helper()
	want := w.acked.Load() + 20
	w.Eventually("the mirror to acknowledge writes", func() bool { return w.acked.Load() >= want })
}

// requireUninterrupted fails unless the first connection still works.
func (w *writer) requireUninterrupted(when string) {
	w.Helper()
	w.awaitWrites()
	if w.connections.Load() != 1 {
		w.Fatalf("%s: the client of the mirror was disconnected", when)
	}
}

// requireAllWrites fails unless both devices have all acknowledged writes. The writer must have stopped.
func (w *writer) requireAllWrites() {
	w.Helper()
	last := w.acked.Load()
	for _, host := range replicas {
		device, err := os.ReadFile(w.device(host))
		w.Must(err)
		for n := last; n > 0 && n+blocks > last+1; n-- {
			if !bytes.HasPrefix(device[header+n%blocks*block:], content(n)) {
				w.Fatalf("the replica on %s lacks write %d of %d", host, n, last)
			}
		}
	}
}

// forbidTwoPrimaries fails the test if both hosts ever serve the disk at once.
func (b *bed) forbidTwoPrimaries() {
	var running sync.WaitGroup
	b.Cleanup(running.Wait)
	running.Go(func() {
		for poll.Sleep(b.Ctx, 50*time.Millisecond) == nil {
			if b.serves(n2, func() bool { return b.serves(n1, func() bool { return true }) }) {
				b.Errorf("%s serve the disk at once", strings.Join(replicas, " and "))
				return
			}
		}
	})
}

// serves reports whether one connection to a host can read both before and after meanwhile, which must be true.
func (b *bed) serves(host string, meanwhile func() bool) bool {
	disk, err := b.dial(host)
	if err != nil {
		return false
	}
	defer disk.Cut()
	defer context.AfterFunc(b.Ctx, disk.Cut)()
	reads := func() bool { _, err := disk.ReadAt(make([]byte, block), 0); return err == nil }
	return reads() && meanwhile() && reads()
}

// requireReadable waits until a host serves the disk with the last acknowledged write. The writer must have stopped.
func (w *writer) requireReadable() {
	w.Helper()
	last, data := w.acked.Load(), make([]byte, block)
	w.Eventually("a host to serve the disk", func() bool {
		return slices.ContainsFunc(replicas, func(host string) bool {
			disk, err := w.dial(host)
			if err == nil {
				defer disk.Cut()
				_, err = disk.ReadAt(data, int64(last%blocks)*block)
			}
			return err == nil
		})
	})
	if !bytes.Equal(data, content(last)) {
		w.Errorf("the disk lacks write %d", last)
	}
}
