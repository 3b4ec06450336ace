package peers

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/listener"
	"srr/internal/medium/peers/protocol"
	"srr/internal/transport"
)

// drainTimeout is how long subscribers have to receive the last update when the medium ends.
const drainTimeout = 200 * time.Millisecond

// newPublishingServer returns the server for all addresses of this node.
func (s *session) newPublishingServer() *transport.Server {
	server := s.newServer()
	for _, alpn := range []string{protocolRecords, protocolRelay} {
		server.Handle(alpn, transport.Node, func(_ context.Context, conn *transport.Conn) error {
			return s.serveConn(conn, alpn, &s.publishing)
		})
	}
	if s.Connections != nil {
		server.Handle(protocolConnections, transport.Node, s.receiveConnections)
	}
	return server
}

// serve accepts connections until ctx ends or the listener fails.
func (s *session) serve(ctx context.Context, l net.Listener) error {
	lingering, end := context.WithCancel(context.WithoutCancel(ctx))
	defer end()
	defer listener.CloseWith(ctx, l)()
	return s.server.Serve(lingering, drainingListener{l, &s.publishing})
}

// drainingListener lets the publishers finish before it reports that it was closed.
type drainingListener struct {
	net.Listener
	publishing *publishers
}

// Accept implements net.Listener.
func (l drainingListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if errors.Is(err, net.ErrClosed) {
		l.publishing.finish()
	}
	return c, err
}

// publishers are the connections on which this node publishes or relays, one of each kind per node.
type publishers struct {
	mu    sync.Mutex
	conns map[string]*publisher
}

type publisher struct {
	conn  net.Conn
	ended chan struct{}
}

// enter registers c and closes the previous connection under key: its node has lost it, or it would not open another.
func (ps *publishers) enter(key string, c net.Conn) (leave func()) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	if old := ps.conns[key]; old != nil {
		old.conn.Close()
	} else if ps.conns == nil {
		ps.conns = map[string]*publisher{}
	}
	p := &publisher{c, make(chan struct{})}
	ps.conns[key] = p
	return func() { close(p.ended) }
}

func (ps *publishers) finish() {
	ps.mu.Lock()
	all := slices.Collect(maps.Values(ps.conns))
	ps.mu.Unlock()
	late := time.After(drainTimeout)
	for _, p := range all {
		select {
		case <-p.ended:
		case <-late:
			return
		}
	}
}

// serveConn serves one connection.
func (s *session) serveConn(conn *transport.Conn, alpn string, publishing *publishers) error {
	name := conn.Name
	_ = conn.SetDeadline(time.Now().Add(transport.HandshakeTime)) // a closed connection fails the next call
	hello, err := protocol.ReadHello(conn)
	if err != nil {
		return err
	}
	_ = conn.SetDeadline(time.Time{})
	if alpn == protocolRecords {
		defer publishing.enter(name, conn)()
		return s.publish(conn, name, hello)
	}
	to := s.named(hello.To)
	if to.ID == 0 {
		return fmt.Errorf("%s asks for %.32q, which is not a peer", name, hello.To)
	}
	defer publishing.enter(name+" "+to.Name, conn)()
	return s.relay(conn, to)
}

// publish streams this node's records to a subscriber and sends it heartbeats.
func (s *session) publish(conn *transport.Conn, name string, hello protocol.Hello) error {
	unlisted := false
	report := func(is bool) {
		text := ""
		if is {
			text = name + " is a node of this cluster, but is not listed in this node's peers, so its records are not received"
		}
		if is != unlisted {
			unlisted = is
			s.Fault(name+" unlisted", text)
		}
	}
	defer report(false)
	s.post(s.ctx, func(now time.Duration) { s.core.HandleSubscriber(now, s.named(name).ID, hello) })
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	go func() { // the subscriber sends nothing more; read only to detect the close
		_, _ = conn.Read(make([]byte, 1))
		cancel()
	}()
	if hello.Address.IsValid() {
		pulse, err := newHeartbeatAuth(conn)
		if err != nil {
			return err
		}
		s.running.Go(func() { s.sendHeartbeats(ctx, pulse, s.ownAddress(conn), net.UDPAddrFromAddrPort(hello.Address)) })
	}
	var sent *protocol.Snapshot
	var announced *peerList
	for {
		var b []byte
		if l := s.list.Load(); l != announced {
			p := s.named(name)
			report(p.ID == 0 && name != s.Self.Name)
			announced, b = l, s.hello(p).Bytes()
		}
		over, e := ctx.Err() != nil, s.published.Load()
		if _, err := conn.Write(e.snapshot.AppendUpdate(b, sent)); err != nil || over {
			return err
		}
		sent = e.snapshot
		select {
		case <-e.replaced:
		case <-clock.Next(protocol.KeepAlive):
		case <-ctx.Done():
		}
	}
}

// sendHeartbeats uses the link of the stream, so that the subscriber notices when that fails.
func (s *session) sendHeartbeats(ctx context.Context, pulse *protocol.HeartbeatAuth, from netip.AddrPort, to net.Addr) {
	for range clock.Every(ctx, s.Heartbeat) {
		if socket, open := s.datagrams.Load(from); open {
			_, _ = socket.(net.PacketConn).WriteTo(pulse.Next(s.Self.ID), to) // a lost heartbeat triggers a probe
		}
	}
}

// relay forwards a connection to a peer that the caller cannot reach directly. Both endpoints time out an idle stream,
// so the relay needs no timeout.
func (s *session) relay(conn net.Conn, to Peer) error {
	ctx, cancel := context.WithCancel(s.ctx)
	defer cancel()
	other, err := s.connect(ctx, to, Peer{})
	if err != nil {
		return err
	}
	go func() {
		_, _ = io.Copy(other, conn)
		cancel()
	}()
	_, err = io.Copy(conn, other)
	return err
}
