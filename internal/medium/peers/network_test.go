package peers

import (
	"net"
	"net/netip"
	"testing"

	"srr/internal/base/sockets"

	"golang.org/x/sys/unix"
)

// TestSmallSegments: the accepting end sends no jumbo frames either, although loopback would carry them.
func TestSmallSegments(t *testing.T) {
	l, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.MustParseAddrPort("127.0.0.1:0")))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	c, err := (&Medium{Options: Options{Network: sockets.Host{}}}).dial(t.Context(), l.Addr().(*net.TCPAddr).AddrPort())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	called, err := l.AcceptTCP()
	if err != nil {
		t.Fatal(err)
	}
	defer called.Close()
	file, err := called.File()
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	const maxSegment = 1220
	if size, err := unix.GetsockoptInt(int(file.Fd()), unix.IPPROTO_TCP, unix.TCP_MAXSEG); err != nil || size > maxSegment {
		t.Errorf("segments of %d bytes: %v", size, err)
	}
}
