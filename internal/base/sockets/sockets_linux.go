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
