package health

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// EchoSockets pools the sockets of ICMP checks: opening and closing one costs more than the echo. A check uses its
// socket exclusively, so dead targets do not affect the others. The zero value is ready, and safe for concurrent use.
type EchoSockets struct {
	mu     sync.Mutex
	idle   []*echoSocket
	closed bool
}

// maxIdle bounds the pool: the kernel offers each ICMP packet to every raw socket.
const maxIdle = 16

type echoSocket struct {
	net.PacketConn
	ipv6, raw bool
	tag       uint32 // prefix of the data of its requests
}

func (e *EchoSockets) get(ipv6 bool) (*echoSocket, error) {
	if s := e.takeIdle(ipv6); s != nil {
		return s, nil
	}
	return openEchoSocket(ipv6)
}

func (e *EchoSockets) takeIdle(ipv6 bool) *echoSocket {
	if e == nil {
		return nil
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	for i, s := range slices.Backward(e.idle) {
		if s.ipv6 == ipv6 {
			e.idle = slices.Delete(e.idle, i, i+1)
			return s
		}
	}
	return nil
}

// put returns a socket to the pool, or closes it.
func (e *EchoSockets) put(s *echoSocket) {
	if e != nil && s.reset() == nil {
		e.mu.Lock()
		defer e.mu.Unlock()
		if !e.closed && len(e.idle) < maxIdle {
			e.idle = append(e.idle, s)
			return
		}
	}
	_ = s.Close()
}

// Close closes the pooled sockets, and stops pooling.
func (e *EchoSockets) Close() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, s := range e.idle {
		_ = s.Close() // nothing waits to be written
	}
	e.idle, e.closed = nil, true
	return nil
}

// openEchoSocket opens a ping socket, which needs no privilege but a group that
// net.ipv4.ping_group_range names, else a raw one.
func openEchoSocket(ipv6 bool) (*echoSocket, error) {
	s := &echoSocket{ipv6: ipv6, tag: rand.Uint32()}
	family, protocol := unix.AF_INET, unix.IPPROTO_ICMP
	if ipv6 {
		family, protocol = unix.AF_INET6, unix.IPPROTO_ICMPV6
	}
	// The socket stays blocking until package net takes it, so that package os does not register it with the poller.
	fd, err := unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, protocol)
	s.raw = err != nil
	if s.raw {
		fd, err = unix.Socket(family, unix.SOCK_RAW|unix.SOCK_CLOEXEC, protocol)
	}
	if errors.Is(err, unix.EPERM) {
		return nil, fmt.Errorf("open socket for ICMP: %w; on that host, add group %d to the sysctl net.ipv4.ping_group_range", err, os.Getegid())
	}
	if err != nil {
		return nil, fmt.Errorf("open socket for ICMP: %w", err)
	}
	f := os.NewFile(uintptr(fd), "ping")
	defer f.Close()
	if s.raw {
		err = s.filter(fd)
	}
	if err == nil {
		s.PacketConn, err = net.FilePacketConn(f)
	}
	if err != nil {
		return nil, fmt.Errorf("open socket for ICMP: %w", err)
	}
	return s, nil
}

// reset makes the next check a new flow. A stateful firewall tracks a flow by its identifier, and would pass this one
// forever while it blocks all clients. A ping socket gets a new identifier after connect(2) to AF_UNSPEC.
func (s *echoSocket) reset() error {
	if err := s.SetDeadline(time.Time{}); err != nil || s.raw {
		return err
	}
	conn, err := s.PacketConn.(syscall.Conn).SyscallConn()
	if err != nil {
		return err
	}
	var errno unix.Errno
	err = conn.Control(func(fd uintptr) {
		nobody := unix.RawSockaddr{Family: unix.AF_UNSPEC}
		_, _, errno = unix.RawSyscall(unix.SYS_CONNECT, fd, uintptr(unsafe.Pointer(&nobody)), unsafe.Sizeof(nobody))
	})
	if errno != 0 {
		return errno
	}
	return err
}

// filter makes a raw socket receive only the replies to its own requests, as a ping socket does. Otherwise it would
// fill up with all ICMP traffic of the host while it is pooled.
func (s *echoSocket) filter(fd int) error {
	skip, reply := unix.SockFilter{Code: unix.BPF_LDX | unix.BPF_B | unix.BPF_MSH}, uint32(echoReply) // the header of IPv4
	if s.ipv6 {
		skip, reply = unix.SockFilter{Code: unix.BPF_LDX | unix.BPF_IMM}, echo6Reply // the IPv6 header is not delivered
	}
	f := []unix.SockFilter{
		skip,
		{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_IND, K: 0}, // type
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: reply, Jf: 3},
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_IND, K: echoHeader},
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: s.tag, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: echoRoom},
		{Code: unix.BPF_RET | unix.BPF_K, K: 0},
	}
	return unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(f)), Filter: &f[0]})
}

func (s *echoSocket) address(a netip.Addr) net.Addr {
	if s.raw {
		return &net.IPAddr{IP: a.AsSlice(), Zone: a.Zone()}
	}
	return &net.UDPAddr{IP: a.AsSlice(), Zone: a.Zone()}
}
