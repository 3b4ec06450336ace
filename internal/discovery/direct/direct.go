// Package direct is the medium for networks without OSPF: nodes talk to each other, records over TLS and
// heartbeats by UDP. It has the sockets and the clock; package peers decides.
package direct

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/discovery"
	"srr/internal/discovery/peers"
	"srr/internal/transport"
)

// Peer is a node of the cluster.
type Peer struct {
	Name    string
	ID      routerid.ID
	Address netip.AddrPort
}

// Identity has the certificates of this node.
type Identity interface {
	HasNodeCertificate() bool
	Revoked() bool
	MemberRevoked(node string) bool
	transport.Identity
}

// Gateway asks the default gateway whether it is there.
type Gateway interface {
	Ask()
	Close() error
}

// Options of a Medium.
type Options struct {
	Cluster   string
	Self      Peer
	Others    []Peer
	Heartbeat time.Duration
	Identity  Identity
	Network   Network // nil: that of this host
	// Gateway opens one, which calls answered with the gateway's address, or with an invalid one where
	// there is none to ask.
	Gateway func(answered func(netip.Addr)) (Gateway, error)
	// LAN reports whether an interface with addresses of services has its carrier; nil: there is none.
	LAN func() bool
	// Unplugged reports that the interface of the address of Self has no carrier; nil: it has.
	Unplugged func() bool
	// Addressed reports whether this host has the address of Self; nil: it has.
	Addressed func() bool
	// PKIHandler answers what nodes ask by HTTP at the same address. While Guests says so, it also answers
	// those who have no certificate yet. Both may be nil.
	PKIHandler http.Handler
	Guests     func() bool
	// Fault says what is wrong between this node and another one, or with "" that nothing is any more.
	Fault func(node, text string)
	Log   *slog.Logger
}

// Medium implements discovery.Medium. The goroutine of Run owns the core; all others hand it functions.
type Medium struct {
	Options
	all       map[string]netip.AddrPort // the peers, as a hello has them
	inbox     chan func(now time.Duration)
	wanted    chan []discovery.Record // the last of Set
	published atomic.Pointer[publication]

	core      *peers.Core
	streams   map[routerid.ID]context.CancelFunc
	verifiers sync.Map // of each router ID, what proves its heartbeats
}

// publication is what this node says, until there is another one.
type publication struct {
	snapshot *peers.Snapshot
	replaced chan struct{}
}

var _ discovery.Medium = (*Medium)(nil)

// New returns a medium, which opens nothing yet.
func New(o Options) *Medium {
	if o.Network == nil {
		o.Network = host{}
	}
	m := &Medium{
		Options: o, all: map[string]netip.AddrPort{o.Self.Name: o.Self.Address}, streams: map[routerid.ID]context.CancelFunc{},
		inbox: make(chan func(time.Duration), 256), wanted: make(chan []discovery.Record, 1),
	}
	var others []routerid.ID
	for _, p := range o.Others {
		m.all[p.Name], others = p.Address, append(others, p.ID)
	}
	m.core = peers.New(peers.Options{Cluster: o.Cluster, Self: o.Self.ID, Others: others, Heartbeat: o.Heartbeat})
	m.published.Store(&publication{m.core.Snapshot(), make(chan struct{})})
	return m
}

// Set implements discovery.Medium.
func (m *Medium) Set(records []discovery.Record) {
	for {
		select {
		case m.wanted <- records:
			return
		case <-m.wanted:
		}
	}
}

// retryEvery is how often the medium tries to begin.
const retryEvery = 500 * time.Millisecond

// Run implements discovery.Medium. When it returns, subscribers have got the last that was said.
func (m *Medium) Run(ctx context.Context, sink func(discovery.Event)) error {
	for last := ""; ; {
		listened, err := m.session(ctx, sink)
		if ctx.Err() != nil {
			return nil
		}
		if listened || err.Error() != last {
			last = err.Error()
			m.core.ListenFailed(err)
			m.step(ctx, nil, sink)
		}
		select {
		case <-time.After(retryEvery):
		case <-ctx.Done():
			return nil
		}
	}
}

// session is the medium from when its sockets are open until one of them fails.
type session struct {
	*Medium
	ctx       context.Context
	datagrams net.PacketConn
	gateway   Gateway
	running   sync.WaitGroup
}

func (m *Medium) session(ctx context.Context, sink func(discovery.Event)) (listened bool, err error) {
	if err := m.checkCertificate(); err != nil {
		return false, err
	}
	if err := m.checkOwnAddress(ctx); err != nil {
		return false, err
	}
	l, datagrams, err := m.Network.Listen(m.Self.Address)
	if err != nil {
		return false, fmt.Errorf("listen for peers: %w", err)
	}
	defer l.Close()
	s := &session{Medium: m, datagrams: datagrams}
	ctx, end := context.WithCancelCause(ctx)
	defer s.running.Wait()
	defer datagrams.Close()
	defer end(nil)
	s.ctx = ctx
	if s.gateway, err = m.Gateway(s.gatewayAnswered); err != nil {
		return false, err
	}
	defer s.gateway.Close()
	s.running.Go(func() { end(fmt.Errorf("listen for peers: %w", s.serve(l))) })
	s.running.Go(func() { end(fmt.Errorf("listen for heartbeats: %w", s.receiveHeartbeats())) })
	s.running.Go(func() {
		for range clock.Every(ctx, time.Second) {
			if err := m.checkCertificate(); err != nil {
				end(err)
			}
			for _, p := range m.Others { // one that knows of its revocation does not listen any more
				if m.Identity.MemberRevoked(p.Name) {
					m.post(ctx, func(now time.Duration) { m.core.Revoked(now, p.ID) })
				}
			}
		}
	})
	s.running.Go(func() { end(m.watchAddress(ctx)) })
	m.core.Listening(clock.SinceBoot())
	s.loop(sink)
	return true, context.Cause(ctx)
}

// HowToEnrol is the way out for a node without a certificate.
const HowToEnrol = "srrd init --peers … on the first node prints the command that enrolls this node"

// checkCertificate says why no peer would take this node's word; they would start what it runs.
func (m *Medium) checkCertificate() error {
	switch {
	case !m.Identity.HasNodeCertificate():
		return errors.New("this node has no certificate: " + HowToEnrol)
	case m.Identity.Revoked():
		return errors.New("the certificate of this node was revoked")
	}
	return nil
}

func (s *session) loop(sink func(discovery.Event)) {
	timer := time.NewTimer(0)
	defer func() { timer.Stop() }()
	for {
		select {
		case f := <-s.inbox:
			f(clock.SinceBoot())
		case records := <-s.wanted:
			s.core.Set(records)
		case <-timer.C:
		case <-s.ctx.Done():
			return
		}
		for range len(s.inbox) { // no host is lost whose answer is waiting here
			(<-s.inbox)(clock.SinceBoot())
		}
		s.step(s.ctx, s.do, sink)
		// Each heartbeat puts the deadline off, and for a timer that was reset Go wakes up at its old time, too.
		timer.Stop()
		timer = time.NewTimer(s.core.Deadline() - clock.SinceBoot())
	}
}

// step lets the core decide. Others hear a record no later than its echo is told. Between two sessions
// there is nothing to do: all streams have ended with theirs.
func (m *Medium) step(ctx context.Context, do func(peers.Action), sink func(discovery.Event)) {
	events, actions := m.core.Step(clock.SinceBoot())
	if old := m.published.Load(); old.snapshot != m.core.Snapshot() {
		m.published.Store(&publication{m.core.Snapshot(), make(chan struct{})})
		close(old.replaced)
	}
	for _, a := range actions {
		if do != nil {
			do(a)
		}
	}
	for _, e := range events {
		if ctx.Err() == nil {
			sink(e)
		}
	}
}

func (s *session) do(a peers.Action) {
	switch a.Do {
	case peers.Probe:
		s.running.Go(func() { s.probe(s.peer(a.Peer)) })
	case peers.Subscribe:
		ctx, cancel := context.WithCancel(s.ctx)
		s.streams[a.Peer] = cancel
		s.running.Go(func() { s.subscribe(ctx, cancel, s.peer(a.Peer), s.peer(a.Via)) })
	case peers.Disconnect:
		s.streams[a.Peer]()
	case peers.ProbeGateway:
		s.running.Go(s.gateway.Ask)
	case peers.CheckLAN:
		s.running.Go(s.checkLAN)
	}
}

// post hands the core a fact, unless what it is about has ended by then.
func (m *Medium) post(ctx context.Context, fact func(now time.Duration)) {
	select {
	case m.inbox <- func(now time.Duration) {
		if ctx.Err() == nil {
			fact(now)
		}
	}:
	case <-ctx.Done():
	}
}

// peer returns the zero value for a node that is none.
func (m *Medium) peer(id routerid.ID) Peer {
	for _, p := range m.Others {
		if p.ID == id {
			return p
		}
	}
	return Peer{}
}

func (m *Medium) named(name string) Peer {
	for _, p := range m.Others {
		if p.Name == name {
			return p
		}
	}
	return Peer{}
}

func (s *session) gatewayAnswered(a netip.Addr) {
	id := peers.Carrier
	if a.Is4() {
		id = routerid.FromAddr(a)
	}
	s.post(s.ctx, func(now time.Duration) { s.core.GatewayAnswered(now, id) })
}

func (s *session) checkLAN() {
	carrier, unplugged := s.LAN != nil && s.LAN(), s.Unplugged != nil && s.Unplugged()
	s.post(s.ctx, func(time.Duration) { s.core.LANAnswered(carrier, unplugged) })
}
