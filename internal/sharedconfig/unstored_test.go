package sharedconfig

import (
	"crypto/ed25519"
	"log/slog"
	"net/netip"
	"os"
	"testing"

	"srr/internal/identity"
	"srr/internal/platform"
	"srr/internal/sharedconfig/history"
)

// replicaAtRoot returns n1 of two servers, and a revision of n2 that it does not have yet.
func replicaAtRoot(t *testing.T) (*Replica, history.Signed) {
	own, _, _ := ed25519.GenerateKey(nil)
	other, key, _ := ed25519.GenerateKey(nil)
	sign := func(rev history.Revision) history.Signed {
		signed, err := history.Sign(rev, func(message []byte) ([]byte, error) { return ed25519.Sign(key, message), nil })
		if err != nil {
			t.Fatal(err)
		}
		return signed
	}
	n1 := netip.MustParseAddrPort("127.0.0.1:1")
	n2 := netip.MustParseAddrPort("127.0.0.2:1")
	root := sign(history.Revision{Number: 1, Author: "n2", Trust: &history.Trust{Members: []history.Member{
		{Name: "n1", RouterID: 1, Peer: n1, Vote: n1, TLSKey: []byte{1}, RecordKey: own},
		{Name: "n2", RouterID: 2, Peer: n2, Vote: n2, TLSKey: []byte{2}, RecordKey: other},
	}}})
	pki := t.TempDir()
	if err := newStore(pki).append(Batch{Revisions: []history.Signed{root}}, root.ID()); err != nil {
		t.Fatal(err)
	}
	r := Open(Options{
		PKI: pki, Name: "n1", Identity: identity.New(identity.StoreOptions{Dir: pki}), Network: platform.Linux().Sockets,
		State: func() State { return State{OptedIn: true} }, Changed: func() {}, Log: slog.New(slog.DiscardHandler),
	})
	r.currentLinks()
	return r, sign(history.Next("n2", r.View().Head()))
}

// TestRefusedRevision: the sender goes on to a head that is unknown here, which says nothing about the revision.
func TestRefusedRevision(t *testing.T) {
	for name, c := range map[string]struct {
		token  string
		counts bool
	}{
		"of a commit that fails":     {"reservation", false},
		"that the sender has stored": {"", true},
	} {
		r, revision := replicaAtRoot(t)
		writable := r.store.dir
		r.store.dir = writable + ".file"
		if err := os.WriteFile(r.store.dir, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		r.exchange("n2", &exchange{Batch: Batch{Revisions: []history.Signed{revision}}, Release: c.token})
		r.heardFrom("n2", &State{Head: history.Hash("a later revision")})
		if isLatest := r.Latest().Entry(revision.ID()) != nil; isLatest != c.counts {
			t.Errorf("a revision %s is the latest: %t, want %t", name, isLatest, c.counts)
		}
		r.store.dir = writable
		r.retryStore()
		if isStored := r.View().Entry(revision.ID()) != nil; isStored != c.counts {
			t.Errorf("a revision %s is stored after the repair: %t, want %t", name, isStored, c.counts)
		}
	}
}
