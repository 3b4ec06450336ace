package nbd

import (
	"errors"
	"fmt"
	"net"
	"syscall"
	"testing"

	"srr/internal/mirror/nbd/nbdtest"
)

// thinDisk is a large disk that records its zero requests.
type thinDisk struct {
	*ramDisk
	asked chan string
}

func (thinDisk) Size() int64 { return 1 << 40 }

func (d thinDisk) Zero(off, length int64, allocate, fua bool) error {
	d.asked <- fmt.Sprint("zero ", off, length, allocate, fua)
	return nil
}

func (d thinDisk) Trim(off, length int64, fua bool) error {
	d.asked <- fmt.Sprint("trim ", off, length, fua)
	return nil
}

func TestTrimAndWriteZeroes(t *testing.T) {
	const longest = 1<<32 - BlockSize
	disk := thinDisk{newRAMDisk(t, 1), make(chan string, 1)}
	ours, theirs := net.Pipe()
	go newServer(t, disk).Serve(theirs)
	client := nbdtest.New(ours, disk.Size())
	defer client.Close()
	check := func(got, want error, asked string) {
		t.Helper()
		was := ""
		if len(disk.asked) > 0 {
			was = <-disk.asked
		}
		if !errors.Is(got, want) || was != asked {
			t.Errorf("%v and %q instead of %v and %q", got, was, want, asked)
		}
	}
	check(client.Trim(1<<39, longest, false), nil, "trim 549755813888 4294963200 false")
	check(client.Trim(0, BlockSize, true), nil, "trim 0 4096 true")
	check(client.Zero(BlockSize, longest, true, false), nil, "zero 4096 4294963200 true false")
	check(client.Zero(0, BlockSize, false, true), nil, "zero 0 4096 false true")
	check(client.Trim(0, 512, false), syscall.EINVAL, "")
	check(client.Zero(512, BlockSize, false, false), syscall.EINVAL, "")
	check(client.Zero(0, 0, false, false), syscall.EINVAL, "")
	check(client.Trim(disk.Size(), BlockSize, false), syscall.EINVAL, "")
	check(client.Zero(disk.Size()-BlockSize, 2*BlockSize, false, false), syscall.ENOSPC, "")
	if got := transmissionFlags(disk); got != 0b1101101 {
		t.Errorf("flags %b", got)
	}
}

func TestDiskWithoutZeroing(t *testing.T) {
	disk := newRAMDisk(t, 1)
	ours, theirs := net.Pipe()
	go newServer(t, disk).Serve(theirs)
	client := nbdtest.New(ours, disk.Size())
	defer client.Close()
	for _, err := range []error{client.Trim(0, BlockSize, false), client.Zero(0, BlockSize, false, false)} {
		if !errors.Is(err, syscall.EINVAL) {
			t.Errorf("%v instead of EINVAL", err)
		}
	}
}
