package connections

import (
	"encoding/binary"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"
)

// Listener is a listening TCP socket.
type Listener struct {
	At     netip.AddrPort
	Inode  uint32
	Queued int // connections that the program has yet to accept
}

// Listeners returns those of the calling thread's network namespace, as far as they can be read. Reading /proc/net/tcp
// instead would walk through all connections of the host.
func Listeners() []Listener { return append(listeners(unix.AF_INET), listeners(unix.AF_INET6)...) }

// Queued returns how many connections wait at the listeners that serve a local address. Like the kernel, it prefers
// those that are bound to the address.
func Queued(all []Listener, at netip.AddrPort) (queued int) {
	candidates := []netip.Addr{at.Addr(), netip.IPv6Unspecified()}
	if at.Addr().Is4() {
		candidates = []netip.Addr{at.Addr(), netip.IPv4Unspecified(), netip.IPv6Unspecified()}
	}
	for _, a := range candidates {
		found := false
		for _, l := range all {
			if l.At == netip.AddrPortFrom(a, at.Port()) {
				found = true
				queued += l.Queued
			}
		}
		if found {
			break
		}
	}
	return queued
}

// diagRequest is a netlink header and struct inet_diag_req_v2, see sock_diag(7).
type diagRequest struct {
	unix.NlMsghdr
	Family, Protocol uint8
	_                [2]byte
	States           uint32
	_                [48]byte
}

// Offsets in struct inet_diag_msg.
const (
	diagPort   = 4
	diagSource = 8
	diagQueue  = 56
	diagInode  = 68
	diagSize   = 72
)

// listeners returns none after an error.
func listeners(family uint8) (all []Listener) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil
	}
	defer unix.Close(fd)
	r := diagRequest{Family: family, Protocol: unix.IPPROTO_TCP, States: 1 << unix.BPF_TCP_LISTEN}
	r.NlMsghdr = unix.NlMsghdr{Len: uint32(binary.Size(r)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST | unix.NLM_F_DUMP}
	request, err := binary.Append(nil, binary.NativeEndian, r)
	if err == nil {
		_, err = unix.Write(fd, request)
	}
	for buf := make([]byte, 32<<10); err == nil; {
		var n int
		if n, err = unix.Read(fd, buf); err != nil {
			break
		}
		var messages []syscall.NetlinkMessage
		messages, err = syscall.ParseNetlinkMessage(buf[:n])
		for _, m := range messages {
			if m.Header.Type != unix.SOCK_DIAG_BY_FAMILY || len(m.Data) < diagSize { // the end, or an error
				return all
			}
			all = append(all, parseListener(family, m.Data))
		}
	}
	return nil
}

func parseListener(family uint8, b []byte) Listener {
	a := netip.AddrFrom16([16]byte(b[diagSource:])).Unmap()
	if family == unix.AF_INET {
		a = netip.AddrFrom4([4]byte(b[diagSource:]))
	}
	return Listener{
		At:     netip.AddrPortFrom(a, binary.BigEndian.Uint16(b[diagPort:])),
		Inode:  binary.NativeEndian.Uint32(b[diagInode:]),
		Queued: int(binary.NativeEndian.Uint32(b[diagQueue:])),
	}
}
