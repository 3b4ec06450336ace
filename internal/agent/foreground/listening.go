package foreground

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"time"

	"srr/internal/routing/connections"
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
	var bound []netip.Addr
	for _, l := range connections.Listeners() {
		if slices.Contains(inodes, l.Inode) {
			bound = append(bound, l.At.Addr())
		}
	}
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
