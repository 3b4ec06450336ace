// Package nbd serves a disk of this process as a Network Block Device: to the kernel of this host,
// or to a program such as qemu over a unix socket. The protocol is doc/proto.md of
// https://github.com/NetworkBlockDevice/nbd; it sends simple replies, which the kernel supports.
package nbd

import "io"

// BlockSize is the unit of requests: offsets, lengths and buffers are multiples of it, as O_DIRECT requires.
// A Sectored disk has another one.
const BlockSize = 4096

// Disk is the backend of a Server. Requests run concurrently, and may take as long as they need. Every error becomes
// EIO, so the disk has to log the cause itself.
type Disk interface {
	// Size is in bytes, a multiple of BlockSize, and never changes.
	Size() int64
	io.ReaderAt
	// WriteAt writes all of p. With fua ("force unit access") it returns when p is durable.
	WriteAt(p []byte, off int64, fua bool) error
	// Flush returns when all writes that had completed before it are durable.
	Flush() error
}

// Sectored is a Disk whose size and requests are multiples of a smaller unit than BlockSize. Its buffers are aligned
// only to that.
type Sectored interface{ SectorSize() int }

// sectorSize returns the unit of a disk's requests.
func sectorSize(d Disk) uint32 {
	if s, is := d.(Sectored); is {
		return uint32(s.SectorSize())
	}
	return BlockSize
}

// Zeroer is a Disk whose clients may use TRIM and WRITE_ZEROES. A range may be up to 4 GiB long.
type Zeroer interface {
	// Zero makes a range read as zeros. Without allocate it may free the space.
	Zero(off, length int64, allocate, fua bool) error
	// Trim is Zero without allocate, or does nothing.
	Trim(off, length int64, fua bool) error
}
