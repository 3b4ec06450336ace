package enforcer

import (
	"errors"
	"io"
	"net"

	"srr/internal/base/subprocess"
)

// session is the connection of one srrd.
type client struct {
	*link
	board *board
	out   chan news
}

// maxQueued bounds the messages queued for a srrd that does not read. Further ones are dropped; the list has the same
// information.
const maxNews = 4096

// send never blocks.
func (c *client) tell(n news) {
	select {
	case c.out <- n:
	default:
	}
}

func (g *guard) accept(l *net.UnixListener) {
	subprocess.Accept(l, func(conn *net.UnixConn) {
		if err := g.serve(conn); err != nil {
			g.log.Warn("the fence process rejected a connection", "err", err)
		}
	})
}

// serve handles requests until the connection ends. It returns an error for an invalid request.
func (g *guard) serve(conn *net.UnixConn) error {
	if _, err := subprocess.Peer(conn); err != nil {
		return err
	}
	b, err := receiveBoard(conn)
	if errors.Is(err, io.EOF) {
		return nil // the peer only checked for a listener
	}
	if err != nil {
		return err
	}
	c := &client{link: newLink(conn), board: b, out: make(chan news, maxNews)}
	defer close(c.out)
	go func() {
		for n := range c.out {
			if c.link.out.Encode(n) != nil {
				conn.Close()
			}
		}
	}()
	g.do(func() { g.greet(c) })
	defer g.do(func() { g.leave(c) })
	for {
		var o order
		if c.in.Decode(&o) != nil {
			return nil // srrd has ended
		}
		g.do(func() { err = g.take(c, &o) })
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
