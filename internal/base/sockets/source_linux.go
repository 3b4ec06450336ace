package sockets

import (
	"encoding/binary"
	"errors"
	"math"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"syscall"
	"weak"

	"golang.org/x/sys/unix"
)

// EndWithSource ends a TCP connection as soon as its local address is removed from the host. The kernel would keep it, and
// send nothing, until it times out. It is best effort.
func EndWithSource(c net.Conn) {
	switch c := c.(type) {
	case Options:
		c.EndWithSource()
	case *net.TCPConn:
		sources.add(c)
	}
}

// sourceWatch has the connections of EndWithSource.
type sourceWatch struct {
	started sync.Once
	mu      sync.Mutex
	conns   []weak.Pointer[net.TCPConn]
}

var sources sourceWatch

func (w *sourceWatch) add(c *net.TCPConn) {
	w.started.Do(func() {
		if removals, err := openRemovals(); err == nil {
			go w.run(removals)
		}
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.conns = slices.DeleteFunc(w.conns, func(p weak.Pointer[net.TCPConn]) bool { return p.Value() == nil || p.Value() == c })
	w.conns = append(w.conns, weak.Make(c))
}

func (w *sourceWatch) run(removals *os.File) {
	buffer := make([]byte, 8<<10)
	for {
		n, err := removals.Read(buffer)
		if err != nil && !errors.Is(err, unix.ENOBUFS) { // that only says that notifications were lost
			return
		}
		for _, a := range removedAddresses(buffer[:n]) {
			w.end(a)
		}
	}
}

// end shuts the connections from an address down. Their owners see the end of the stream, and reconnect.
func (w *sourceWatch) end(removed netip.Addr) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, p := range w.conns {
		c := p.Value()
		if c != nil && c.LocalAddr().(*net.TCPAddr).AddrPort().Addr().Unmap().WithZone("") == removed {
			_ = control(c, func(fd int) error { return unix.Shutdown(fd, unix.SHUT_RDWR) }) // it may be closed already
		}
	}
}

// openRemovals subscribes to the removal of addresses (rtnetlink(7)). A filter drops the other notifications of that
// group, such as those for each renewal of a service address.
func openRemovals() (*os.File, error) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_ROUTE)
	if err != nil {
		return nil, err
	}
	const typeOffset = 4                                                                         // of nlmsg_type
	asLoaded := binary.BigEndian.Uint16(binary.NativeEndian.AppendUint16(nil, unix.RTM_DELADDR)) // a filter loads in network order
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_H | unix.BPF_ABS, K: typeOffset},
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: uint32(asLoaded), Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: math.MaxUint32},
		{Code: unix.BPF_RET | unix.BPF_K},
	}
	err = errors.Join(
		unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}),
		unix.Bind(fd, &unix.SockaddrNetlink{Family: unix.AF_NETLINK, Groups: unix.RTMGRP_IPV4_IFADDR | unix.RTMGRP_IPV6_IFADDR}))
	if err != nil {
		return nil, errors.Join(err, unix.Close(fd))
	}
	return os.NewFile(uintptr(fd), "rtnetlink"), nil
}

func removedAddresses(notification []byte) (all []netip.Addr) {
	messages, _ := syscall.ParseNetlinkMessage(notification)
	for i := range messages {
		attributes, _ := syscall.ParseNetlinkRouteAttr(&messages[i])
		for _, attribute := range attributes {
			isAddress := attribute.Attr.Type == unix.IFA_ADDRESS || attribute.Attr.Type == unix.IFA_LOCAL
			if a, valid := netip.AddrFromSlice(attribute.Value); valid && isAddress {
				all = append(all, a)
			}
		}
	}
	return all
}
