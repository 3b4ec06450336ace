package lan

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"sync"

	"golang.org/x/sys/unix"

	"srr/internal/routing/linkwatch"
)

// assertion is an ARP packet or neighbor advertisement in which a host asserts that it has an address.
type assertion struct {
	index int // of the interface
	addr  netip.Addr
	from  mac
	reply bool // it may come from the cache of a switch; an ARP request never does
	// unsolicited: it is a neighbor advertisement for all nodes, and may answer the probe of another one.
	unsolicited bool
}

// packetConn sends and receives ARP and neighbor discovery on all interfaces (packet(7)).
type packetConn struct {
	sockets []socket
	handle  func(assertion)
	observe func(index int, p linkwatch.Packet) // may be nil
}

type socket struct {
	*os.File
	protocol uint16
}

// discoveryOnly spares this process all other packets of IPv6.
var discoveryOnly = []unix.SockFilter{
	{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: 6},
	{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.IPPROTO_ICMPV6, Jf: 4},
	{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: ipv6Header},
	{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: solicitation, Jt: 1},
	{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: advertisement, Jf: 1},
	{Code: unix.BPF_RET | unix.BPF_K, K: snapLen},
	{Code: unix.BPF_RET | unix.BPF_K},
}

// snapLen is how much of a packet is read.
const snapLen = 128

// sendBuffer has room for one packet for each of some thousand addresses at once.
const sendBuffer = 4 << 20

// openPacketConn opens the sockets in the network namespace of the calling thread. Until it is closed, goroutines of
// its own invoke the callbacks, and hold the lock from before they read a packet.
func openPacketConn(lock sync.Locker, heard func(assertion), observe func(index int, p linkwatch.Packet)) (*packetConn, error) {
	w := &packetConn{handle: heard, observe: observe}
	for _, protocol := range []uint16{unix.ETH_P_ARP, unix.ETH_P_IPV6} {
		fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, int(networkOrder(protocol)))
		if err != nil {
			return nil, errors.Join(fmt.Errorf("open a packet socket: %w", err), w.close())
		}
		s := socket{os.NewFile(uintptr(fd), "packet socket"), protocol}
		w.sockets = append(w.sockets, s)
		_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_SNDBUFFORCE, sendBuffer) // a dropped packet is repeated
		if protocol == unix.ETH_P_IPV6 {
			program := unix.SockFprog{Len: uint16(len(discoveryOnly)), Filter: &discoveryOnly[0]}
			if err := unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &program); err != nil {
				return nil, errors.Join(fmt.Errorf("filter a packet socket: %w", err), w.close())
			}
		}
		go w.listen(s, lock)
	}
	return w, nil
}

func networkOrder(v uint16) uint16 {
	return binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, v))
}

func (w *packetConn) listen(s socket, lock sync.Locker) {
	raw, err := s.SyscallConn()
	for err == nil {
		err = raw.Read(func(fd uintptr) (more bool) {
			lock.Lock()
			defer lock.Unlock()
			return w.read(int(fd), s.protocol)
		})
	}
}

// catchUp processes the queued packets. The caller holds the lock and is about to act on the absence of replies; on a
// busy host the reader goroutines lag.
func (w *packetConn) catchUp() {
	for _, s := range w.sockets {
		if raw, err := s.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) { w.read(int(fd), s.protocol) }) // fails only if closed
		}
	}
}

// readBatch is how many packets are read without letting go of the lock.
const readBatch = 1024

// read never waits, and reports whether there may be more.
func (w *packetConn) read(fd int, protocol uint16) (more bool) {
	b := make([]byte, snapLen)
	for range readBatch {
		n, from, err := unix.Recvfrom(fd, b, 0)
		if err != nil {
			return err != unix.EAGAIN
		}
		// A frame for another host may belong to a VLAN that this host is not in.
		if l, ok := from.(*unix.SockaddrLinklayer); ok && l.Pkttype != unix.PACKET_OTHERHOST {
			w.dispatch(protocol, b[:n], l)
		}
	}
	return true
}

func (w *packetConn) dispatch(protocol uint16, b []byte, from *unix.SockaddrLinklayer) {
	p, ok := decode(protocol, b, mac(from.Addr[:6]))
	if !ok {
		return
	}
	p.Direct = from.Pkttype == unix.PACKET_HOST
	if a := claimed(protocol, b); a.IsValid() {
		w.handle(assertion{from.Ifindex, a, mac(p.MAC), p.Reply, a.Is6() && b[ipv6Header+4]&flagSolicited == 0})
	}
	if w.observe != nil {
		w.observe(from.Ifindex, p)
	}
}

// send never blocks. Every packet is repeated, so a loss is not an error.
func (w *packetConn) send(index int, f frame) {
	to := &unix.SockaddrLinklayer{Protocol: networkOrder(f.protocol), Ifindex: index, Halen: byte(len(f.to))}
	copy(to.Addr[:], f.to[:])
	if raw, err := w.sockets[0].SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { _ = unix.Sendto(int(fd), f.payload, 0, to) })
	}
}

func (w *packetConn) close() error {
	var errs []error
	for _, f := range w.sockets {
		errs = append(errs, f.Close())
	}
	return errors.Join(errs...)
}
