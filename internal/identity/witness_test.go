package identity_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/pki/pkitest"
)

// TestWitness: a witness is accepted for voting, and nowhere else.
func TestWitness(t *testing.T) {
	p := pkitest.New(t, "main")
	n1, pi := p.Store("n1", 1), p.Store("pi", 0)
	if !pi.HasNodeCertificate() || pi.Signer() != nil {
		t.Error("a witness speaks, and signs no records")
	}
	state, err := shake(t, n1.ServerTLS(), pi.ClientTLSByName("n1"))
	if name, ok := n1.Member(state); err != nil || name != "pi" || !ok {
		t.Errorf("%q %t %v", name, ok, err)
	}
	if name, ok := n1.Node(state); ok {
		t.Errorf("it passes for node %s", name)
	}
	if u, err := n1.User(state); err == nil {
		t.Errorf("it passes for %+v", u)
	}
	if _, err := shake(t, pi.ServerTLS(), n1.ClientTLSByName("pi")); err != nil {
		t.Error(err)
	}
	if _, err := shake(t, pi.ServerTLS(), n1.ClientTLS(0)); err == nil {
		t.Error("it answers as a router")
	}
	if _, err := shake(t, pi.ServerTLS(), identity.EnrolTLS(p.CA.Hash())); err == nil {
		t.Error("it enrols others")
	}
	dir := p.Issue(ca.Node{Name: "w"}, ca.ValidNode)
	for _, name := range []string{identity.FileRecords, identity.FileRecordsKey} {
		if _, err := os.Lstat(filepath.Join(dir, name)); err == nil {
			t.Errorf("it has %s", name)
		}
	}
	if cluster, h, err := identity.LocalNode(dir); err != nil || cluster != "main" || h != (identity.Holder{Kind: identity.KindWitness, Name: "w"}) {
		t.Errorf("%s %+v %v", cluster, h, err)
	}
}

// TestWitnessOrNode: the certificate's kind must match the configuration.
func TestWitnessOrNode(t *testing.T) {
	p := pkitest.New(t, "main")
	for name, c := range map[string]struct {
		dir  string
		o    identity.StoreOptions
		want string
	}{
		"witness with a router ID":         {p.Node("pi", 0), identity.StoreOptions{Node: "pi", RouterID: 3}, "it is of witness pi, this is node pi (0.0.0.3): srrctl ca issue node pi --router-id 0.0.0.3"},
		"node without one":                 {p.Node("n1", 1), identity.StoreOptions{Node: "n1"}, "it is of node n1 (0.0.0.1), this is witness n1: srrctl ca issue witness n1"},
		"witness with the name of another": {p.Node("a", 0), identity.StoreOptions{Node: "b"}, "it is of witness a, this is witness b"},
	} {
		c.o.Dir, c.o.Cluster = c.dir, "main"
		if _, err := identity.Open(c.o); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestWitnessRevoked(t *testing.T) {
	p := pkitest.New(t, "main")
	dir, pi := p.Node("n1", 1), p.Store("pi", 0)
	p.Revoke("node/pi", dir)
	n1, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "main", Node: "n1", RouterID: 1})
	if err != nil {
		t.Fatal(err)
	}
	state, err := shake(t, n1.ServerTLS(), pi.ClientTLSByName("n1"))
	if name, ok := n1.Member(state); ok {
		t.Errorf("%s is still one: %v", name, err)
	}
	if _, err := shake(t, pi.ServerTLS(), n1.ClientTLSByName("pi")); err == nil {
		t.Error("it still answers")
	}
}
