package identity_test

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"srr/internal/base/tlsalert"
	"srr/internal/identity"
	"srr/internal/identity/identitytest"
)

// TestRequestNodeReportsRefusal: a rejected node gets the TLS alert as its error, whenever that arrives, rather than a closed
// connection.
func TestRequestNodeReportsRefusal(t *testing.T) {
	p := identitytest.New(t, "main")
	dir, n2 := p.Node("n1", 1), p.Store("n2", 2)
	p.Revoke("node/n2", dir)
	n1, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "main", Node: "n1", RouterID: 1})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(n1.ServeCRLs))
	server.TLS = n1.ServerTLS()
	server.StartTLS()
	t.Cleanup(server.Close)
	for range 20 {
		resp, err := n2.RequestNode(t.Context(), 1, server.Listener.Addr().String(), http.MethodGet, identity.CRLPath, nil)
		if err == nil {
			resp.Body.Close()
		}
		if !errors.As(err, new(*tlsalert.Refused)) {
			t.Fatalf("%v", err)
		}
	}
}

// TestOfferUndoesNoRevocation: the CA has just written a list, which this node has not read yet, and
// another node offers the one before it.
func TestOfferUndoesNoRevocation(t *testing.T) {
	p := identitytest.New(t, "main")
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
