package transport

import (
	"context"
	"net"
	"net/http"
	"sync"
	"time"
)

// httpTime bounds one request over HTTP, and the pause before the next one.
const httpTime = 30 * time.Second

// serveHTTP serves one connection until it ends.
func serveHTTP(ctx context.Context, conn net.Conn, h http.Handler) error {
	l := &singleConnListener{address: conn.LocalAddr(), conn: make(chan net.Conn, 1), ended: make(chan struct{})}
	l.conn <- conn
	server := &http.Server{
		Handler: h, ReadTimeout: httpTime, WriteTimeout: httpTime, IdleTimeout: httpTime, MaxHeaderBytes: 8 << 10,
		BaseContext: func(net.Listener) context.Context { return ctx },
		ConnState: func(_ net.Conn, s http.ConnState) {
			if s == http.StateClosed {
				_ = l.Close() // it never fails
			}
		},
	}
	if err := server.Serve(l); ctx.Err() == nil && err != net.ErrClosed {
		return err
	}
	return nil
}

// singleConnListener is a listener that yields one connection.
type singleConnListener struct {
	address net.Addr
	conn    chan net.Conn
	once    sync.Once
	ended   chan struct{}
}

// Accept implements net.Listener.
func (l *singleConnListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conn:
		return c, nil
	case <-l.ended:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (l *singleConnListener) Close() error {
	l.once.Do(func() { close(l.ended) })
	return nil
}

// Addr implements net.Listener.
func (l *singleConnListener) Addr() net.Addr { return l.address }
