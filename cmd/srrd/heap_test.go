package main

import (
	"os"
	"runtime"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

var garbage []byte

func TestBallastUsesNoMemory(t *testing.T) {
	if err := unix.Munlockall(); err != nil { // another test may have run the daemon in this process
		t.Fatal("munlockall:", err)
	}
	garbage = make([]byte, 4*ballastSize) // leaves used pages to the allocator
	garbage = nil
	runtime.GC()

	ballast := wholePages(newBallast())
	pages := make([]byte, len(ballast)/os.Getpagesize())
	_, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&ballast[0])), uintptr(len(ballast)), uintptr(unsafe.Pointer(&pages[0])))
	if errno != 0 {
		t.Fatal("mincore:", errno)
	}
	resident := 0
	for _, p := range pages {
		resident += int(p & 1)
	}
	if resident > len(pages)/2 { // the kernel may make a huge page at either end
		t.Errorf("%d of %d pages are resident, want none", resident, len(pages))
	}
}
