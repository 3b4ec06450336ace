package platformtest

import (
	"cmp"
	"io"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"
)

// The defaults of Linux and of package net.
const (
	firstRetransmission = 200 * time.Millisecond
	lastRetransmission  = 2 * time.Minute
	retransmitFor       = 15 * time.Minute
	keepAliveDefault    = 15 * time.Second
	keepAliveProbes     = 9
)

// conn is one end of a TCP or unix connection. Its buffers have no limit.
type conn struct {
	readable
	local, remote  net.Addr
	peer           *conn
	userTimeout    time.Duration
	keepAlive      net.KeepAliveConfig
	smallSegments  bool
	endsWithSource bool

	received []byte
	eof      bool
	err      error // the connection was reset, or has timed out
	closed   bool

	unsent  []byte
	sending bool // timer is set for unsent data or the FIN, and otherwise for a keepalive probe
	timer   *time.Timer
	lostAt  time.Time // of the first transmission since the last acknowledgement; zero: none was lost
}

func (p *Process) newConn(local, remote net.Addr, keepAlive net.KeepAliveConfig) *conn {
	c := &conn{readable: readable{process: p}, local: local, remote: remote}
	c.keepAlive.Idle = cmp.Or(keepAlive.Idle, keepAliveDefault)
	c.keepAlive.Interval = cmp.Or(keepAlive.Interval, keepAliveDefault)
	c.timer = p.host.after(c.keepAlive.Idle, c.transmit)
	p.sockets[c] = true
	return c
}

// addrPort is invalid for a unix socket.
func addrPort(a net.Addr) netip.AddrPort {
	tcp, _ := a.(*net.TCPAddr)
	return tcp.AddrPort()
}

// transmit sends the unsent data and the FIN, or a keepalive probe.
func (c *conn) transmit() {
	target := c.process.host
	if c.local.Network() == "tcp" {
		target = target.exchange(addrPort(c.local), addrPort(c.remote))
	}
	if target == nil || c.isTooLarge() {
		c.retransmit()
		return
	}
	peer := c.peer
	isUnknown := target.kernel != peer.process.kernel || peer.err != nil
	if isUnknown || peer.closed && len(c.unsent) > 0 && !peer.sending {
		c.fail(syscall.ECONNRESET)
		return
	}
	peer.received = append(peer.received, c.unsent...)
	peer.eof = c.closed
	peer.changed.broadcast()
	c.unsent = c.unsent[:0]
	c.sending = false
	c.lostAt = time.Time{}
	if !c.closed {
		c.timer.Reset(c.keepAlive.Idle)
	}
}

// largeSegment is the size above which DropLargeFrames applies.
const largeSegment = 1400

// DropLargeFrames sets whether the switch port drops the full-size TCP segments that its host sends.
func (l *Link) DropLargeFrames(drops bool) {
	defer l.host.world.lock()()
	l.dropsLargeFrames = drops
}

// isTooLarge reports whether the unsent data need a frame that their link drops.
func (c *conn) isTooLarge() bool {
	if c.smallSegments || len(c.unsent) <= largeSegment {
		return false
	}
	l, _ := c.process.host.nextHop(addrPort(c.remote).Addr())
	return l != nil && l.dropsLargeFrames
}

// retransmit backs off exponentially, or gives the connection up.
func (c *conn) retransmit() {
	if c.lostAt.IsZero() {
		c.lostAt = time.Now()
	}
	lost := time.Since(c.lostAt)
	wait := min(lost+firstRetransmission, lastRetransmission)
	limit := cmp.Or(c.userTimeout, retransmitFor)
	if !c.sending {
		wait = c.keepAlive.Interval
		limit = keepAliveProbes * wait
		if c.userTimeout > 0 {
			limit = max(c.userTimeout-c.keepAlive.Idle, wait)
		}
	}
	if lost >= limit {
		c.fail(syscall.ETIMEDOUT)
		return
	}
	c.timer.Reset(min(wait, limit-lost))
}

func (c *conn) fail(err error) {
	c.err = err
	c.changed.broadcast()
}

func (c *conn) sendSoon() {
	if !c.sending && c.err == nil {
		c.sending = true
		c.timer.Reset(latency)
	}
}

func (c *conn) opError(op string, err error) error {
	return &net.OpError{Op: op, Net: c.local.Network(), Source: c.local, Addr: c.remote, Err: err}
}

func (c *conn) Read(b []byte) (int, error) {
	defer c.process.lock()()
	for ; ; c.await() {
		switch {
		case c.closed:
			return 0, c.opError("read", net.ErrClosed)
		case hasPassed(c.deadline):
			return 0, c.opError("read", os.ErrDeadlineExceeded)
		case len(c.received) > 0:
			n := copy(b, c.received)
			c.received = c.received[n:]
			return n, nil
		case c.eof:
			return 0, io.EOF
		case c.err != nil:
			return 0, c.opError("read", c.err)
		}
	}
}

func (c *conn) Write(b []byte) (int, error) {
	defer c.process.lock()()
	if c.closed {
		return 0, c.opError("write", net.ErrClosed)
	}
	if c.err != nil {
		return 0, c.opError("write", c.err)
	}
	if !c.sending && c.local.Network() == "tcp" {
		c.process.host.countRequest("send to " + c.remote.String())
	}
	c.unsent = append(c.unsent, b...)
	c.sendSoon()
	return len(b), nil
}

func (c *conn) Close() error {
	defer c.process.lock()()
	c.close()
	return nil
}

func (c *conn) close() {
	if c.closed {
		return
	}
	c.closed = true
	delete(c.process.sockets, c)
	c.changed.broadcast()
	c.sendSoon()
}

// EndWithSource implements sockets.Options.
func (c *conn) EndWithSource() {
	defer c.process.lock()()
	c.endsWithSource = true
}

// endConnectionsFrom does what sockets.EndWithSource asks for, when an address is removed.
func (h *Host) endConnectionsFrom(a netip.Addr) {
	if h.kernel == nil {
		return
	}
	for p := range h.kernel.processes {
		for s := range p.sockets {
			if c, isConn := s.(*conn); isConn && c.endsWithSource && addrPort(c.local).Addr() == a {
				c.fail(syscall.EPIPE)
			}
		}
	}
}

func (c *conn) LocalAddr() net.Addr  { return c.local }
func (c *conn) RemoteAddr() net.Addr { return c.remote }

// SetUserTimeout implements sockets.Options.
func (c *conn) SetUserTimeout(d time.Duration) {
	defer c.process.lock()()
	c.userTimeout = d
}

// PeerUID implements sockets.Options. All processes belong to root.
func (*conn) PeerUID() uint32 { return 0 }
