package transport

import (
	"bufio"
	"errors"
	"io"
	"net"
	"sync"

	"srr/internal/base/batchio"
)

// maxGathered is how much one system call carries at most.
const maxGathered = 256 << 10

// Bulk prepares a connection for many requests: it reads ahead by up to size bytes, and uses a batchio.Socket. It must
// not run concurrently with reads or writes.
func (c *Conn) Bulk(size int) {
	g := c.NetConn().(*gathering)
	socket := batchio.NewSocket(g.Conn)
	g.r, g.w = bufio.NewReaderSize(socket, size), socket
}

// Gather coalesces the writes of a function. By itself TLS makes a system call, and wakes the other end, for each
// record of 16 KiB.
func (c *Conn) Gather(write func() error) error {
	g := c.NetConn().(*gathering)
	g.cork()
	return errors.Join(write(), g.uncork())
}

// gathering is the connection below TLS.
type gathering struct {
	net.Conn
	r io.Reader
	w io.Writer

	mu     sync.Mutex // guards the following: TLS may write when it reads, too
	buffer *bufio.Writer
	corked bool
}

func newGathering(c net.Conn) *gathering { return &gathering{Conn: c, r: c, w: c} }

func (g *gathering) Read(p []byte) (int, error) { return g.r.Read(p) }

func (g *gathering) cork() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.corked = true
	if g.buffer == nil {
		g.buffer = bufio.NewWriterSize(g.w, maxGathered)
	}
}

func (g *gathering) uncork() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.corked = false
	return g.buffer.Flush()
}

func (g *gathering) Write(p []byte) (int, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.corked {
		return g.buffer.Write(p)
	}
	return g.w.Write(p)
}
