package disk

import (
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"srr/internal/base/batchio"
)

// Linux AIO lets a request wait for the device without a thread. Each replica has a context and a submitting
// goroutine of its own, and io_submit is an ordinary system call to the scheduler. So a device on which it blocks
// stops nothing else.
//
// A file system may do a whole request in io_submit, so requests to files have RWF_NOWAIT, and take a thread where
// that is refused. Those to block devices do not: they block only while the queue is full or suspended, and md RAID
// of some kernels takes a member's refusal for a write error.
//
// A request in flight holds the open file, and with it the exclusive claim to the device. So the successor of a
// killed process cannot open the replica before all of them have completed.

// aioDepth is how many requests are in flight at most. Further ones take a thread.
const aioDepth = 256

// Commands and flags of linux/aio_abi.h.
const (
	aioRead    = 0
	aioWrite   = 1
	aioFlush   = 3
	aioEventfd = 1
)

// iocb is struct iocb.
type iocb struct {
	data           uint64
	keyAndFlags    uint64 // the RWF flags are the upper half in either byte order
	command, _     uint16
	fd             uint32
	buffer, length uint64
	offset, _      int64
	flags, eventfd uint32
}

// aioEvent is struct io_event.
type aioEvent struct {
	data, _   uint64
	result, _ int64
}

type aioRequest struct {
	iocb
	data     []byte     // keeps the buffer alive, and off the stack
	rejected bool       // by io_submit
	result   chan int64 // bytes, or a negative errno
}

// aio is a context. A nil one takes no requests.
type aio struct {
	context   uintptr
	completed *os.File // an eventfd
	eventfd   uint32
	flags     int // of each read and write
	requests  [aioDepth]aioRequest
	free      chan *aioRequest
	queued    chan *aioRequest
	refused   [aioFlush + 1]atomic.Bool // by command: it is not supported
	closing   sync.Once
}

// newAIO returns nil if the kernel has no AIO context to spare, or would do the I/O synchronously.
func newAIO(f *os.File, block bool) *aio {
	if flags, err := unix.FcntlInt(f.Fd(), unix.F_GETFL, 0); err != nil || flags&unix.O_DIRECT == 0 {
		return nil
	}
	fd, err := unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC)
	if err != nil {
		return nil
	}
	a := &aio{
		completed: os.NewFile(uintptr(fd), "aio"), eventfd: uint32(fd),
		free: make(chan *aioRequest, aioDepth), queued: make(chan *aioRequest, aioDepth),
	}
	if !block {
		a.flags = unix.RWF_NOWAIT
	}
	raw, err := a.completed.SyscallConn()
	if err == nil {
		err = a.completed.SetDeadline(time.Time{}) // fails unless the poller has taken it
	}
	if err != nil || a.setup() != 0 {
		a.completed.Close()
		return nil
	}
	for i := range a.requests {
		r := &a.requests[i]
		r.iocb.data, r.result = uint64(i), make(chan int64, 1)
		a.free <- r
	}
	go batchio.Drain(a.queued, a.submit)
	go a.reap(raw)
	return a
}

func (a *aio) setup() syscall.Errno {
	_, _, errno := unix.Syscall(unix.SYS_IO_SETUP, aioDepth, uintptr(unsafe.Pointer(&a.context)), 0)
	return errno
}

// close releases the context once no request is in flight. It does not wait for that.
func (a *aio) close() {
	if a == nil {
		return
	}
	go a.closing.Do(func() {
		for range aioDepth {
			<-a.free
		}
		close(a.queued)
		a.completed.Close()
		_, _, _ = unix.Syscall(unix.SYS_IO_DESTROY, a.context, 0, 0)
	})
}

// do returns when the kernel has finished with a request. If it returns neither done nor an error, the caller must
// repeat the request with an ordinary system call.
func (a *aio) do(command uint16, fd int, p []byte, off int64, flags int) (done bool, err error) {
	if a == nil || a.refused[command].Load() {
		return false, nil
	}
	var r *aioRequest
	select {
	case r = <-a.free:
	default:
		return false, nil
	}
	r.data = p
	if command != aioFlush {
		flags |= a.flags
	}
	r.iocb = iocb{
		data: r.iocb.data, keyAndFlags: uint64(flags) << 32, command: command, fd: uint32(fd),
		buffer: uint64(uintptr(unsafe.Pointer(unsafe.SliceData(p)))), length: uint64(len(p)), offset: off,
		flags: aioEventfd, eventfd: a.eventfd,
	}
	a.queued <- r
	result := <-r.result
	rejected := r.rejected
	r.data, r.rejected = nil, false
	a.free <- r
	switch errno := syscall.Errno(-result); {
	case result >= 0:
		return result == int64(len(p)), nil
	case command == aioFlush && !rejected: // A second flush would not report the error again.
		return true, errno
	case errno == unix.EOPNOTSUPP, errno == unix.ENOSYS:
		a.refused[command].Store(true)
	case errno != unix.EAGAIN && errno != unix.EINTR && errno != unix.EINVAL:
		return true, errno
	}
	return false, nil
}

// submit relies on the iocb being the beginning of a request.
func (a *aio) submit(batch []*aioRequest) {
	for len(batch) > 0 {
		n, _, errno := unix.Syscall(unix.SYS_IO_SUBMIT, a.context, uintptr(len(batch)), uintptr(unsafe.Pointer(&batch[0])))
		if errno != 0 { // the error belongs to the first request
			batch[0].rejected = true
			batch[0].result <- -int64(errno)
			n = 1
		}
		batch = batch[n:]
	}
}

// reap delivers results until the eventfd is closed. Each completion wakes the poller, so its counter is never read.
func (a *aio) reap(eventfd syscall.RawConn) {
	events, now := make([]aioEvent, aioDepth), new(unix.Timespec)
	_ = eventfd.Read(func(uintptr) bool {
		n, _, errno := unix.RawSyscall6(unix.SYS_IO_GETEVENTS, a.context, 0, aioDepth, uintptr(unsafe.Pointer(&events[0])), uintptr(unsafe.Pointer(now)), 0)
		for i := 0; errno == 0 && i < int(n); i++ {
			a.requests[events[i].data].result <- events[i].result
		}
		return false
	})
}
