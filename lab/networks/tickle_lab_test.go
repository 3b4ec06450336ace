//go:build lab

package networks

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"syscall"
	"testing"
	"time"

	"srr/lab"
)

const statefulFirewall = `table inet firewall {
	chain input { type filter hook input priority 0; ct state invalid drop; }
}`

// connectFromFixedPort connects the client as NFS does, and without keepalives.
func (b *bed) connectFromFixedPort(to netip.Addr) (conn net.Conn) {
	b.Helper()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{Port: 700}, KeepAlive: -1, Timeout: 30 * time.Second}
	if to.Is6() {
		dialer.LocalAddr = &net.TCPAddr{Port: 701}
	}
	b.Must(lab.InNamespace(b.Lab.NodeNamespace("cl"), func() (err error) {
		conn, err = dialer.Dial("tcp", netip.AddrPortFrom(to, 2049).String())
		return err
	}))
	b.Cleanup(func() { conn.Close() })
	return conn
}

func TestMoveResetsWaitingClients(t *testing.T) {
	b := newBed(t, nil)
	for _, host := range hosts {
		b.Must(lab.InNamespace(b.Lab.NodeNamespace(host), func() error {
			l, err := net.Listen("tcp", ":2049")
			if err == nil {
				b.Cleanup(func() { l.Close() })
			}
			return err
		}))
	}
	b.Exec("n2", "nft", statefulFirewall)
	b.run("n2", "sysctl net.netfilter.nf_conntrack_tcp_timeout_close=3600") // a leftover entry then blocks the port
	b.Must(b.Settled(b.Ctx))
	b.served("n1")
	waiting := map[netip.Addr]net.Conn{}
	for _, a := range []netip.Addr{v4.Addr(), v6.Addr()} {
		waiting[a] = b.connectFromFixedPort(a)
	}
	b.Must(b.Move(b.Ctx, web, "n2"))
	for a, conn := range waiting {
		if err := readWithin(conn, 30*time.Second); !errors.Is(err, syscall.ECONNRESET) {
			t.Fatalf("the client of %s got %v, want a reset", a, err)
		}
		conn.Close()
		if err := readWithin(b.connectFromFixedPort(a), time.Second); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("the new connection to %s got %v, want it to survive the later rounds", a, err)
		}
	}
}

func readWithin(conn net.Conn, limit time.Duration) error {
	_ = conn.SetDeadline(time.Now().Add(limit)) // a closed connection fails the read
	_, err := conn.Read(make([]byte, 1))
	return err
}
