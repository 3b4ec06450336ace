package nbd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"time"
)

// ErrSuspended is how serving a connection ends when Suspend has taken it.
var ErrSuspended = errors.New("the connection was suspended")

// Session is a client's connection between two servers, which may be in different processes. All
// requests before Unread have been answered. The client notices only the delay.
type Session struct {
	File   *os.File // the connection
	Unread []byte   // received on it and not yet executed
}

// conn consumes the session.
func (s *Session) conn() (net.Conn, error) {
	defer s.File.Close()
	c, err := net.FileConn(s.File)
	if err != nil {
		return nil, fmt.Errorf("resume the connection of a client: %w", err)
	}
	unix, ok := c.(*net.UnixConn)
	if !ok {
		c.Close()
		return nil, errors.New("resume the connection of a client: it is no unix socket")
	}
	return &resumedConn{unix, s.Unread}, nil
}

// resumedConn is a connection with bytes received earlier, which transmit reads first.
type resumedConn struct {
	*net.UnixConn
	unread []byte
}

// Resume serves a suspended session until ctx ends, on a server that has no client. The channel receives the result, as
// Serve would return it.
func (s *Server) Resume(ctx context.Context, session *Session) (<-chan error, error) {
	conn, err := session.conn()
	if err != nil {
		return nil, err
	}
	if !s.claim() {
		conn.Close()
		return nil, ErrBusy
	}
	ended := make(chan error, 1)
	go func() {
		defer context.AfterFunc(ctx, func() { conn.Close() })()
		err := s.transmit(conn, nil)
		conn.Close()
		s.release()
		ended <- err
	}()
	return ended, nil
}

// suspension asks a transmission for its connection.
type suspension struct {
	ctx    context.Context
	result chan suspended // unbuffered: either the caller gets the session, or the transmission continues
}

type suspended struct {
	session *Session
	err     error
}

// Suspend stops reading requests, waits until those that run are answered, and returns the connection of
// the client; nil: there is none. After an error, as when ctx ends first, the client is served as before.
// The listener must be closed first. Clients that are in their handshake finish it.
func (s *Server) Suspend(ctx context.Context) (*Session, error) {
	ask := &suspension{ctx, make(chan suspended)}
	for {
		if s.arriving.Load() == 0 {
			if t := s.current.Load(); t != nil {
				t.suspension.Store(ask)
				_ = t.conn.SetReadDeadline(time.Unix(1, 0)) // an error: it has just ended
			} else if len(s.using) == 0 {
				return nil, nil
			}
		}
		select {
		case r := <-ask.result:
			return r.session, r.err
		case <-ctx.Done():
			return nil, fmt.Errorf("wait for the requests of the client to complete: %w", context.Cause(ctx))
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// yield gives the connection to Suspend once nothing runs, and reports whether it has.
func (t *transmission) yield(unread []byte) bool {
	_ = t.conn.SetReadDeadline(time.Time{})
	ask := t.suspension.Load()
	if ask == nil {
		return false
	}
	held := 0
	defer func() {
		for range held {
			<-t.slots
		}
	}()
	for ; held < cap(t.slots); held++ {
		select {
		case t.slots <- struct{}{}:
		case <-ask.ctx.Done():
			return false
		}
	}
	r := suspended{err: errors.New("the connection of the client has no file descriptor")}
	if c, ok := t.conn.(interface{ File() (*os.File, error) }); ok {
		var f *os.File
		f, r.err = c.File()
		if r.err == nil {
			r.session = &Session{f, unread}
		} else if errors.Is(r.err, net.ErrClosed) { // the client has gone
			return false
		}
	}
	select {
	case ask.result <- r:
		if r.err != nil {
			t.suspension.CompareAndSwap(ask, nil)
		}
		return r.err == nil
	case <-ask.ctx.Done():
		if r.session != nil {
			r.session.File.Close()
		}
		return false
	}
}
