package transport

import (
	"fmt"
	"net"
	"testing"
)

// conn is one from an address.
type conn struct {
	net.Conn
	from   string
	closed bool
}

func (c *conn) Close() error         { c.closed = true; return nil }
func (c *conn) RemoteAddr() net.Addr { a, _ := net.ResolveTCPAddr("tcp", c.from); return a }

// TestHandshakeLimiter: a flood of silent connections does not displace a node.
func TestHandshakeLimiter(t *testing.T) {
	for name, from := range map[string]func(i int) string{
		"one address":   func(i int) string { return fmt.Sprint("10.0.0.9:", 1000+i) },
		"one network":   func(i int) string { return fmt.Sprintf("[2001:db8::%x]:1000", i+1) },
		"two addresses": func(i int) string { return fmt.Sprintf("10.0.0.%d:%d", i%2+8, 1000+i) },
	} {
		t.Run(name, func(t *testing.T) {
			var h handshakeLimiter
			node := &conn{from: "10.0.0.1:1000"}
			h.add(node)
			var all []*conn
			for i := range 10 * maxPending {
				all = append(all, &conn{from: from(i)})
				h.add(all[i])
			}
			open := 0
			for _, c := range all {
				if !c.closed {
					open++
				}
			}
			if node.closed || open != maxPending-1 || all[len(all)-1].closed {
				t.Errorf("the node is closed: %v; %d others are open", node.closed, open)
			}
			h.remove(node)
			h.add(&conn{from: "10.0.0.2:1"})
			if len(h.pending) != maxPending {
				t.Errorf("%d wait", len(h.pending))
			}
		})
	}
}
