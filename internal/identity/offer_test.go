package identity_test

import (
	"crypto/tls"
	"crypto/x509"
	"strings"
	"testing"
	"time"

	"srr/internal/identity"
	"srr/internal/pki/pkitest"
)

// TestOfferUndoesNoRevocation: the CA has just written a list, which this node has not read yet, and
// another node offers the one before it.
func TestOfferUndoesNoRevocation(t *testing.T) {
	p := pkitest.New(t, "main")
	dir := p.Node("n1", 1)
	n1, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "main", Node: "n1", RouterID: 1})
	if err != nil {
		t.Fatal(err)
	}
	ada := p.User("ada", identity.Administrator)
	before, err := p.CA.CRL(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	p.Revoke("user/ada", dir)
	if news, err := n1.Offer(before); news || err != nil {
		t.Errorf("an older list is news: %t, %v", news, err)
	}
	if err := n1.Reload(); err != nil {
		t.Fatal(err)
	}
	leaf, err := x509.ParseCertificate(ada.Certificate[0])
	if err != nil {
		t.Fatal(err)
	}
	_, err = n1.User(tls.ConnectionState{HandshakeComplete: true, PeerCertificates: []*x509.Certificate{leaf}})
	if err == nil || !strings.Contains(err.Error(), "revoked") {
		t.Errorf("ada comes in: %v", err)
	}
}
