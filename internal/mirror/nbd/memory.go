package nbd

import (
	"fmt"
	"runtime"
	"slices"
	"sync"

	"golang.org/x/sys/unix"
)

const (
	// memorySize limits the data of all requests together, and so the longest request.
	memorySize = 32 << 20
	// residentSize is the part that is allocated up front: the server lies below a file system, and the kernel may have
	// to write to that before it can free memory. Only the clients of a socket request more at once.
	residentSize = 2 * maxQueued
)

// memory is a first-fit allocator for the data of requests.
type memory struct {
	bytes []byte // page-aligned

	mu    sync.Mutex
	freed sync.Cond
	held  []span // sorted by offset
}

type span struct{ from, to int }

func newMemory() (*memory, error) {
	b, err := unix.Mmap(-1, 0, memorySize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	if err != nil {
		return nil, fmt.Errorf("reserve %d MiB for requests: %w", memorySize>>20, err)
	}
	clear(b[:residentSize]) // MAP_POPULATE does nothing in a process that locks its pages on fault
	m := &memory{bytes: b}
	m.freed.L = &m.mu
	runtime.AddCleanup(m, func(b []byte) { _ = unix.Munmap(b) }, b)
	return m, nil
}

// alloc waits for n contiguous bytes. Only the goroutine that reads requests may call it. A request that holds a buffer
// never waits for another one, so there is no deadlock.
func (m *memory) alloc(n int) []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	for {
		if from, i, ok := m.gap(n); ok {
			m.held = slices.Insert(m.held, i, span{from, from + n})
			return m.bytes[from : from+n : from+n]
		}
		m.freed.Wait()
	}
}

// gap finds the first n free bytes, and their index in held.
func (m *memory) gap(n int) (from, i int, ok bool) {
	for i, s := range m.held {
		if s.from-from >= n {
			return from, i, true
		}
		from = s.to
	}
	return from, len(m.held), len(m.bytes)-from >= n
}

// free releases a buffer from alloc; nil is ignored.
func (m *memory) free(b []byte) {
	if b == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.held = slices.DeleteFunc(m.held, func(s span) bool { return &m.bytes[s.from] == &b[0] })
	m.freed.Signal()
}
