package peers_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"srr/internal/base/clock"
	"srr/internal/identity"
	"srr/internal/medium"
	"srr/internal/medium/mediumtest"
	"srr/internal/medium/peers"
	"srr/internal/pki/pkitest"
	"srr/internal/service"
)

// network is nodes on loopback. Each has an address for its peers that is not the one where it listens,
// so that no test needs a port that another program could take.
type network struct {
	t     *testing.T
	peers []peers.Peer
	certs []*identity.Store

	mu      sync.Mutex
	nodes   [mediumtest.Nodes]node
	blocked map[[2]int]bool
	moved   map[int]bool      // nodes whose host does not have their address
	faults  map[string]string // by reporting node and subject
}

type node struct {
	off       bool
	listener  net.Listener
	datagrams net.PacketConn
}

func newNetwork(t *testing.T) *network {
	n := &network{t: t, blocked: map[[2]int]bool{}, moved: map[int]bool{}, faults: map[string]string{}}
	pki := pkitest.New(t, "main")
	for i := range mediumtest.Nodes {
		p := peers.Peer{Name: fmt.Sprint("n", i), ID: mediumtest.ID(i), Address: netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 1}), uint16(1+i))}
		n.peers, n.certs = append(n.peers, p), append(n.certs, pki.Store(p.Name, p.ID))
	}
	return n
}

func (n *network) Medium(i int) medium.Medium {
	o := peers.Options{
		Cluster: "main", Self: n.peers[i], Heartbeat: 500 * time.Millisecond, Identity: n.certs[i], Network: host{n, i}, SinceBoot: clock.SinceBoot, Log: slog.New(slog.DiscardHandler),
		Gateway: func(answered func(netip.Addr)) (peers.Gateway, error) { return gateway(answered), nil },
		Addressed: func() bool {
			n.mu.Lock()
			defer n.mu.Unlock()
			return !n.moved[i]
		},
		Fault: func(about, text string) {
			n.mu.Lock()
			defer n.mu.Unlock()
			n.faults[fmt.Sprint("n", i, " ", about)] = text
		},
	}
	for k, p := range n.peers {
		if k != i {
			o.Others = append(o.Others, p)
		}
	}
	return peers.New(o)
}

func (n *network) Go(_ int, f func()) { go f() }

func (n *network) Crash(i int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.nodes[i].off = true
	n.nodes[i].listener.Close()
}

func (n *network) Restore(i int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.nodes[i].off = false
}

// way returns the node at an address, unless packets get lost.
func (n *network) way(from int, to netip.AddrPort) (node, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	i := int(to.Port() - 1)
	return n.nodes[i], !n.nodes[i].off && !n.nodes[from].off && !n.blocked[[2]int{from, i}] && !n.blocked[[2]int{i, from}]
}

func (n *network) fault(key string) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.faults[key]
}

type gateway func(netip.Addr)

func (g gateway) Ask(bool)   { g(netip.Addr{}) }
func (gateway) Close() error { return nil }

// host is the network as one node has it.
type host struct {
	*network
	i int
}

func (h host) Listen(at netip.AddrPort) (net.Listener, error) { return h.ListenFree(at) }

// ListenFree also opens the socket that ListenUDP returns.
func (h host) ListenFree(netip.AddrPort) (net.Listener, error) {
	l, _, err := h.listen()
	return l, err
}

func (h host) ListenUDP(netip.AddrPort) (net.PacketConn, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return translating{h.nodes[h.i].datagrams, h}, nil
}

func (h host) listen() (l net.Listener, datagrams net.PacketConn, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.nodes[h.i].off {
		return nil, nil, errors.New("it is off")
	}
	if l, err = net.Listen("tcp", "127.0.0.1:0"); err == nil {
		datagrams, err = net.ListenPacket("udp", "127.0.0.1:0")
	}
	h.nodes[h.i] = node{listener: &listener{Listener: l}, datagrams: datagrams}
	return h.nodes[h.i].listener, translating{datagrams, h}, err
}

// listener remembers that it was closed: its port may be reused by another process then.
type listener struct {
	net.Listener
	mu     sync.RWMutex
	closed bool
}

func (l *listener) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	return l.Listener.Close()
}

func (h host) Dial(ctx context.Context, _ *net.Dialer, _, address string) (net.Conn, error) {
	to := netip.MustParseAddrPort(address)
	there, passes := h.way(h.i, to)
	if !passes {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	l, _ := there.listener.(*listener)
	if l == nil {
		return nil, syscall.ECONNREFUSED
	}
	l.mu.RLock()
	defer l.mu.RUnlock()
	if l.closed {
		return nil, syscall.ECONNREFUSED
	}
	return new(net.Dialer).DialContext(ctx, "tcp", l.Addr().String())
}

type translating struct {
	net.PacketConn
	host host
}

func (t translating) WriteTo(b []byte, to net.Addr) (int, error) {
	if there, passes := t.host.way(t.host.i, to.(*net.UDPAddr).AddrPort()); passes && there.datagrams != nil {
		return t.PacketConn.WriteTo(b, there.datagrams.LocalAddr())
	}
	return len(b), nil
}

func TestConformance(t *testing.T) { mediumtest.Run(t, newNetwork(t)) }

const patience = 30 * time.Second

func record(i int) medium.Record {
	return medium.Record{
		Author: mediumtest.ID(i), Nonce: 1, Version: medium.Version{Incarnation: 1, Counter: 1},
		Instance: &medium.Instance{Service: "web", State: service.Started},
	}
}

func observeAll(t *testing.T, n *network) (all []*mediumtest.Observer) {
	for i := range mediumtest.Nodes {
		all = append(all, mediumtest.Observe(t, n, i))
		all[i].Set(record(i))
	}
	return all
}

func TestThroughAThird(t *testing.T) {
	n := newNetwork(t)
	n.blocked[[2]int{0, 1}] = true
	r := record(1)
	observeAll(t, n)[0].Wait("the record, and a suspect", patience, func(v *mediumtest.View) bool {
		return v.Has(r.Key(), r.Version) && v.Reachable[r.Author].State == medium.ReachSuspect
	})
}

// TestOtherCA: a node of another cluster at the address of a peer is a host whose srrd is silent.
func TestOtherCA(t *testing.T) {
	n := newNetwork(t)
	n.certs[1] = pkitest.New(t, "main").Store("n1", mediumtest.ID(1))
	good, bad := record(2), record(1)
	o := observeAll(t, n)[0]
	o.Wait("both hosts", patience, func(v *mediumtest.View) bool { return v.Has(good.Key(), good.Version) && v.Reaches(bad.Author) })
	for end := time.Now().Add(patience); !strings.Contains(n.fault("n0 n1"), "no connection to n1"); <-time.After(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("the fault is %q", n.fault("n0 n1"))
		}
	}
	o.Wait("nothing of the stranger", 0, func(v *mediumtest.View) bool { return !v.Has(bad.Key(), bad.Version) })
}

// TestLastUpdateIsDelivered: the last update before a node ends is delivered. It may report that srrd is detached.
func TestLastUpdateIsDelivered(t *testing.T) {
	all := observeAll(t, newNetwork(t))
	r := record(0)
	all[1].Wait("the first record", patience, func(v *mediumtest.View) bool { return v.Has(r.Key(), r.Version) })
	r.Version.Counter++
	all[0].Set(r)
	all[0].Wait("the echo", patience, func(v *mediumtest.View) bool { return v.Has(r.Key(), r.Version) })
	all[0].Stop()
	all[1].Wait("the last record, and its end", patience, func(v *mediumtest.View) bool {
		for _, e := range v.Events {
			if e == (medium.Gone{Key: r.Key(), Version: r.Version}) {
				return true
			}
		}
		return false
	})
}

func (n *network) move(i int, so bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.moved[i] = so
}

// downs counts how often a medium has gone down for lack of its address.
func downs(v *mediumtest.View) (count int) {
	for _, e := range v.Events {
		if down, ok := e.(medium.Down); ok && strings.Contains(down.Err.Error(), "no interface of this host has") {
			count++
		}
	}
	return count
}

// TestWithoutOwnAddress: a clone, and a host that DHCP has renumbered, reach peers that cannot reach them.
func TestWithoutOwnAddress(t *testing.T) {
	t.Parallel()
	n := newNetwork(t)
	n.move(0, true)
	all, r := observeAll(t, n), record(1)
	all[0].Wait("the medium to stay down", patience, func(v *mediumtest.View) bool { return downs(v) == 1 && !v.Has(r.Key(), r.Version) })
	n.move(0, false)
	all[0].Wait("a record", patience, func(v *mediumtest.View) bool { return v.Has(r.Key(), r.Version) })
	n.move(0, true)
	all[0].Wait("the medium to go down", patience, func(v *mediumtest.View) bool { return downs(v) == 2 })
}

// TestOwnAddressGoesWithThePeers: a network manager removes it from a link whose other end is switched off.
func TestOwnAddressGoesWithThePeers(t *testing.T) {
	t.Parallel()
	n := newNetwork(t)
	n.move(0, true)
	for i := 1; i < mediumtest.Nodes; i++ {
		n.nodes[i].off = true
	}
	o, r := mediumtest.Observe(t, n, 0), record(0)
	o.Set(r)
	o.Wait("the echo", patience, func(v *mediumtest.View) bool { return v.Has(r.Key(), r.Version) && downs(v) == 0 })
}

func TestStalledHandshake(t *testing.T) {
	t.Parallel()
	n := newNetwork(t)
	l, datagrams, err := host{n, 1}.listen() // never accepts
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	defer datagrams.Close()
	mediumtest.Observe(t, n, 0)
	for end := time.Now().Add(patience); !strings.Contains(n.fault("n0 n1"), "handshake times out"); <-time.After(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("the fault is %q", n.fault("n0 n1"))
		}
	}
}
