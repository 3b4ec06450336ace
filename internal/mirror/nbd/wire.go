package nbd

import (
	"encoding/binary"
	"fmt"
	"math"
	"syscall"
)

// The request types.
const (
	commandRead       = 0
	commandWrite      = 1
	commandDisconnect = 2
	commandFlush      = 3
	commandTrim       = 4
	commandZero       = 6
)

const (
	flagFUA    = 1 // may be set on any request, and means something for those that change data
	flagNoHole = 2 // of WRITE_ZEROES
)

// transmissionFlags advertises the supported commands. A client keeps the flags for as long as it is attached, even
// when a process of another version takes over.
func transmissionFlags(d Disk) uint16 {
	const hasFlags, flush, fua, trim, writeZeroes = 1 << 0, 1 << 2, 1 << 3, 1 << 5, 1 << 6
	if _, ok := d.(Zeroer); ok {
		return hasFlags | flush | fua | trim | writeZeroes
	}
	return hasFlags | flush | fua
}

const (
	requestMagic  = 0x25609513
	replyMagic    = 0x67446698
	requestLength = 28
	replyLength   = 16
)

// request is the header of a request.
type request struct {
	flags   uint16
	command uint16
	cookie  uint64
	offset  uint64
	length  uint32
}

func (q *request) parse(b *[requestLength]byte) error {
	if magic := binary.BigEndian.Uint32(b[:]); magic != requestMagic {
		return fmt.Errorf("a request begins with %#x instead of %#x", magic, uint32(requestMagic))
	}
	*q = request{
		flags:   binary.BigEndian.Uint16(b[4:]),
		command: binary.BigEndian.Uint16(b[6:]),
		cookie:  binary.BigEndian.Uint64(b[8:]),
		offset:  binary.BigEndian.Uint64(b[16:]),
		length:  binary.BigEndian.Uint32(b[24:]),
	}
	return nil
}

// check returns the error with which a request is refused, or 0. NBD's error numbers are those of Linux.
func (q *request) check(d Disk) syscall.Errno {
	_, zeroes := d.(Zeroer)
	known := q.command <= commandFlush || zeroes && (q.command == commandTrim || q.command == commandZero)
	switch {
	case !known, q.flags&^(flagFUA|flagNoHole) != 0, q.flags&flagNoHole != 0 && q.command != commandZero:
		return syscall.EINVAL
	case q.command == commandFlush:
		return 0
	case q.length == 0, q.hasData() && q.length > memorySize, q.length%sectorSize(d) != 0, q.offset%uint64(sectorSize(d)) != 0:
		return syscall.EINVAL
	case q.offset <= math.MaxInt64 && int64(q.offset) <= d.Size()-int64(q.length):
		return 0
	case q.command == commandWrite, q.command == commandZero:
		return syscall.ENOSPC
	default:
		return syscall.EINVAL
	}
}

// hasData reports whether the request or its reply carries the range.
func (q *request) hasData() bool { return q.command == commandRead || q.command == commandWrite }

func appendReply(b []byte, cookie uint64, errno syscall.Errno) []byte {
	b = binary.BigEndian.AppendUint32(b, replyMagic)
	b = binary.BigEndian.AppendUint32(b, uint32(errno))
	return binary.BigEndian.AppendUint64(b, cookie)
}
