//go:build lab

package networks

import (
	"errors"
	"math/rand/v2"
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

// waitingClient connects as NFS does: always from the same port, and without keepalives.
type waitingClient struct {
	host string
	port int
	to   netip.Addr
	conn net.Conn
}

func (c *waitingClient) connect(b *bed) {
	b.Helper()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{Port: c.port}, KeepAlive: -1, Timeout: 30 * time.Second}
	b.Must(lab.InNamespace(b.Lab.NodeNamespace(c.host), func() (err error) {
		c.conn, err = dialer.Dial("tcp", netip.AddrPortFrom(c.to, 2049).String())
		return err
	}))
	b.Cleanup(func() { c.conn.Close() })
}

// Four moves among three hosts return to a former holder. Clients run on the servers, too.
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
	var clients []*waitingClient
	for _, host := range []string{"cl", "n1", "n3"} {
		for k, a := range []netip.Addr{v4.Addr(), v6.Addr()} {
			c := &waitingClient{host: host, port: 700 + k, to: a}
			c.connect(b)
			clients = append(clients, c)
		}
	}
	random := rand.New(rand.NewPCG(1, 0))
	others := []string{"n1", "n3"}
	for _, next := range []string{"n2", others[random.IntN(2)], "n2", others[random.IntN(2)]} {
		b.Must(b.Move(b.Ctx, web, next))
		for _, c := range clients {
			err := readWithin(c.conn, 30*time.Second)
			if !errors.Is(err, syscall.ECONNRESET) && !errors.Is(err, syscall.ECONNABORTED) {
				t.Fatalf("move to %s: the client of %s on %s got %v, want a reset", next, c.to, c.host, err)
			}
			c.conn.Close()
			c.connect(b)
		}
		for _, c := range clients {
			if err := readWithin(c.conn, 200*time.Millisecond); !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Fatalf("move to %s: the new connection from %s to %s got %v, want it kept", next, c.host, c.to, err)
			}
		}
	}
}

func readWithin(conn net.Conn, limit time.Duration) error {
	_ = conn.SetDeadline(time.Now().Add(limit)) // a closed connection fails the read
	_, err := conn.Read(make([]byte, 1))
	return err
}
