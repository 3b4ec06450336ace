// Package transport carries the vote, mirror and peer protocols: TCP and TLS 1.3, with certificates at both
// ends. It binds the ports, limits handshakes, authorizes clients by role, and closes a connection at either
// end when the certificate of the other end is no longer accepted. Framing is up to each protocol.
package transport

import (
	"context"
	"crypto/tls"
	"sync/atomic"
	"time"

	"srr/internal/base/clock"
)

const (
	// HandshakeTime bounds the TLS handshake.
	HandshakeTime = 5 * time.Second
	// reverifyInterval is how often the certificate of an open connection is verified again. That costs
	// as much as fifty votes, so it is done neither per message nor in the data path.
	reverifyInterval = 2 * time.Second
)

// Conn is an authenticated connection.
type Conn struct {
	*tls.Conn
	// Name and Role are those of the client. Only a Server sets them.
	Name string
	Role Role

	ctx      context.Context // ends with the connection
	cancel   context.CancelFunc
	rejected atomic.Pointer[error] // why reverify has closed it
}

// newConn returns a connection that is closed when ctx ends.
func newConn(ctx context.Context, conn *tls.Conn) *Conn {
	c := &Conn{Conn: conn}
	c.ctx, c.cancel = context.WithCancel(ctx)
	context.AfterFunc(c.ctx, func() { conn.NetConn().Close() })
	return c
}

// Close never blocks: it sends no close_notify, which would wait behind a stalled write. All protocols
// frame their messages, so they detect a truncation themselves.
func (c *Conn) Close() error {
	defer c.cancel()
	return c.NetConn().Close()
}

// Read returns the verification error if that has closed the connection.
func (c *Conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if err != nil {
		if why := c.rejected.Load(); why != nil {
			err = *why
		}
	}
	return n, err
}

// reverify closes the connection when verify fails. It goes by the local clock, so that the other end
// cannot postpone it by staying silent or by not reading.
func (c *Conn) reverify(verify func(tls.ConnectionState) error) {
	state := c.ConnectionState()
	for range clock.Every(c.ctx, reverifyInterval) {
		if verify(state) == nil {
			continue
		}
		if err := verify(state); err != nil { // the first failure may have straddled a reload
			c.rejected.Store(&err)
			c.Close()
			return
		}
	}
}
