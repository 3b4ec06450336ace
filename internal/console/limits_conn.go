package console

import (
	"net"
	"sync"

	"srr/internal/console/backend"
)

const (
	// maxConnections bounds concurrent connections; further ones are closed.
	maxConnections = 512
	// maxPerClient bounds the connections of one address (for IPv6 a /64), so that one host cannot lock out the others.
	maxConnectionsPerClient = 128
	// browserNeed is the need of one browser. A quota admits a quarter more for clients below it; otherwise three or four
	// clients at their limit would lock out all others.
	browserNeed = 8
)

// quota limits concurrent use, in total and per client.
type quota struct {
	max, maxPerClient int

	mu  sync.Mutex
	all int
	of  map[string]int
}

func newQuota(most, ofOne int) *quota {
	return &quota{max: most, maxPerClient: ofOne, of: map[string]int{}}
}

func (t *quota) enter(who string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	most := t.max
	if t.of[who] < browserNeed {
		most += t.max / 4
	}
	if t.all >= most || t.of[who] >= t.maxPerClient {
		return false
	}
	t.all++
	t.of[who]++
	return true
}

func (t *quota) leave(who string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.all--
	t.of[who]--
	if t.of[who] == 0 {
		delete(t.of, who)
	}
}

// connLimit counts connections.
type connLimit struct {
	net.Listener
	*quota
}

func newConnLimit(l net.Listener) *connLimit {
	return &connLimit{l, newQuota(maxConnections, maxConnectionsPerClient)}
}

func (d *connLimit) Accept() (net.Conn, error) {
	for {
		c, err := d.Listener.Accept()
		if err != nil {
			return nil, err
		}
		who := backend.Origin(c.RemoteAddr().String()).String()
		if d.enter(who) {
			return &counted{Conn: c, leave: sync.OnceFunc(func() { d.leave(who) })}, nil
		}
		c.Close()
	}
}

// counted is a connection that releases its slot on Close.
type counted struct {
	net.Conn
	leave func()
}

func (c *counted) Close() error {
	c.leave()
	return c.Conn.Close()
}
