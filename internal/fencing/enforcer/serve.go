package enforcer

import (
	"errors"
	"io"
	"net"

	"srr/internal/base/subprocess"
)

// session is the connection of one srrd.
type session struct {
	*link
	shared *sharedDeadlines
	out    chan report
}

// maxQueued bounds the messages queued for a srrd that does not read. Further ones are dropped; the list has the same
// information.
const maxQueued = 4096

// send never blocks.
func (c *session) send(n report) {
	select {
	case c.out <- n:
	default:
	}
}

func (g *guard) accept(l *net.UnixListener) {
	subprocess.Accept(l, func(conn *net.UnixConn) {
		if err := g.serve(conn); err != nil {
			g.log.Warn("the enforcer rejected a connection", "err", err)
		}
	})
}

// serve handles requests until the connection ends. It returns an error for an invalid request.
func (g *guard) serve(conn *net.UnixConn) error {
	if _, err := subprocess.Peer(conn); err != nil {
		return err
	}
	b, err := receiveSharedDeadlines(conn)
	if errors.Is(err, io.EOF) {
		return nil // the peer only checked for a listener
	}
	if err != nil {
		return err
	}
	c := &session{link: newLink(conn), shared: b, out: make(chan report, maxQueued)}
	defer close(c.out)
	go func() {
		for n := range c.out {
			if c.link.out.Encode(n) != nil {
				conn.Close()
			}
		}
	}()
	g.do(func() { g.register(c) })
	defer g.do(func() { g.unregister(c) })
	for {
		var o request
		if c.in.Decode(&o) != nil {
			return nil // srrd has ended
		}
		g.do(func() { err = g.apply(c, &o) })
		if err != nil {
			return err
		}
	}
}

// do runs f on the goroutine that owns the guard, and waits for it.
func (g *guard) do(f func()) {
	done := make(chan struct{})
	g.requests <- func() {
		defer close(done)
		f()
	}
	<-done
}
