package nbd

import (
	"fmt"
	"runtime"
	"slices"
	"sync"

	"golang.org/x/sys/unix"
)

const (
	// memorySize is all that the data of requests may take, and the longest request.
	memorySize = 32 << 20
	// residentSize is the part that is there from the beginning: the server lies below a file system, and the kernel
	// may have to write to that before it has memory to give. Only the clients of a socket ask for more at once.
	residentSize = 2 * maxQueued
)

// memory holds the data of requests, each as near to its beginning as possible.
type memory struct {
	bytes []byte // begins at a page

	mu    sync.Mutex
	freed sync.Cond
	held  []span // by place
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

// alloc waits until there are n bytes in one piece. Only one goroutine may call it, the one that
// reads requests. Whoever holds a piece never waits for another one, so each comes back.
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

// gap finds the first n bytes that nobody holds, and where they belong in the list.
func (m *memory) gap(n int) (from, i int, ok bool) {
	for i, s := range m.held {
		if s.from-from >= n {
			return from, i, true
		}
		from = s.to
	}
	return from, len(m.held), len(m.bytes)-from >= n
}

// free takes back what take has returned; nil is nothing.
func (m *memory) free(b []byte) {
	if b == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.held = slices.DeleteFunc(m.held, func(s span) bool { return &m.bytes[s.from] == &b[0] })
	m.freed.Signal()
}
