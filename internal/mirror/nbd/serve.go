package nbd

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"srr/internal/base/batchio"
)

// maxRunning is how many requests of a client run at once: as many as the kernel sends.
const maxRunning = 128

// readAhead is how much of its requests one system call reads.
const readAhead = 128 << 10

// ErrBusy means that another client uses the disk, or that its last requests are still running.
var ErrBusy = errors.New("another client uses the disk")

// Server serves a disk to one client at a time. A client that was disconnected resends the requests that got no reply.
// If its old requests were still running then, an old write could complete after a newer one to the same block, and
// undo it.
type Server struct {
	disk   Disk
	memory *memory
	using  chan struct{} // has an element while a client has the disk

	arriving atomic.Int32                 // listeners, and clients in their handshake
	current  atomic.Pointer[transmission] // nil: there is none
	// unanswered is how long the slowest request took whose reply the last client did not get, as a time.Duration.
	unanswered atomic.Int64
}

// NewServer reserves the memory for all requests.
func NewServer(d Disk) (*Server, error) {
	if size := d.Size(); size <= 0 || size%int64(sectorSize(d)) != 0 {
		return nil, fmt.Errorf("a disk of %d bytes: the size has to be a multiple of %d", size, sectorSize(d))
	}
	m, err := newMemory()
	if err != nil {
		return nil, err
	}
	return &Server{disk: d, memory: m, using: make(chan struct{}, 1)}, nil
}

// Serve serves a connection that needs no handshake, such as the kernel's, as soon as no other client uses the disk. It
// returns when the client has gone and no request is running: nil after an orderly disconnect, io.EOF if the connection
// just closed. It closes the connection.
func (s *Server) Serve(conn net.Conn) error {
	defer conn.Close()
	s.using <- struct{}{}
	defer s.release()
	return s.transmit(conn, nil)
}

// claim reserves the disk for a client, if it is free.
func (s *Server) claim() bool {
	select {
	case s.using <- struct{}{}:
		return true
	default:
		return false
	}
}

func (s *Server) release() { <-s.using }

// HasClient reports whether a connection uses the disk.
func (s *Server) HasClient() bool { return len(s.using) > 0 }

// transmit runs the transmission phase of the client that has the disk. unread holds bytes already received.
func (s *Server) transmit(conn net.Conn, unread []byte) error {
	t := &transmission{
		disk: s.disk, memory: s.memory, unanswered: &s.unanswered, conn: conn, socket: batchio.NewSocket(conn),
		slots: make(chan struct{}, maxRunning), replies: make(chan *reply, maxRunning),
	}
	s.unanswered.Store(0)
	s.current.Store(t)
	defer s.current.Store(nil)
	go batchio.Drain(t.replies, t.send)
	defer close(t.replies)
	defer t.running.Wait()
	if c, ok := conn.(*resumedConn); ok { // the socket is read directly
		unread = append(unread, c.unread...)
	}
	for {
		var err error
		unread, err = t.dispatch(bufio.NewReaderSize(io.MultiReader(bytes.NewReader(unread), t.socket), readAhead))
		switch {
		case err == nil:
			return nil
		case !errors.Is(err, os.ErrDeadlineExceeded): // only Suspend sets one
			return t.broken(err)
		case t.yield(unread):
			return ErrSuspended
		}
	}
}

// dispatch starts requests until the client disconnects. With an error it returns the part of a request
// that it has read.
func (t *transmission) dispatch(r *bufio.Reader) (partial []byte, err error) {
	for {
		var q request
		var header [requestLength]byte
		if n, err := io.ReadFull(r, header[:]); err != nil { // io.EOF only between two requests
			return slices.Clone(header[:n]), err
		}
		if err := q.parse(&header); err != nil {
			return nil, err
		}
		if q.command == commandDisconnect {
			return nil, nil
		}
		errno := q.check(t.disk)
		data, err := t.receive(r, &q, errno)
		if err != nil {
			return slices.Concat(header[:], data), err
		}
		t.slots <- struct{}{}
		t.running.Add(1)
		go t.handle(&reply{request: q, data: data, errno: errno, began: time.Now()})
	}
}

// transmission is the transmission phase of one client.
type transmission struct {
	disk    Disk
	memory  *memory
	slots   chan struct{}
	running sync.WaitGroup

	unanswered *atomic.Int64 // of the Server; only send raises it

	suspension atomic.Pointer[suspension] // the last one requested

	conn    net.Conn
	socket  *batchio.Socket
	replies chan *reply
	sending [][]byte // scratch space for send
}

// reply holds a slot, and the memory of its request, until it is sent.
type reply struct {
	request
	data   []byte
	errno  syscall.Errno
	began  time.Time
	header [replyLength]byte
}

// broken closes a connection that is no longer usable, so that no reply waits for the client to read it.
func (t *transmission) broken(err error) error {
	t.conn.Close()
	return err
}

// receive allocates a request's buffer, and reads the data of a write; those of a refused write are discarded. With an
// error it returns a copy of the bytes read so far.
func (t *transmission) receive(r *bufio.Reader, q *request, errno syscall.Errno) ([]byte, error) {
	switch {
	case q.command == commandWrite && q.length > memorySize:
		return nil, fmt.Errorf("a write of %d bytes: the limit is %d", q.length, memorySize)
	case q.command == commandWrite && errno != 0:
		if n, err := r.Discard(int(q.length)); err != nil {
			return make([]byte, n), err
		}
		return nil, nil
	case !q.hasData() || errno != 0:
		return nil, nil
	}
	data := t.memory.alloc(int(q.length))
	if q.command == commandRead {
		return data, nil
	}
	if n, err := io.ReadFull(r, data); err != nil {
		defer t.memory.free(data)
		return slices.Clone(data[:n]), fmt.Errorf("read the data of a write: %w", err)
	}
	return data, nil
}

// handle executes a request on the disk, unless it was refused, and queues the reply.
func (t *transmission) handle(r *reply) {
	if r.errno == 0 && t.do(&r.request, r.data) != nil {
		r.errno = syscall.EIO
	}
	t.replies <- r
}

// send writes a batch of replies, and releases their slots and buffers.
func (t *transmission) send(replies []*reply) {
	t.sending = t.sending[:0]
	for _, r := range replies {
		t.sending = append(t.sending, appendReply(r.header[:0], r.cookie, r.errno))
		if r.command == commandRead && r.errno == 0 {
			t.sending = append(t.sending, r.data)
		}
	}
	if _, err := t.socket.WriteAll(t.sending); err != nil {
		t.conn.Close() // a part of it may have been sent
		for _, r := range replies {
			t.unanswered.Store(max(t.unanswered.Load(), int64(time.Since(r.began))))
		}
	}
	for _, r := range replies {
		t.memory.free(r.data)
		<-t.slots
		t.running.Done()
	}
}

func (t *transmission) do(q *request, data []byte) error {
	switch q.command {
	case commandRead:
		n, err := t.disk.ReadAt(data, int64(q.offset))
		if n == len(data) {
			return nil // io.EOF may come with the last block
		}
		return cmp.Or(err, io.ErrUnexpectedEOF)
	case commandWrite:
		return t.disk.WriteAt(data, int64(q.offset), q.flags&flagFUA != 0)
	case commandTrim:
		return t.disk.(Zeroer).Trim(int64(q.offset), int64(q.length), q.flags&flagFUA != 0)
	case commandZero:
		return t.disk.(Zeroer).Zero(int64(q.offset), int64(q.length), q.flags&flagNoHole != 0, q.flags&flagFUA != 0)
	default:
		return t.disk.Flush()
	}
}
