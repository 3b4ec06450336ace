package batchio

import (
	"io"
	"net"
	"os"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// maxVectors is IOV_MAX.
const maxVectors = 1024

// Socket reads and writes a stream without telling the scheduler of the system calls, which never block. Otherwise
// each of them wakes the runtime's monitor thread, and a long one moves all goroutines to another thread. One
// goroutine may read while another one writes. Deadlines and Close of the connection apply.
type Socket struct {
	conn    net.Conn
	raw     syscall.RawConn // nil: conn is not a socket
	in, out transfer
}

// transfer is the state of one direction, kept here so that a call allocates nothing.
type transfer struct {
	message unix.Msghdr
	vectors []unix.Iovec
	attempt func(fd uintptr) bool
	n       int
	errno   syscall.Errno
}

// NewSocket uses the ordinary methods of a connection that has no file descriptor.
func NewSocket(conn net.Conn) *Socket {
	s := &Socket{conn: conn}
	if c, ok := conn.(syscall.Conn); ok {
		s.raw, _ = c.SyscallConn() // it fails only for a connection that was never opened
	}
	s.in.attempt = func(fd uintptr) bool { return s.in.call(unix.SYS_RECVMSG, fd) }
	s.out.attempt = func(fd uintptr) bool { return s.out.call(unix.SYS_SENDMSG, fd) }
	return s
}

func (t *transfer) call(trap, fd uintptr) (done bool) {
	for {
		n, _, errno := unix.RawSyscall(trap, fd, uintptr(unsafe.Pointer(&t.message)), unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL)
		t.n, t.errno = int(n), errno
		if errno != unix.EINTR {
			return errno != unix.EAGAIN
		}
	}
}

// prepare reports whether there is anything to transfer.
func (t *transfer) prepare(buffers ...[]byte) bool {
	t.vectors = t.vectors[:0]
	for _, b := range buffers {
		if len(b) > 0 && len(t.vectors) < maxVectors {
			t.vectors = append(t.vectors, unix.Iovec{Base: &b[0]})
			t.vectors[len(t.vectors)-1].SetLen(len(b))
		}
	}
	t.message.Iov = unsafe.SliceData(t.vectors)
	t.message.SetIovlen(len(t.vectors))
	return len(t.vectors) > 0
}

// Read implements io.Reader.
func (s *Socket) Read(p []byte) (int, error) {
	if s.raw == nil || !s.in.prepare(p) {
		return s.conn.Read(p)
	}
	switch err := s.raw.Read(s.in.attempt); {
	case err != nil:
		return 0, err
	case s.in.errno != 0:
		return 0, os.NewSyscallError("read", s.in.errno)
	case s.in.n == 0:
		return 0, io.EOF
	}
	return s.in.n, nil
}

// Write implements io.Writer.
func (s *Socket) Write(p []byte) (int, error) { return s.WriteAll([][]byte{p}) }

// WriteAll writes several buffers, mostly with one system call. It changes the list.
func (s *Socket) WriteAll(buffers [][]byte) (written int, err error) {
	if s.raw == nil {
		list := net.Buffers(append([][]byte(nil), buffers...))
		n, err := list.WriteTo(s.conn)
		return int(n), err
	}
	for s.out.prepare(buffers...) {
		if err := s.raw.Write(s.out.attempt); err != nil {
			return written, err
		}
		if s.out.errno != 0 {
			return written, os.NewSyscallError("write", s.out.errno)
		}
		written += s.out.n
		for left := s.out.n; left > 0; {
			n := min(left, len(buffers[0]))
			buffers[0], left = buffers[0][n:], left-n
			if len(buffers[0]) == 0 {
				buffers = buffers[1:]
			}
		}
	}
	return written, nil
}
