package enforcer

import (
	"errors"
	"io"
	"net"

	"srr/internal/base/subprocess"
)

// client is a connected srrd.
type client struct {
	*link
	board *board
	out   chan news
}

// maxNews is how much may wait for a srrd that does not read. What does not fit is lost; the
// list says it, too.
const maxNews = 4096

// tell never waits.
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

// serve takes orders until the connection ends; an error says what was wrong with one.
func (g *guard) serve(conn *net.UnixConn) error {
	if _, err := subprocess.Peer(conn); err != nil {
		return err
	}
	b, err := receiveBoard(conn)
	if errors.Is(err, io.EOF) {
		return nil // somebody has only looked who is here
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

// do has the owner of the guard do something, and waits for that.
func (g *guard) do(f func()) {
	done := make(chan struct{})
	g.requests <- func() {
		defer close(done)
		f()
	}
	<-done
}
