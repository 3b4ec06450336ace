package apiserver

import (
	"context"
	"log/slog"
	"net"
	"os"
	"os/user"
	"strconv"
	"sync"

	"srr/internal/api"
	"srr/internal/base/sockets"
)

// maxConnections bounds the concurrent connections; further ones are closed.
const maxConnections = 128

// guard is a listener that accepts only root and the daemon's own user, with at most maxConnections at once.
type guard struct {
	net.Listener
	log   *slog.Logger
	slots chan struct{}
	allow func(uid uint32) bool
}

func newGuard(l net.Listener, log *slog.Logger) *guard {
	return &guard{Listener: l, log: log, slots: make(chan struct{}, maxConnections), allow: ownerOnly}
}

func ownerOnly(uid uint32) bool { return uid == 0 || int(uid) == os.Geteuid() }

func (g *guard) Accept() (net.Conn, error) {
	for {
		c, err := g.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if conn := g.admit(c); conn != nil {
			return conn, nil
		}
		c.Close()
	}
}

// admit returns nil if the connection is rejected.
func (g *guard) admit(c net.Conn) net.Conn {
	uid, err := sockets.PeerUID(c)
	if err != nil || !g.allow(uid) {
		g.log.Warn("refused a connection to the socket", "from", uid, "err", err)
		return nil
	}
	select {
	case g.slots <- struct{}{}:
		return &peerConn{Conn: c, uid: uid, release: sync.OnceFunc(func() { <-g.slots })}
	default:
		return nil
	}
}

// peerConn carries the peer's user ID, and releases its slot on Close.
type peerConn struct {
	net.Conn
	uid     uint32
	release func()
}

func (c *peerConn) Close() error {
	c.release()
	return c.Conn.Close()
}

func withPeer(ctx context.Context, c net.Conn) context.Context {
	p, ok := c.(*peerConn)
	if !ok {
		return ctx
	}
	name := "uid " + strconv.Itoa(int(p.uid))
	if u, err := user.LookupId(strconv.Itoa(int(p.uid))); err == nil && api.Printable(u.Username) {
		name = u.Username
	}
	return WithCaller(ctx, Caller{Name: name, From: fromSocket, Via: "socket", Priority: PriorityOwner})
}
