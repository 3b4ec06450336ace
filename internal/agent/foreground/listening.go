package foreground

import (
	"context"
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// listenPoll is the interval for polling the sockets of a starting process.
const listenPoll = time.Millisecond

// whenListening sends one value as soon as the process itself accepts TCP connections on all addresses. It sends
// nothing without addresses, after the limit, or if the kernel cannot be queried.
func whenListening(ctx context.Context, pid int, addresses []netip.Addr, limit time.Duration) <-chan struct{} {
	if len(addresses) == 0 {
		return nil
	}
	listening := make(chan struct{}, 1)
	go func() {
		for end := time.Now().Add(limit); ctx.Err() == nil && time.Now().Before(end); {
			time.Sleep(listenPoll)
			if listens(pid, addresses) {
				listening <- struct{}{}
				return
			}
		}
	}()
	return listening
}

func listens(pid int, addresses []netip.Addr) bool {
	inodes := socketInodes(pid)
	if len(inodes) == 0 {
		return false
	}
	bound := append(listeners(unix.AF_INET, inodes), listeners(unix.AF_INET6, inodes)...)
	for _, a := range addresses {
		if !slices.ContainsFunc(bound, func(b netip.Addr) bool { return b == a || b.IsUnspecified() && (b.Is6() || a.Is4()) }) {
			return false
		}
	}
	return true
}

// socketInodes identifies the sockets that a process has open.
func socketInodes(pid int) (inodes []uint32) {
	dir := fmt.Sprintf("/proc/%d/fd/", pid)
	files, _ := os.ReadDir(dir) // none if it has ended
	for _, f := range files {
		var inode uint32
		link, _ := os.Readlink(dir + f.Name())
		if _, err := fmt.Sscanf(link, "socket:[%d]", &inode); err == nil {
			inodes = append(inodes, inode)
		}
	}
	return inodes
}

// diagRequest is a netlink header and struct inet_diag_req_v2, see sock_diag(7).
type diagRequest struct {
	unix.NlMsghdr
	Family, Protocol uint8
	_                [2]byte
	States           uint32
	_                [48]byte
}

// Offsets in struct inet_diag_msg, and the state TCP_LISTEN.
const (
	diagSource, diagInode, diagSize = 8, 68, 72
	tcpListen                       = 10
)

// listeners returns the local addresses of those sockets that are TCP listeners; none after an error.
// Reading /proc/net/tcp instead would walk through all connections of the host.
func listeners(family uint8, inodes []uint32) (bound []netip.Addr) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil
	}
	defer unix.Close(fd)
	r := diagRequest{Family: family, Protocol: unix.IPPROTO_TCP, States: 1 << tcpListen}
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
				return bound
			}
			if !slices.Contains(inodes, binary.NativeEndian.Uint32(m.Data[diagInode:])) {
				continue
			}
			if source := m.Data[diagSource:]; family == unix.AF_INET {
				bound = append(bound, netip.AddrFrom4([4]byte(source)))
			} else {
				bound = append(bound, netip.AddrFrom16([16]byte(source)).Unmap())
			}
		}
	}
	return nil
}
