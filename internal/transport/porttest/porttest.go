// Package porttest provides loopback ports for tests that listen on one later, or more than once.
package porttest

import (
	"net/netip"
	"syscall"
	"testing"
)

// Reserve returns a TCP address that the kernel assigns to no other socket until the test ends. The test
// can listen on it. While it does not, connections are refused.
//
// The reservation is a bound socket that never listens. Like Go's listeners it has SO_REUSEADDR, which
// permits an explicit bind to its port, but no automatic one.
func Reserve(t testing.TB) netip.AddrPort {
	t.Helper()
	return ReserveAt(t, netip.AddrFrom4([4]byte{127, 0, 0, 1}))
}

// ReserveAt is Reserve for another IPv4 loopback address.
func ReserveAt(t testing.TB, loopback netip.Addr) netip.AddrPort {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("reserve a port: %v", err)
		}
	}
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	check(err)
	t.Cleanup(func() { _ = syscall.Close(fd) })
	check(syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1))
	check(syscall.Bind(fd, &syscall.SockaddrInet4{Addr: loopback.As4()}))
	bound, err := syscall.Getsockname(fd)
	check(err)
	return netip.AddrPortFrom(loopback, uint16(bound.(*syscall.SockaddrInet4).Port))
}
