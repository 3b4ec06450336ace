package diskbench

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// latency is the duration of each read or write on a slow disk.
const latency = time.Millisecond

// The part of linux/fuse.h, protocol 7.31, that a loop device needs.
const (
	opForget, opGetattr, opOpen, opRead, opWrite, opStatfs = 2, 3, 14, 15, 16, 17
	opInit, opInterrupt, opBatchForget, opFallocate        = 26, 36, 42, 43

	bigWrites, asyncDirectIO, maxPages = 1 << 5, 1 << 15, 1 << 22

	requestHeader, responseHeader = 40, 16
	writeHeader                   = 40 // before the data of a write
	maxWrite                      = 1 << 20
)

var native = binary.NativeEndian

// response is due at a time.
type response struct {
	due     time.Time
	message []byte
}

// ServeSlowDisk mounts the file store on another file, where each read and write takes a millisecond, any number
// of them at once, and a flush takes no time. It stands in for dm-delay, which not every kernel has, and serves until
// the process is killed. It waits in ppoll, since Go's timers are no finer than the latency.
func ServeSlowDisk(store, mountPoint string) error {
	f, err := os.OpenFile(store, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	fuse, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_NONBLOCK, 0)
	if err != nil {
		return fmt.Errorf("open /dev/fuse: %w", err)
	}
	options := fmt.Sprintf("fd=%d,rootmode=%o,user_id=0,group_id=0,allow_other", fuse, unix.S_IFREG)
	if err := unix.Mount("slow", mountPoint, "fuse", 0, options); err != nil {
		return fmt.Errorf("mount FUSE on %s: %w", mountPoint, err)
	}
	runtime.LockOSThread()
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 1000, 0, 0, 0)
	var queue []response
	for request := make([]byte, maxWrite+4096); ; {
		for ; len(queue) > 0 && time.Until(queue[0].due) <= 0; queue = queue[1:] {
			_, _ = unix.Write(fuse, queue[0].message) // it fails for a request that was aborted
		}
		n, err := unix.Read(fuse, request)
		if errors.Is(err, unix.EAGAIN) {
			awaitRequest(fuse, queue)
			continue
		} else if err != nil {
			return fmt.Errorf("read /dev/fuse: %w", err)
		}
		switch op := native.Uint32(request[4:]); op {
		case opForget, opBatchForget, opInterrupt:
		case opRead, opWrite:
			queue = append(queue, response{time.Now().Add(latency), respond(f, op, request[:n])})
		default:
			_, _ = unix.Write(fuse, respond(f, op, request[:n]))
		}
	}
}

// awaitRequest returns at the latest when the next response is due.
func awaitRequest(fuse int, queue []response) {
	var timeout *unix.Timespec
	if len(queue) > 0 {
		timeout = new(unix.NsecToTimespec(int64(max(0, time.Until(queue[0].due)))))
	}
	_, _ = unix.Ppoll([]unix.PollFd{{Fd: int32(fuse), Events: unix.POLLIN}}, timeout, nil)
}

func respond(f *os.File, op uint32, request []byte) []byte {
	body, err := execute(f, op, request[requestHeader:])
	errno, is := errors.AsType[unix.Errno](err)
	if err != nil {
		body = nil
		if !is {
			errno = unix.EIO
		}
	}
	header := native.AppendUint32(make([]byte, 0, responseHeader+len(body)), uint32(responseHeader+len(body)))
	header = native.AppendUint32(header, -uint32(errno))
	return append(append(header, request[8:16]...), body...) // with the request's ID
}

func execute(f *os.File, op uint32, in []byte) (out []byte, err error) {
	switch op {
	case opInit:
		return binary.Append(nil, native, struct {
			Major, Minor, Readahead, Flags uint32
			Background, Congestion         uint16
			MaxWrite, TimeGranularity      uint32
			MaxPages                       uint16
			_                              [34]byte
		}{Major: 7, Minor: 31, Flags: bigWrites | asyncDirectIO | maxPages, Background: 1024, Congestion: 1024, MaxWrite: maxWrite, MaxPages: 256})
	case opGetattr:
		info, err := f.Stat()
		if err != nil {
			return nil, err
		}
		return binary.Append(nil, native, struct {
			ValidSeconds, _, Inode, Size uint64
			_                            [44]byte
			Mode, Links                  uint32
			_                            [20]byte
		}{ValidSeconds: 3600, Inode: 1, Size: uint64(info.Size()), Mode: unix.S_IFREG | 0o600, Links: 1})
	case opStatfs: // the block size is the granularity of discards
		out = make([]byte, 80)
		native.PutUint32(out[40:], 4096)
		return out, nil
	case opOpen:
		return make([]byte, 16), nil
	case opRead:
		out = make([]byte, native.Uint32(in[16:]))
		_, err = f.ReadAt(out, int64(native.Uint64(in[8:])))
		return out, err
	case opWrite:
		n, err := f.WriteAt(in[writeHeader:], int64(native.Uint64(in[8:])))
		out = make([]byte, 8)
		native.PutUint32(out, uint32(n))
		return out, err
	case opFallocate: // a loop device only zeroes ranges with it
		mode := uint32(unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_KEEP_SIZE)
		return nil, unix.Fallocate(int(f.Fd()), mode, int64(native.Uint64(in[8:])), int64(native.Uint64(in[16:])))
	}
	return nil, unix.ENOSYS
}
