package connections

import (
	"net"
	"net/netip"
	"testing"
	"time"
)

// TestClosedConnectionStaysQueued: that is what a tcp check leaves at a program that hangs.
func TestClosedConnectionStaysQueued(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	at := netip.MustParseAddrPort(l.Addr().String())
	conn, err := net.Dial("tcp", at.String())
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
	for end := time.Now().Add(20 * time.Second); Queued(Listeners(), at) != 1; <-time.After(time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("%d connections are queued, want 1", Queued(Listeners(), at))
		}
	}
}

func TestQueuedFindsTheListener(t *testing.T) {
	at := netip.MustParseAddrPort
	all := []Listener{{At: at("[::]:80"), Queued: 6}, {At: at("0.0.0.0:80"), Queued: 4}, {At: at("192.0.2.1:80")}}
	for target, want := range map[string]int{"192.0.2.1:80": 0, "192.0.2.2:80": 4, "[2001:db8::1]:80": 6, "192.0.2.2:81": 0} {
		if got := Queued(all, at(target)); got != want {
			t.Errorf("%d connections are queued at %s, want %d", got, target, want)
		}
	}
}
