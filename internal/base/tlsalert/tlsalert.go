// Package tlsalert lets HTTPS clients learn that the server has rejected their certificate.
//
// With TLS 1.3 the server verifies the certificate after the client's handshake has completed, so its alert arrives
// instead of a response. The transport reads it and closes the connection, and a request that is being written
// meanwhile fails with only "use of closed network connection". A retry would eventually see the alert, but a request
// that might have been received must not be sent twice, and one whose body has been read cannot be. So the connection
// itself remembers the alert.
package tlsalert

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"time"
)

// Refused is the error of a request whose server rejects the client's certificate.
type Refused struct{ Alert error }

func (e *Refused) Error() string {
	return "the other side rejects the certificate (" + e.Alert.Error() + "): it has expired, was revoked, or is from a CA that the other side does not trust"
}

// Unwrap returns the TLS alert.
func (e *Refused) Unwrap() error { return e.Alert }

// Transport is an http.Transport that reports rejected certificates. It speaks HTTP/1.1.
type Transport struct{ *http.Transport }

// On wraps t and takes ownership of it. Its TLSClientConfig, DialContext and TLSHandshakeTimeout still apply.
func On(t *http.Transport) Transport {
	dial, handshake, limit := t.DialContext, t.TLSClientConfig.Clone(), t.TLSHandshakeTimeout
	if dial == nil {
		dial = (&net.Dialer{}).DialContext
	}
	t.DialTLSContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		raw, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		config := handshake
		if config.ServerName == "" {
			config = config.Clone()
			config.ServerName, _, _ = net.SplitHostPort(address)
		}
		c := tls.Client(raw, config)
		if err := handshakeWithin(ctx, c, limit); err != nil {
			raw.Close()
			return nil, err
		}
		return &conn{Conn: c, readDone: make(chan struct{})}, nil
	}
	return Transport{t}
}

var errSlow = errors.New("the TLS handshake timed out")

// handshakeWithin runs the TLS handshake with a timeout; 0: none.
func handshakeWithin(ctx context.Context, c *tls.Conn, limit time.Duration) error {
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, limit, errSlow)
		defer cancel()
	}
	err := c.HandshakeContext(ctx)
	if err != nil && context.Cause(ctx) == errSlow {
		return errSlow
	}
	return err
}

// RoundTrip implements http.RoundTripper. It returns a *Refused if the server rejects the certificate.
func (t Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	resp, err := t.Transport.RoundTrip(r)
	if refused, ok := errors.AsType[*Refused](err); ok {
		return nil, refused // without the transport's wrapping
	}
	return resp, err
}

// conn is a connection whose failed writes return the peer's alert. It relies on one goroutine reading from the start,
// as http.Transport does.
type conn struct {
	net.Conn
	received bool          // the peer has sent data
	readDone chan struct{} // closed when reading has failed
	refused  *Refused      // set before readDone is closed
	ended    bool
}

// Read implements net.Conn.
func (c *conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.received = c.received || n > 0
	if err == nil || c.ended {
		return n, err
	}
	c.ended = true
	if e, ok := errors.AsType[*net.OpError](err); ok && e.Op == "remote error" && !c.received {
		c.refused = &Refused{e.Err}
		err = c.refused
	}
	close(c.readDone)
	return n, err
}

// alertWait is how long a failed write waits for the peer's alert to be read.
const alertWait = time.Second

// Write implements net.Conn.
func (c *conn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	if err == nil {
		return n, nil
	}
	select {
	case <-c.readDone:
		if c.refused != nil {
			err = c.refused
		}
	case <-time.After(alertWait):
	}
	return n, err
}
