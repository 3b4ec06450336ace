package votes

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"testing"
	"time"

	"srr/internal/base/sockets"
	"srr/internal/lease"
	"srr/internal/pki/pkitest"
	"srr/internal/transport"
)

// TestProbe shows which voters vote, which do not respond, and which have lost their storage.
func TestProbe(t *testing.T) {
	nodes := trio(t, pkitest.New(t, "shop"))
	a := nodes[0]
	call := func(set lease.Set) (lease.Set, []ProbeResult) {
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
		defer cancel()
		return Probe(ctx, a.name, a.voter, sockets.Host{}, a.identity, nil, set)
	}
	a.await("all to begin", func() bool { _, changing := a.proposer.Changing(); return !changing })
	set, seen := call(lease.Set{Members: a.voter.file}) // as a node that was away
	for _, s := range seen {
		if s.Err != nil || s.RoundTrip <= 0 || set.Version != 1 {
			t.Errorf("%s in set %d: %v", s.Node, set.Version, s.Err)
		}
	}
	for _, n := range nodes[1:] {
		n.end()
	}
	nodes[2].dir = t.TempDir()
	l, _ := listen(t, nodes[2].address.String())
	nodes[2].start(l, nil)
	_, seen = call(set)
	if seen[0].Err != nil || seen[1].Err == nil || seen[2].Err != errWrongStorage {
		t.Errorf("one is away, one is new: %+v", seen)
	}
	nodes[0].end()
	nodes[2].end()
}

// TestPapers: the vote port also serves HTTP, without disturbing the votes.
func TestPapers(t *testing.T) {
	pki := pkitest.New(t, "shop")
	id := pki.Store("n1", 1)
	s := NewServer(nil, sockets.Host{}, id, slog.New(slog.DiscardHandler))
	s.HandleHTTP(transport.Witness, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		node, _ := id.Member(*r.TLS)
		io.WriteString(w, node+r.URL.Path)
	}))
	l, at := listen(t, "127.0.0.1:0")
	ctx, stop := context.WithCancel(t.Context())
	served := make(chan error)
	go func() { served <- s.Serve(ctx, l) }()
	client := &http.Transport{TLSClientConfig: pki.Store("pi", 0).ClientTLSByName("n1")}
	for range 2 { // over one connection
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+at.String()+"/x", nil)
		if err != nil {
			t.Fatal(err)
		}
		answer, err := client.RoundTrip(r)
		if err != nil {
			t.Fatal(err)
		}
		if b, _ := io.ReadAll(answer.Body); string(b) != "pi/x" {
			t.Errorf("%s: %s", answer.Status, b)
		}
		answer.Body.Close()
	}
	stop()
	if err := <-served; err != nil {
		t.Error(err)
	}
}

// TestWriteFault: heartbeats report that a voter cannot write, and when it can again. It keeps responding.
func TestWriteFault(t *testing.T) {
	nodes := trio(t, pkitest.New(t, "shop"))
	a, b, pi := nodes[0], nodes[1], nodes[2]
	for _, fault := range []string{"no space left on device", ""} {
		pi.voter.SetWriteFault(fault)
		a.await("the write fault to be "+fault, func() bool {
			all := a.proposer.VoterStatuses(0)
			a.proposer.Heartbeat(sinceStart())
			return all[2].Since > 0 && all[2].WriteFault == fault && all[0].WriteFault == ""
		})
		var set lease.Set
		a.do(func() { set = a.proposer.Set() })
		b.await("a roll call to find "+fault, func() bool { // a's own connection would compete with it
			_, seen := Probe(t.Context(), b.name, b.voter, sockets.Host{}, b.identity, nil, set)
			return seen[2].Err == nil && seen[2].WriteFault == fault
		})
	}
	for _, n := range nodes {
		n.end()
	}
}
