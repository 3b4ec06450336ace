package peers

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"srr/internal/identity"
	"srr/internal/medium/peers/protocol"
	"srr/internal/transport"
)

// The ALPN protocol IDs.
const (
	protocolRecords = "srr-records/1"
	protocolRelay   = "srr-relay/1"
)

// refusal is an error that recurs until an operator intervenes.
type refusal struct{ error }

func (r refusal) Unwrap() error { return r.error }

var errStalled = errors.New("its host accepts the connection, and the TLS handshake times out: " +
	"srrd there hangs, or the network drops large packets (check the MTU)")

// stalled maps a timeout before a direct peer's first message to errStalled.
func stalled(err error, via Peer) error {
	if via.ID == 0 && errors.Is(err, os.ErrDeadlineExceeded) {
		return errStalled
	}
	return err
}

// subscribe follows the stream of a peer to its end. via is the zero value for a direct connection.
func (s *session) subscribe(ctx context.Context, cancel func(), p, via Peer) {
	err := s.follow(ctx, p, via)
	_, refused := errors.AsType[refusal](err)
	untrusted := refused || isAlert(err)
	refused = untrusted || errors.Is(err, protocol.ErrMalformed)
	s.post(ctx, func(now time.Duration) {
		cancel()
		if (refused || errors.Is(err, errStalled)) && !(s.BesideOSPF && lacksProtocol(err)) {
			s.fault(p.ID, fmt.Sprintf("no connection to %s at %s: %v", p.Name, p.Address, withoutTimestamp(err)))
		} else if s.list.Load().removed(p.ID) {
			s.fault(p.ID, "")
		}
		s.Log.Debug("the stream of a peer has ended", "node", p.Name, "err", err)
		s.core.HandleStreamEnd(now, p.ID, refused)
		if errors.Is(err, identity.ErrRevoked) {
			s.core.Revoked(now, p.ID)
		} else if untrusted {
			s.core.Untrusted(now, p.ID)
		}
	})
}

// withoutTimestamp replaces an error that contains the time of day, which would raise its alarm anew each second.
func withoutTimestamp(err error) error {
	if e, is := errors.AsType[x509.CertificateInvalidError](err); is && e.Reason == x509.Expired {
		return fmt.Errorf("the certificate of %.100q is valid from %s to %s, and its key is not known here: check the clock, or renew it",
			e.Cert.Subject, e.Cert.NotBefore.UTC().Format(time.DateOnly), e.Cert.NotAfter.UTC().Format(time.DateOnly))
	}
	return err
}

// isAlert reports whether the remote end has sent a TLS alert.
func isAlert(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "remote error"
}

// lacksProtocol reports whether the remote end does not serve the requested protocol (RFC 7301, section 3.2).
func lacksProtocol(err error) bool {
	const noApplicationProtocol = tls.AlertError(120)
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Err.Error() == noApplicationProtocol.Error()
}

func (s *session) follow(ctx context.Context, p, via Peer) error {
	raw, err := s.connect(ctx, p, via)
	if err != nil {
		return err
	}
	defer raw.Close()
	hello := s.hello(p)
	if via.ID == 0 {
		hello.Address = s.ownAddress(raw)
		s.paths.Store(p.ID, remoteOf(raw))
	}
	conn, err := s.handshake(ctx, raw, p, protocolRecords, hello)
	if err != nil {
		return stalled(err, via)
	}
	r := bufio.NewReader(conn)
	if hello, err = protocol.ReadHello(r); err != nil {
		return stalled(err, via)
	}
	pulse, err := newHeartbeatAuth(conn)
	if err != nil {
		return err
	}
	proof := &heartbeatVerifier{auth: pulse, stream: ctx}
	s.verifiers.Store(p.ID, proof)
	defer s.verifiers.CompareAndDelete(p.ID, proof)
	s.post(ctx, func(now time.Duration) { s.core.HandleHello(now, p.ID, hello) })
	var compared *peerList // with theirs; nil: one of the lists is new
	for theirs := hello.Peers; ctx.Err() == nil; {
		if l := s.list.Load(); l != compared {
			compared = l
			text := s.listFault(p.ID, theirs)
			s.post(ctx, func(time.Duration) { s.fault(p.ID, text) })
		}
		_ = raw.SetDeadline(time.Now().Add(protocol.Patience)) // a closed connection fails the next call
		u, err := protocol.ReadUpdate(r, s.Cluster, p.ID)
		if err == nil {
			err = s.update(ctx, p, u)
		}
		if err != nil {
			return err
		}
		if u.Peers != nil {
			theirs, compared = u.Peers, nil
		}
	}
	return ctx.Err()
}

// update waits until the core has processed u, so that each peer has at most one update queued.
func (s *session) update(ctx context.Context, p Peer, u protocol.Update) error {
	taken := make(chan error, 1)
	s.post(ctx, func(now time.Duration) { taken <- s.core.HandleUpdate(now, p.ID, u) })
	select {
	case err := <-taken:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// connect returns a connection to a peer, which ends with ctx. A relayed connection is equally secure: TLS is end to
// end.
func (s *session) connect(ctx context.Context, p, via Peer) (net.Conn, error) {
	first := p
	if via.ID != 0 {
		first = via
	}
	limited, cancel := context.WithTimeout(ctx, protocol.Patience)
	defer cancel()
	raw, err := transport.Race(limited, s.addresses(first), s.linkDelay(), s.dial)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { raw.Close() })
	if via.ID == 0 {
		return raw, nil
	}
	conn, err := s.handshake(ctx, raw, via, protocolRelay, protocol.Hello{To: p.Name})
	if err != nil {
		return nil, fmt.Errorf("through %s: %v", via.Name, err) // not wrapped: p has not refused
	}
	return relayed{conn, via.Name}, nil
}

// relayed is a connection through another peer. Its errors do not wrap their causes: a revoked or
// refusing relay says nothing about the peer behind it.
type relayed struct {
	net.Conn
	via string
}

func (r relayed) Read(p []byte) (int, error) {
	n, err := r.Conn.Read(p)
	if err != nil {
		err = fmt.Errorf("through %s: %v", r.via, err)
	}
	return n, err
}

// handshake authenticates a peer and sends the hello. The connection ends with ctx, or with a refusal when the peer's
// certificate is no longer accepted.
func (s *session) handshake(ctx context.Context, raw net.Conn, p Peer, alpn string, hello protocol.Hello) (*transport.Conn, error) {
	config := transport.NodeTLS(s.Identity, p.Name)
	verify := config.VerifyConnection
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if err := verify(state); err != nil {
			return refusal{err}
		}
		return nil
	}
	_ = raw.SetDeadline(time.Now().Add(protocol.Patience)) // a closed connection fails the next call
	conn, err := transport.Client(ctx, raw, config, alpn)
	if err == nil {
		_, err = conn.Write(hello.Bytes())
	}
	return conn, err
}

func (m *Medium) hello(to Peer) protocol.Hello {
	return protocol.Hello{
		Heartbeat: m.Heartbeat, Highest: m.published.Load().snapshot.Highest(to.ID), Process: m.process,
		Peers: m.list.Load().addresses,
	}
}

// differences describes how another node's peer list differs from this node's; "" if they are equal.
func differences(node string, ours, theirs map[string]netip.AddrPort) string {
	both := maps.Clone(ours)
	maps.Copy(both, theirs)
	var all []string
	for _, name := range slices.Sorted(maps.Keys(both)) {
		switch here, there := ours[name], theirs[name]; {
		case !there.IsValid():
			all = append(all, fmt.Sprintf("%.32q is missing there", name))
		case !here.IsValid():
			all = append(all, fmt.Sprintf("%.32q is missing here", name))
		case here != there:
			all = append(all, fmt.Sprintf("%s is at %s there, at %s here", name, netip.AddrPortFrom(there.Addr().WithZone(""), there.Port()), here))
		}
	}
	if all == nil {
		return ""
	}
	return fmt.Sprintf("%s has a different list of peers: %s", node, strings.Join(all, "; "))
}

func newHeartbeatAuth(conn *transport.Conn) (*protocol.HeartbeatAuth, error) {
	state := conn.ConnectionState()
	key, err := state.ExportKeyingMaterial("EXPORTER-SRR-heartbeat", nil, 32)
	return &protocol.HeartbeatAuth{Key: key}, err
}

// heartbeatVerifier authenticates the heartbeats of one stream.
type heartbeatVerifier struct {
	stream context.Context
	mu     sync.Mutex // each address has its own reader
	auth   *protocol.HeartbeatAuth
}

func (v *heartbeatVerifier) fresh(b []byte) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.auth.Fresh(b)
}

// receiveHeartbeats reads until the socket fails. Unauthenticated datagrams are dropped here.
func (s *session) receiveHeartbeats(datagrams net.PacketConn) error {
	b := make([]byte, protocol.HeartbeatSize+1)
	for {
		n, _, err := datagrams.ReadFrom(b)
		if err != nil {
			return err
		}
		id := protocol.Sender(b[:n])
		if p, ok := s.verifiers.Load(id); ok && p.(*heartbeatVerifier).fresh(b[:n]) {
			s.post(p.(*heartbeatVerifier).stream, func(now time.Duration) { s.core.HandleHeartbeat(now, id) })
		}
	}
}
