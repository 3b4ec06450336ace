package platformtest

import (
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"
)

// datagramSocket implements net.PacketConn. Datagrams have no delay.
type datagramSocket struct {
	readable
	at     netip.AddrPort
	queue  []datagram
	closed bool
}

type datagram struct {
	from    netip.AddrPort
	payload []byte
}

// readable is the part of a socket that its readers wait for. Writes never block, so they need no deadline.
type readable struct {
	process  *Process
	changed  signal
	deadline time.Time
}

func (r *readable) await() { r.process.host.world.await(&r.changed, r.deadline) }

func (r *readable) SetDeadline(t time.Time) error { return r.SetReadDeadline(t) }

func (r *readable) SetReadDeadline(t time.Time) error {
	defer r.process.lock()()
	r.deadline = t
	r.changed.broadcast()
	return nil
}

func (*readable) SetWriteDeadline(time.Time) error { return nil }

func bindError(network string, at net.Addr, err error) error {
	return &net.OpError{Op: "listen", Net: network, Addr: at, Err: os.NewSyscallError("bind", err)}
}

// ListenUDP implements sockets.Network.
func (p *Process) ListenUDP(at netip.AddrPort) (net.PacketConn, error) {
	defer p.lock()()
	if p.dead {
		return nil, errKilled
	}
	if p.kernel.datagrams[at] != nil {
		return nil, bindError("udp", net.UDPAddrFromAddrPort(at), syscall.EADDRINUSE)
	}
	s := &datagramSocket{readable: readable{process: p}, at: at}
	p.sockets[s] = true
	p.kernel.datagrams[at] = s
	return s, nil
}

func (s *datagramSocket) ReadFrom(b []byte) (int, net.Addr, error) {
	defer s.process.lock()()
	for ; ; s.await() {
		switch {
		case s.closed:
			return 0, nil, net.ErrClosed
		case hasPassed(s.deadline):
			return 0, nil, os.ErrDeadlineExceeded
		case len(s.queue) > 0:
			d := s.queue[0]
			s.queue = s.queue[1:]
			return copy(b, d.payload), net.UDPAddrFromAddrPort(d.from), nil
		}
	}
}

func (s *datagramSocket) WriteTo(b []byte, addr net.Addr) (int, error) {
	to, err := netip.ParseAddrPort(addr.String())
	if err != nil {
		return 0, err
	}
	defer s.process.lock()()
	if s.closed {
		return 0, net.ErrClosed
	}
	h := s.process.host
	h.countRequest("UDP to " + addr.String())
	if target := h.send(s.at.Addr(), to); target != nil && target.kernel.datagrams[to] != nil {
		receiver := target.kernel.datagrams[to]
		receiver.queue = append(receiver.queue, datagram{from: s.at, payload: slices.Clone(b)})
		receiver.changed.broadcast()
	}
	return len(b), nil
}

func (s *datagramSocket) LocalAddr() net.Addr { return net.UDPAddrFromAddrPort(s.at) }

func (s *datagramSocket) Close() error {
	defer s.process.lock()()
	s.close()
	return nil
}

func (s *datagramSocket) close() {
	if s.closed {
		return
	}
	s.closed = true
	delete(s.process.sockets, s)
	delete(s.process.kernel.datagrams, s.at)
	s.changed.broadcast()
}
