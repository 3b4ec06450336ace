package backend

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"srr/internal/api/apiserver"
)

// The console and srrd share one unnamed connection, whose ends are inherited. It carries HTTP/2, so that requests are
// concurrent and a stalled reader blocks no other.

const (
	// maxStreams exceeds the number of requests that the console admits (package console).
	maxStreams = 2048
	// streamBuffer is how much of a response the console buffers for a slow client.
	streamBuffer = 64 << 10
	// pingAfter is how long the console may be silent before it is pinged.
	pingAfter = 10 * time.Second
	maxHeader = 64 << 10 // two chains of certificates
)

func unencrypted() *http.Protocols {
	p := new(http.Protocols)
	p.SetUnencryptedHTTP2(true)
	return p
}

// Connect returns the console's transport over its end of the connection.
func Connect(ctx context.Context, c net.Conn) (http.RoundTripper, error) {
	t := http.Transport{
		Protocols: unencrypted(), DisableCompression: true,
		HTTP2:       &http.HTTP2Config{MaxReceiveBufferPerStream: streamBuffer},
		DialContext: func(context.Context, string, string) (net.Conn, error) { return c, nil },
	}
	return t.NewClientConn(ctx, "http", "srrd:80")
}

// Serve serves srrd's end until ctx or the connection ends.
func (s *Server) Serve(ctx context.Context, c net.Conn) error {
	l := newSingleConnListener(c)
	srv := &http.Server{
		Handler: s.handler(), Protocols: unencrypted(), MaxHeaderBytes: maxHeader,
		HTTP2:    &http.HTTP2Config{MaxConcurrentStreams: maxStreams, SendPingTimeout: pingAfter},
		ErrorLog: slog.NewLogLogger(s.opt.Log.Handler(), slog.LevelDebug),
	}
	return apiserver.ServeUntil(ctx, srv, "what the console asks for", func() error { return srv.Serve(l) })
}

// singleConnListener is a listener that has one connection, and ends with it.
type singleConnListener struct {
	addr  net.Addr
	conns chan net.Conn
	end   func()
}

func newSingleConnListener(c net.Conn) *singleConnListener {
	l := &singleConnListener{addr: c.LocalAddr(), conns: make(chan net.Conn, 1)}
	l.end = sync.OnceFunc(func() { close(l.conns) })
	l.conns <- &closing{c, l.end}
	return l
}

// Accept implements net.Listener.
func (l *singleConnListener) Accept() (net.Conn, error) {
	if c, ok := <-l.conns; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

// Close implements net.Listener.
func (l *singleConnListener) Close() error {
	l.end()
	return nil
}

// Addr implements net.Listener.
func (l *singleConnListener) Addr() net.Addr { return l.addr }

type closing struct {
	net.Conn
	closed func()
}

func (c *closing) Close() error {
	defer c.closed()
	return c.Conn.Close()
}
