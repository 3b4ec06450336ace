package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/listener"
	"srr/internal/base/sockets"
)

// Identity is the subset of identity.Store that the transport uses. Only the store verifies certificates.
type Identity interface {
	ServerTLS(protocols ...string) *tls.Config
	ClientTLSByName(node string) *tls.Config
	Node(tls.ConnectionState) (name string, ok bool)
	Member(tls.ConnectionState) (name string, ok bool)
	Renewed(tls.ConnectionState) tls.ConnectionState
}

// Role classifies a client by its certificate. Roles combine to sets with |.
type Role uint8

// The roles.
const (
	Node    Role = 1 << iota
	Witness      // a member that only votes
	Guest        // any other client: a user, a console, or one without a certificate
)

// Handler serves a connection, which is closed when it returns.
type Handler func(context.Context, *Conn) error

// protocolHTTP is also assumed for a client that names no protocol.
const protocolHTTP = "http/1.1"

type route struct {
	admits Role
	serve  Handler
}

// Server serves the protocols of one port. It is configured before Run or Serve.
type Server struct {
	// Guests reports whether protocols that admit a Guest do so now; nil: never.
	Guests func() bool
	// Links and Member make Run serve at the other addresses of that member, too.
	Links  Links
	Member string

	purpose   string
	identity  Identity
	log       *slog.Logger
	protocols []string // in the order of preference
	routes    map[string]route
	limiter   handshakeLimiter
	guests    handshakeLimiter // apart from limiter, so that idle guests cannot displace the handshakes of members
	network   sockets.Network
	binding   atomic.Pointer[Binding]
}

// NewServer returns a server without protocols. Purpose names the port in messages, as in "votes".
func NewServer(purpose string, network sockets.Network, id Identity, log *slog.Logger) *Server {
	s := &Server{purpose: purpose, identity: id, log: log, routes: map[string]route{}, network: network}
	s.binding.Store(&Binding{})
	return s
}

// Handle serves a protocol (ALPN) to clients with one of the roles.
func (s *Server) Handle(protocol string, admits Role, h Handler) {
	s.protocols, s.routes[protocol] = append(s.protocols, protocol), route{admits, h}
}

// HandleHTTP serves HTTP/1.1 to clients with one of the roles.
func (s *Server) HandleHTTP(admits Role, h http.Handler) {
	s.Handle(protocolHTTP, admits, func(ctx context.Context, c *Conn) error { return serveHTTP(ctx, c.Conn, h) })
}

// acceptPause follows a failed accept, such as for lack of file descriptors.
const acceptPause = 100 * time.Millisecond

// Serve accepts connections until ctx ends or the listener is closed. It closes the listener and all
// connections, and waits for their handlers.
func (s *Server) Serve(ctx context.Context, l net.Listener) error {
	var serving sync.WaitGroup
	defer serving.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer listener.CloseWith(ctx, l)()
	for {
		raw, err := l.Accept()
		switch {
		case ctx.Err() != nil:
			if err == nil {
				raw.Close()
			}
			return nil
		case errors.Is(err, net.ErrClosed):
			return err
		case err != nil:
			s.log.Warn("cannot accept a connection", "what", s.purpose, "err", err)
			clock.Pause(ctx, acceptPause)
			continue
		}
		s.limiter.add(raw)
		serving.Go(func() {
			if err := s.serve(ctx, raw); err != nil && ctx.Err() == nil {
				s.log.Debug("a connection has ended", "what", s.purpose, "from", raw.RemoteAddr(), "err", err)
			}
		})
	}
}

// serve authorizes a client and runs its handler. A guest counts against the limit for guests for as long as it stays.
func (s *Server) serve(ctx context.Context, raw net.Conn) error {
	defer s.limiter.remove(raw)
	sockets.SetUserTimeout(raw, userTimeout)
	c := newConn(ctx, tls.Server(newGathering(raw), s.identity.ServerTLS(s.protocols...)))
	defer c.Close()
	_ = raw.SetDeadline(time.Now().Add(HandshakeTime)) // a closed connection fails the handshake
	if err := c.Handshake(); err != nil {
		return err
	}
	_ = raw.SetDeadline(time.Time{})
	state := c.ConnectionState()
	protocol := state.NegotiatedProtocol
	if protocol == "" {
		protocol = protocolHTTP
	}
	c.Name, c.Role = s.identify(state)
	r := s.routes[protocol]
	if r.admits&c.Role == 0 || c.Role == Guest && (s.Guests == nil || !s.Guests()) {
		return fmt.Errorf("the client's certificate does not permit %s", protocol)
	}
	s.limiter.remove(raw)
	if c.Role == Guest {
		s.guests.add(raw)
		defer s.guests.remove(raw)
	} else {
		go c.reverify(func(state tls.ConnectionState) error {
			if _, role := s.identify(s.identity.Renewed(state)); role != c.Role {
				return fmt.Errorf("the certificate of %s is no longer accepted", c.Name)
			}
			return nil
		})
	}
	return r.serve(ctx, c)
}

func (s *Server) identify(state tls.ConnectionState) (string, Role) {
	if name, ok := s.identity.Node(state); ok {
		return name, Node
	}
	if name, ok := s.identity.Member(state); ok {
		return name, Witness
	}
	return "", Guest
}
