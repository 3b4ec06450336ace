package server

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"unsafe"

	"srr/internal/mirror"
)

func TestBufferSizes(t *testing.T) {
	for _, n := range []int{8, mirror.BlockSize, mirror.BlockSize + 1, 132 << 10, maxData, maxGreeting} {
		for range 2 {
			b := buffers.get(n)
			if len(b) != n || cap(b) >= max(2*n, mirror.BlockSize+1) || uintptr(unsafe.Pointer(&b[0]))%mirror.BlockSize != 0 {
				t.Errorf("for %d bytes: %d of %d at %p", n, len(b), cap(b), b)
			}
			buffers.put(b)
		}
	}
}

func TestQuota(t *testing.T) {
	var q quota
	var used atomic.Int64
	var users sync.WaitGroup
	for i := range 200 {
		users.Go(func() {
			n := maxData >> (i % 3)
			q.acquire(n)
			if now := used.Add(int64(n)); now > maxBuffered {
				t.Errorf("%d bytes are in use", now)
			}
			time.Sleep(time.Millisecond)
			used.Add(-int64(n))
			q.release(n)
		})
	}
	users.Wait()
}

// TestLongRequests: one that is longer than the quota completes, and so does one that waits when the primary ends.
func TestLongRequests(t *testing.T) {
	c := newCluster(t)
	n := c.nodes["n1"]
	f := n.hold(1)
	defer f.Close()
	data := make([]byte, size)
	data[size-1] = 1
	c.check(f.WriteAt(data, 0, false))
	if _, err := f.ReadAt(data, 0); err != nil || data[size-1] != 1 {
		t.Errorf("the last byte is %d: %v", data[size-1], err)
	}
	n.copy.mu.Lock() // no write passes
	defer n.copy.mu.Unlock()
	defer time.AfterFunc(100*time.Millisecond, f.end).Stop()
	if f.WriteAt(data, 0, false) == nil {
		t.Error("the write is acknowledged")
	}
}
