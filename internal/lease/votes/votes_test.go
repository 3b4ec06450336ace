package votes

import (
	"bufio"
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/base/sockets"
	"srr/internal/identity"
	"srr/internal/journal"
	"srr/internal/lease"
	"srr/internal/pki/pkitest"
	"srr/internal/transport/porttest"
)

var (
	began   = time.Now()
	address = netip.MustParseAddrPort("127.0.0.1:7070")
)

func sinceStart() time.Duration { return time.Since(began) }

// node is a voter and a proposer with real sockets, certificates and disks.
type node struct {
	t        *testing.T
	name     string
	identity *identity.Store
	dir      string
	address  netip.AddrPort

	store   *journal.Store
	voter   *DurableVoter
	stop    context.CancelFunc
	serving sync.WaitGroup
	client  *Client

	mu       sync.Mutex
	proposer *lease.Proposer
}

// start starts the node on the listener's address.
func (n *node) start(l net.Listener, file []lease.Member) {
	log := slog.New(slog.NewTextHandler(n.t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug})).With("at", n.name)
	store, found, err := journal.Open(n.dir, log, journal.OSDisk{})
	if err != nil {
		n.t.Fatal(err)
	}
	n.store = store
	n.voter = NewDurableVoter(DurableVoterOptions{Store: store, Found: found.Values, Damaged: found.Damaged > 0, File: file, Clock: sinceStart, Log: log})
	ctx, cancel := context.WithCancel(context.Background())
	n.stop = cancel
	n.serving.Go(func() {
		if err := NewServer(n.voter, sockets.Host{}, n.identity, log).Serve(ctx, l); err != nil {
			n.t.Error(err)
		}
	})
	n.mu.Lock()
	defer n.mu.Unlock()
	n.proposer = lease.NewProposer(n.name, uint64(sinceStart())<<8, lease.Set{Members: file})
	n.client = NewClient(n.name, n.voter, sockets.Host{}, n.identity, func(_ context.Context, from string, answers []lease.Response) {
		for i := range answers {
			n.do(func() { n.proposer.HandleResponse(sinceStart(), from, &answers[i]) })
		}
	}, log)
	n.serving.Go(func() {
		for ctx.Err() == nil {
			n.do(func() { n.proposer.Tick(sinceStart()) })
			clock.Pause(ctx, 10*time.Millisecond)
		}
	})
}

// do runs f on the proposer, and sends the resulting requests.
func (n *node) do(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
	n.client.Send(n.proposer.Envelopes())
}

func (n *node) end() {
	n.stop()
	n.client.Close()
	n.serving.Wait()
	if err := n.store.Close(context.Background()); err != nil {
		n.t.Error(err)
	}
}

// await polls until ok is true. It allows for a busy machine.
func (n *node) await(what string, ok func() bool) {
	n.t.Helper()
	for end := time.Now().Add(30 * time.Second); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		done := false
		n.do(func() { done = ok() })
		if done {
			return
		}
	}
	n.t.Fatalf("%s: not within half a minute: %s", n.name, what)
}

func listen(t *testing.T, at string) (net.Listener, netip.AddrPort) {
	l, err := net.Listen("tcp", at)
	if err != nil {
		t.Fatal(err)
	}
	return l, netip.MustParseAddrPort(l.Addr().String())
}

// trio starts three voters, and bootstraps their set.
func trio(t *testing.T, pki *pkitest.PKI) []*node {
	var nodes []*node
	var listeners []net.Listener
	var file []lease.Member
	for i, name := range []string{"n1", "n2", "pi"} {
		l, at := listen(t, porttest.Reserve(t).String()) // a node may stop and start again
		nodes = append(nodes, &node{t: t, name: name, identity: pki.Store(name, routerid.ID(i+1)), dir: t.TempDir(), address: at})
		listeners, file = append(listeners, l), append(file, lease.Member{Node: name, Address: at})
	}
	for i, n := range nodes {
		n.start(listeners[i], file)
	}
	nodes[0].do(func() {
		if err := nodes[0].proposer.Change(sinceStart(), file); err != nil {
			t.Fatal(err)
		}
	})
	nodes[0].await("a set of voters", func() bool { return nodes[0].proposer.Set().Version == 1 })
	return nodes
}

// TestLease: over real connections and disks, one node holds a service at a time, another gets it after the release,
// and a restarted voter remembers its promises.
func TestLease(t *testing.T) {
	nodes := trio(t, pkitest.New(t, "shop"))
	a, b, pi := nodes[0], nodes[1], nodes[2]
	wish := lease.ClaimSpec{Services: []string{"ledger"}, Length: 10 * time.Second}
	var first, second *lease.Claim
	a.do(func() { first = a.proposer.Claim(sinceStart(), wish) })
	a.await("the lease", func() bool { return first.Held(sinceStart()) })
	b.do(func() { second = b.proposer.Claim(sinceStart(), wish) })
	b.await("how long to wait", func() bool { wait, known := second.Wait(sinceStart()); return known && wait > 0 })

	pi.end()
	l, _ := listen(t, pi.address.String())
	pi.start(l, nil)
	if h := pi.voter.voter.Head(); h.Set.Version != 1 || len(pi.voter.voter.Entries()) != 1 {
		t.Errorf("after a restart the voter has set %d and %v", h.Set.Version, pi.voter.voter.Entries())
	}

	a.do(func() { first.Release(sinceStart()) })
	a.await("nothing left", func() bool { return first.End() == lease.Released })
	b.do(func() { second.Refresh(sinceStart(), nil) })
	b.await("the lease", func() bool { return second.Held(sinceStart()) })
	if epoch := second.Entries()[0].Record.Epoch; epoch != 2 {
		t.Errorf("epoch %d, want 2", epoch)
	}
	for _, n := range nodes {
		n.end()
	}
}

// TestStrangers: a client without a node certificate of this cluster, with another protocol, or with invalid messages
// is rejected without affecting the others.
func TestStrangers(t *testing.T) {
	pki := pkitest.New(t, "shop")
	nodes := trio(t, pki)
	n2 := nodes[1].identity.ClientTLSByName("n1")
	n2.NextProtos = []string{Protocol}
	if _, err := tls.Dial("tcp", nodes[0].address.String(), nodes[1].identity.ClientTLSByName("pi")); err == nil || !strings.Contains(err.Error(), "node n1 answered, want pi") {
		t.Errorf("n1 passes for pi: %v", err)
	}
	web := n2.Clone()
	web.NextProtos = []string{"http/1.1"}
	user := pki.Client(pki.User("eve", identity.Operator))
	user.NextProtos = []string{Protocol}
	other := pkitest.New(t, "shop").Store("n2", 2).ClientTLSByName("n1")
	other.NextProtos = []string{Protocol}
	other.VerifyConnection = nil

	for range 100 { // idle connections
		silent, err := net.Dial("tcp", nodes[0].address.String())
		if err != nil {
			t.Fatal(err)
		}
		defer silent.Close()
	}
	good := (&lease.Request{Kind: lease.Read}).Encode(nil)
	for name, try := range map[string]struct {
		config  *tls.Config
		message []byte
		heard   bool
	}{
		"a node":                         {n2, good, true},
		"a node with another protocol":   {web, good, false},
		"a user":                         {user, good, false},
		"a node of another CA":           {other, good, false},
		"a node that sends nonsense":     {n2, []byte("GET / HTTP/1.1"), false},
		"a node that announces too much": {n2, nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			conn, err := tls.Dial("tcp", nodes[0].address.String(), try.config)
			if err != nil {
				if try.heard {
					t.Fatal(err)
				}
				return
			}
			defer conn.Close()
			w := bufio.NewWriter(conn)
			if try.message == nil {
				w.Write([]byte{0xff, 0, 0, 0, 1})
			} else if err := write(w, func(b []byte) []byte { return append(b, try.message...) }); err != nil {
				t.Fatal(err)
			}
			w.Flush()
			_ = conn.SetReadDeadline(time.Now().Add(30 * time.Second))
			b, err := read(bufio.NewReader(conn))
			if heard := err == nil && len(b) > 0; heard != try.heard {
				t.Errorf("answered: %v (%v)", heard, err)
			}
			if ne, ok := err.(net.Error); ok && ne.Timeout() {
				t.Error("the connection is left open")
			}
		})
	}
	claim := (*lease.Claim)(nil)
	nodes[1].do(func() {
		claim = nodes[1].proposer.Claim(sinceStart(), lease.ClaimSpec{Services: []string{"x"}, Length: lease.MaxLength})
	})
	nodes[1].await("the lease", func() bool { return claim.Held(sinceStart()) })
	for _, n := range nodes {
		n.end()
	}
}
