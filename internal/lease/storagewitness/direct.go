package storagewitness

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"

	"srr/internal/lease"
)

const (
	blockSize = lease.StorageBlockSize
	// areaSize is the space for the header and the blocks. Nothing is written beyond it.
	areaSize = 1 << 20
)

// Flags of open(2). O_NONBLOCK keeps a FIFO from blocking the open, and has no effect on the I/O of disks and files.
const (
	readFlags  = os.O_RDONLY | unix.O_DIRECT | unix.O_NONBLOCK
	writeFlags = os.O_RDWR | unix.O_DIRECT | unix.O_DSYNC
)

// alignedBuffer returns zeros at an address that suits O_DIRECT with any sector size up to blockSize.
func alignedBuffer(size int) []byte {
	b := make([]byte, size+blockSize)
	skip := int(-uintptr(unsafe.Pointer(&b[0])) % blockSize)
	return b[skip : skip+size]
}

// offsetOf returns the position of a block of package lease, whose numbers do not count the header.
func offsetOf(block int) int64 { return int64(block+1) * blockSize }

func readAt(f *os.File, offset int64, size int) ([]byte, error) {
	b := alignedBuffer(size)
	if _, err := f.ReadAt(b, offset); err != nil {
		return nil, failed("read", err)
	}
	return b, nil
}

func writeAt(f *os.File, offset int64, b []byte) error {
	if _, err := f.WriteAt(b, offset); err != nil {
		return failed("written", err)
	}
	return nil
}

// failed describes the failure of a system call, with the remedy if there is a usual one.
func failed(participle string, err error) error {
	if p, is := errors.AsType[*fs.PathError](err); is {
		err = p.Err
	}
	remedy := "check the connection to the storage, and the kernel log"
	switch {
	case errors.Is(err, unix.EACCES), errors.Is(err, unix.EPERM):
		remedy = "root needs read and write access; on an NFS export with root_squash, give the directory to the anonymous user, or export it with no_root_squash"
	case errors.Is(err, unix.EROFS):
		remedy = "export and mount it read-write"
	case errors.Is(err, unix.EBADE):
		remedy = "a SCSI reservation excludes this server; use a LUN that no fence device or service reserves"
	case errors.Is(err, unix.ENOSPC), errors.Is(err, unix.EDQUOT):
		remedy = "free 1 MiB on the storage"
	}
	return fmt.Errorf("cannot be %s (%w): %s", participle, err, remedy)
}
