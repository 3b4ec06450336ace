package server

import (
	"math/bits"
	"sync"
	"unsafe"

	"srr/internal/mirror"
	"srr/internal/mirror/disk"
)

// buffers pools aligned I/O buffers of up to maxGreeting bytes. Their sizes are powers of two.
var buffers pool

type pool [10]sync.Pool

// sizeClass is the index in the pool, and the capacity, of a buffer for n bytes.
func sizeClass(n int) (class, size int) {
	class = bits.Len(uint(max(n, 1)-1) / mirror.BlockSize)
	return class, mirror.BlockSize << class
}

func (p *pool) get(n int) []byte {
	class, size := sizeClass(n)
	if first, ok := p[class].Get().(*byte); ok {
		return unsafe.Slice(first, size)[:n]
	}
	return disk.Aligned(size)[:n]
}

// put returns a buffer from get to the pool; nil is ignored.
func (p *pool) put(b []byte) {
	if class, size := sizeClass(cap(b)); size == cap(b) {
		p[class].Put(unsafe.SliceData(b))
	}
}

// maxBuffered limits the buffers of each of these: a primary's reads, its writes, the ops that a replica has
// received, and its comparisons.
const maxBuffered = 6 << 20

// quota admits requests in FIFO order while their buffers fit into maxBuffered.
type quota struct {
	turn  sync.Mutex // held by the first waiter
	mu    sync.Mutex
	freed sync.Cond
	used  int
}

func (q *quota) acquire(n int) {
	_, size := sizeClass(n)
	q.turn.Lock()
	defer q.turn.Unlock()
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.freed.L = &q.mu; q.used+size > maxBuffered; {
		q.freed.Wait()
	}
	q.used += size
}

func (q *quota) release(n int) {
	_, size := sizeClass(n)
	q.mu.Lock()
	defer q.mu.Unlock()
	q.used -= size
	q.freed.Signal()
}
