package votes

import (
	"bufio"
	"context"
	"crypto/tls"
	"log/slog"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"srr/internal/base/sockets"
	"srr/internal/identity"
	"srr/internal/lease"
	"srr/internal/pki/pkitest"
	"srr/internal/transport"
)

// counting counts how often a client's certificate is verified.
type counting struct {
	Identity
	verified atomic.Int64
}

func (c *counting) Node(s tls.ConnectionState) (string, bool) {
	c.verified.Add(1)
	return c.Identity.Node(s)
}

// TestNotVerifiedPerRequest: a verification costs as much as fifty votes.
func TestNotVerifiedPerRequest(t *testing.T) {
	pki := pkitest.New(t, "shop")
	id := &counting{Identity: pki.Store("n1", 1)}
	l, at := listen(t, "127.0.0.1:0")
	go NewServer(slowVoter{}, sockets.Host{}, id, slog.New(slog.DiscardHandler)).Serve(t.Context(), l)
	conn, err := transport.Dial(t.Context(), sockets.Host{}, []netip.AddrPort{at}, pki.Store("n2", 2).ClientTLSByName("n1"), Protocol)
	if err != nil {
		t.Fatal(err)
	}
	const requests = 200
	r := bufio.NewReader(conn)
	for range requests {
		_, _ = conn.Write(framed((&lease.Request{Kind: lease.Read}).Encode)) // the read fails too
		if _, err := read(r); err != nil {
			t.Fatal(err)
		}
	}
	if n := id.verified.Load(); n > requests/2 {
		t.Errorf("verified %d times", n)
	}
}

// TestRevokedVoter: its votes stop counting on an open connection, although it does not know of the revocation.
func TestRevokedVoter(t *testing.T) {
	pki := pkitest.New(t, "shop")
	dir := pki.Node("n1", 1)
	n1, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "shop", Node: "n1", RouterID: 1})
	if err != nil {
		t.Fatal(err)
	}
	log := slog.New(slog.DiscardHandler)
	l, at := listen(t, "127.0.0.1:0")
	go NewServer(slowVoter{}, sockets.Host{}, pki.Store("n2", 2), log).Serve(t.Context(), l)
	var heard atomic.Bool
	c := NewClient("n1", nil, sockets.Host{}, n1, func(context.Context, string, []lease.Response) { heard.Store(true) }, log)
	defer c.Close()
	askUntil := func(what string, done func() bool) {
		t.Helper()
		for end := time.Now().Add(30 * time.Second); !done(); time.Sleep(10 * time.Millisecond) {
			if time.Now().After(end) {
				t.Fatal("not within 30 s: " + what)
			}
			c.Send([]lease.Envelope{{To: lease.Member{Node: "n2", Address: at}, Request: lease.Request{Kind: lease.Read}}})
		}
	}
	askUntil("a response", heard.Load)
	pki.Revoke("node/n2", dir)
	if err := n1.Reload(); err != nil {
		t.Fatal(err)
	}
	askUntil("the voter is refused", func() bool { err := c.Fault("n2"); return err != nil && strings.Contains(err.Error(), "revoked") })
}

// TestWitnessOnlyReads: no other request of a witness reaches the voter.
func TestWitnessOnlyReads(t *testing.T) {
	pki := pkitest.New(t, "shop")
	l, at := listen(t, "127.0.0.1:0")
	go NewServer(slowVoter{}, sockets.Host{}, pki.Store("n1", 1), slog.New(slog.DiscardHandler)).Serve(t.Context(), l)
	voter, n2, pi := lease.Member{Node: "n1", Address: at}, pki.Store("n2", 2), pki.Store("pi", 0)
	for kind := lease.Read; kind <= lease.Exclude; kind++ {
		for saves := range uint64(2) { // a higher count than its own makes a voter discard its state
			q := &lease.Request{Kind: kind, Saves: saves}
			if _, err := requestOnce(t.Context(), sockets.Host{}, n2, nil, voter, q); err != nil {
				t.Errorf("kind %d with saves %d, of a node: %v", kind, saves, err)
			}
			if _, err := requestOnce(t.Context(), sockets.Host{}, pi, nil, voter, q); (err == nil) != (kind == lease.Read && saves == 0) {
				t.Errorf("kind %d with saves %d, of a witness: %v", kind, saves, err)
			}
		}
	}
}
