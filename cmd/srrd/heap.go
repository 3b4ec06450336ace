package main

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The garbage collector runs when the heap has grown by gcPercent, which keeps a srrd with 1,000 services near 100 MB
// (docs/benchmarks.md). A small heap would then be collected constantly, even during a failover. The ballast prevents
// that: it counts as heap, but uses no physical memory.
const (
	gcPercent   = 75
	ballastSize = 8 << 20
)

// newBallast must be called before the memory is locked. The allocator clears the whole ballast if any of its pages has
// been used before, so they are returned to the kernel.
func newBallast() []byte {
	ballast := make([]byte, ballastSize)
	_ = unix.Madvise(wholePages(ballast), unix.MADV_DONTNEED) // a failure only costs memory
	return ballast
}

// wholePages returns the pages that b shares with no other object.
func wholePages(b []byte) []byte {
	size := uintptr(os.Getpagesize())
	b = b[-uintptr(unsafe.Pointer(&b[0]))%size:]
	return b[:uintptr(len(b))/size*size]
}
