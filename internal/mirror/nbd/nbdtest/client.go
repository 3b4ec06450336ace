// Package nbdtest is a client of the Network Block Device protocol for tests. It implements the protocol independently,
// so that it does not share the server's mistakes. It works without the kernel's client, and has the methods of
// nbd.Disk, so one server can be stacked on another.
package nbdtest

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"syscall"
)

// Client is one connection. Its requests may run concurrently.
type Client struct {
	conn net.Conn
	r    *bufio.Reader
	size int64

	sending sync.Mutex

	mu      sync.Mutex
	cookie  uint64
	waiting map[uint64]*call
	lost    error // why the connection has ended
	ended   chan struct{}
}

// call is a request that waits for its reply.
type call struct {
	data []byte // to read into
	done chan error
}

// New returns the client of a server that needs no handshake.
func New(conn net.Conn, size int64) *Client {
	return start(conn, bufio.NewReader(conn), size)
}

func start(conn net.Conn, r *bufio.Reader, size int64) *Client {
	c := &Client{conn: conn, r: r, size: size, waiting: map[uint64]*call{}, ended: make(chan struct{})}
	go c.readReplies()
	return c
}

// Dial opens an export of the server at a unix socket.
func Dial(path, export string) (*Client, error) {
	conn, err := net.Dial("unix", path)
	if err != nil {
		return nil, err
	}
	r := bufio.NewReader(conn)
	size, err := negotiate(conn, r, export)
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("open the export %q at %s: %w", export, path, err)
	}
	return start(conn, r, size), nil
}

// negotiate sends GO, and reads all its replies.
func negotiate(w io.Writer, r io.Reader, export string) (size int64, err error) {
	var hello [18]byte
	if _, err := io.ReadFull(r, hello[:]); err != nil {
		return 0, err
	}
	if string(hello[:16]) != "NBDMAGICIHAVEOPT" {
		return 0, fmt.Errorf("the server says %q", hello)
	}
	b := binary.BigEndian.AppendUint32(nil, 3) // fixed newstyle, no zeros
	b = append(b, "IHAVEOPT"...)
	b = binary.BigEndian.AppendUint32(b, 7) // GO
	b = binary.BigEndian.AppendUint32(b, uint32(len(export)+8))
	b = binary.BigEndian.AppendUint32(b, uint32(len(export)))
	b = append(b, export...)
	b = binary.BigEndian.AppendUint16(b, 1)
	b = binary.BigEndian.AppendUint16(b, 3) // the size of blocks
	if _, err := w.Write(b); err != nil {
		return 0, err
	}
	size = -1
	for {
		var head [20]byte
		if _, err := io.ReadFull(r, head[:]); err != nil {
			return 0, err
		}
		data := make([]byte, binary.BigEndian.Uint32(head[16:]))
		if _, err := io.ReadFull(r, data); err != nil {
			return 0, err
		}
		switch kind := binary.BigEndian.Uint32(head[12:]); {
		case kind == 1: // ACK
			if size < 0 {
				return 0, errors.New("the server does not tell the size")
			}
			return size, nil
		case kind == 3 && len(data) == 12 && binary.BigEndian.Uint16(data) == 0: // INFO, of the export
			size = int64(binary.BigEndian.Uint64(data[2:]))
		case kind>>31 == 1:
			return 0, fmt.Errorf("refused (%d): %s", kind&^(1<<31), data)
		}
	}
}

// Size returns the size of the disk.
func (c *Client) Size() int64 { return c.size }

// ReadAt implements io.ReaderAt. An error of the server is a syscall.Errno.
func (c *Client) ReadAt(p []byte, off int64) (int, error) {
	if err := c.roundTrip(0, 0, off, uint32(len(p)), nil, p); err != nil {
		return 0, err
	}
	return len(p), nil
}

// WriteAt writes all of p.
func (c *Client) WriteAt(p []byte, off int64, fua bool) error {
	return c.roundTrip(flag(fua, 1), 1, off, uint32(len(p)), p, nil)
}

// Trim sends TRIM.
func (c *Client) Trim(off, length int64, fua bool) error {
	return c.roundTrip(flag(fua, 1), 4, off, uint32(length), nil, nil)
}

// Zero sends WRITE_ZEROES; allocate is NO_HOLE.
func (c *Client) Zero(off, length int64, allocate, fua bool) error {
	return c.roundTrip(flag(fua, 1)|flag(allocate, 2), 6, off, uint32(length), nil, nil)
}

func flag(set bool, bit uint16) uint16 {
	if set {
		return bit
	}
	return 0
}

// Flush makes earlier writes durable.
func (c *Client) Flush() error { return c.roundTrip(0, 3, 0, 0, nil, nil) }

// Close sends DISC, and waits until the server has replied to the requests in flight.
func (c *Client) Close() error {
	c.sending.Lock()
	_, err := c.conn.Write(encode(0, 2, 0, 0, 0))
	c.sending.Unlock()
	<-c.ended
	return err
}

// Cut ends the connection as if the client had died.
func (c *Client) Cut() { c.conn.Close() }

func encode(flags, command uint16, cookie uint64, off int64, length uint32) []byte {
	b := binary.BigEndian.AppendUint32(nil, 0x25609513)
	b = binary.BigEndian.AppendUint16(b, flags)
	b = binary.BigEndian.AppendUint16(b, command)
	b = binary.BigEndian.AppendUint64(b, cookie)
	b = binary.BigEndian.AppendUint64(b, uint64(off))
	return binary.BigEndian.AppendUint32(b, length)
}

// roundTrip sends a request and waits for its reply.
func (c *Client) roundTrip(flags, command uint16, off int64, length uint32, send, receive []byte) error {
	call := &call{data: receive, done: make(chan error, 1)}
	c.mu.Lock()
	if c.lost != nil {
		c.mu.Unlock()
		return c.lost
	}
	c.cookie++
	cookie := c.cookie
	c.waiting[cookie] = call
	c.mu.Unlock()

	c.sending.Lock()
	b := net.Buffers{encode(flags, command, cookie, off, length), send}
	_, err := b.WriteTo(c.conn)
	c.sending.Unlock()
	if err != nil {
		c.conn.Close() // readReplies then fails all waiting calls
	}
	return <-call.done
}

// readReplies delivers replies to the waiting calls.
func (c *Client) readReplies() {
	var err error
	for err == nil {
		err = c.readReply()
	}
	c.conn.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lost = fmt.Errorf("the connection has ended: %w", err)
	for _, call := range c.waiting {
		call.done <- c.lost
	}
	close(c.ended)
}

func (c *Client) readReply() error {
	var b [16]byte
	if _, err := io.ReadFull(c.r, b[:]); err != nil {
		return err
	}
	cookie := binary.BigEndian.Uint64(b[8:])
	c.mu.Lock()
	call := c.waiting[cookie]
	c.mu.Unlock()
	if binary.BigEndian.Uint32(b[:]) != 0x67446698 || call == nil {
		return fmt.Errorf("a reply to nothing: %x", b)
	}
	var failed error
	if errno := binary.BigEndian.Uint32(b[4:]); errno != 0 {
		failed = syscall.Errno(errno)
	} else if _, err := io.ReadFull(c.r, call.data); err != nil {
		return err
	}
	c.mu.Lock()
	delete(c.waiting, cookie)
	c.mu.Unlock()
	call.done <- failed
	return nil
}
