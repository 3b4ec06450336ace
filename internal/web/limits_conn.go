package web

import (
	"net"
	"sync"

	"srr/internal/console"
)

const (
	// maxConnections is how many connections are served at once; what comes
	// beyond is closed.
	maxConnections = 512
	// maxOfOne is how many of them one address may have, so that one host that
	// opens them all locks out nobody else. Of IPv6 a /64 counts as one.
	maxOfOne = 128
	// modest is what one browser needs. For clients that have less, a tally has a quarter more
	// places: else three or four who take their whole share would lock out everybody.
	modest = 8
)

// tally counts what goes on, and how much of it is of each client.
type tally struct {
	max, maxOfOne int

	mu  sync.Mutex
	all int
	of  map[string]int
}

func newTally(most, ofOne int) *tally {
	return &tally{max: most, maxOfOne: ofOne, of: map[string]int{}}
}

func (t *tally) enter(who string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	most := t.max
	if t.of[who] < modest {
		most += t.max / 4
	}
	if t.all >= most || t.of[who] >= t.maxOfOne {
		return false
	}
	t.all++
	t.of[who]++
	return true
}

func (t *tally) leave(who string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.all--
	if t.of[who]--; t.of[who] == 0 {
		delete(t.of, who)
	}
}

// connLimit counts connections.
type connLimit struct {
	net.Listener
	*tally
}

func newConnLimit(l net.Listener) *connLimit {
	return &connLimit{l, newTally(maxConnections, maxOfOne)}
}

func (d *connLimit) Accept() (net.Conn, error) {
	for {
		c, err := d.Listener.Accept()
		if err != nil {
			return nil, err
		}
		who := console.Origin(c.RemoteAddr().String()).String()
		if d.enter(who) {
			return &counted{Conn: c, leave: sync.OnceFunc(func() { d.leave(who) })}, nil
		}
		c.Close()
	}
}

// counted gives its place back.
type counted struct {
	net.Conn
	leave func()
}

func (c *counted) Close() error {
	c.leave()
	return c.Conn.Close()
}
