package sockets

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Listen implements Network.
func (Host) Listen(at netip.AddrPort) (net.Listener, error) { return net.Listen("tcp", at.String()) }

var freeBind = net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) (err error) {
	control := raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_FREEBIND, 1) })
	return errors.Join(control, err)
}}

// ListenFree implements Network.
func (Host) ListenFree(at netip.AddrPort) (net.Listener, error) {
	return freeBind.Listen(context.Background(), "tcp", at.String())
}

// ListenUDP implements Network.
func (Host) ListenUDP(at netip.AddrPort) (net.PacketConn, error) {
	return freeBind.ListenPacket(context.Background(), "udp", at.String())
}

// Options are the socket options of a connection that has no file descriptor, because its Network is not Host.
type Options interface {
	SetUserTimeout(time.Duration)
	EndWithSource()
	PeerUID() uint32
}

// SetUserTimeout sets how long a TCP connection waits for an acknowledgement (TCP_USER_TIMEOUT). It is best effort:
// without it, a dead connection only takes longer to fail.
func SetUserTimeout(c net.Conn, timeout time.Duration) {
	switch c := c.(type) {
	case Options:
		c.SetUserTimeout(timeout)
	case *net.TCPConn:
		_ = control(c, func(fd int) error {
			return unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(timeout.Milliseconds()))
		})
	}
}

// LimitSegments makes the TCP connections of d carry at most size bytes per segment, in both directions (TCP_MAXSEG).
func LimitSegments(d *net.Dialer, size int) {
	d.Control = func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_MAXSEG, size) }) // best effort
	}
}

// ethernetSegment fills a frame at an MTU of 1500.
const ethernetSegment = 1460

// SegmentSize returns how many bytes fill a segment of a TCP connection. If that is unknown, it assumes Ethernet.
func SegmentSize(c net.Conn) (size int) {
	tcp, isTCP := c.(*net.TCPConn)
	if !isTCP {
		return ethernetSegment
	}
	err := control(tcp, func(fd int) (err error) {
		size, err = unix.GetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_MAXSEG)
		return err
	})
	if err != nil {
		return ethernetSegment
	}
	return size
}

// PeerUID returns the user ID of the process at the other end of a unix socket (SO_PEERCRED, unix(7)).
func PeerUID(c net.Conn) (uid uint32, err error) {
	switch c := c.(type) {
	case Options:
		return c.PeerUID(), nil
	case *net.UnixConn:
		err = control(c, func(fd int) error {
			cred, err := unix.GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED)
			if err == nil {
				uid = cred.Uid
			}
			return err
		})
	default:
		err = fmt.Errorf("%T is not a unix socket", c)
	}
	if err != nil {
		return 0, fmt.Errorf("read peer credentials: %w", err)
	}
	return uid, nil
}

func control(c syscall.Conn, f func(fd int) error) error {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	controlErr := raw.Control(func(fd uintptr) { err = f(int(fd)) })
	return errors.Join(controlErr, err)
}
