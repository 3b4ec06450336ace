package identity_test

import (
	"crypto"
	"crypto/sha256"
	"path/filepath"
	"strings"
	"testing"

	"srr/internal/identity"
	"srr/internal/pki/pkitest"
)

// TestTrustBundle: a process with the bundle and no key acts as a server while srrd signs, never as a client, and verifies
// peers as the store does.
func TestTrustBundle(t *testing.T) {
	p := pkitest.New(t, "prod")
	dir := p.Node("n1", 1)
	own, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "prod", Node: "n1", RouterID: 1})
	if err != nil {
		t.Fatal(err)
	}
	n2 := p.Store("n2", 2)
	other, lent := identity.New(identity.StoreOptions{}), identity.NewConsole(own)
	if err := other.Adopt(lent.TrustBundle(), lent.SignHandshake); err != nil {
		t.Fatal(err)
	}
	anna := p.User("anna", identity.Operator)
	state, err := shake(t, other.ServerTLS(), p.Client(anna))
	if u, judged := other.User(state); err != nil || judged != nil || u.Name != "anna" || u.Role != identity.Operator {
		t.Errorf("a user: %v, %+v %v", err, u, judged)
	}
	state, err = shake(t, n2.ServerTLS(), other.ClientTLS(2))
	if name, ok := n2.Node(state); err == nil || ok {
		t.Errorf("the console is node %q for another node", name)
	}
	was := lent.Changes()
	p.Revoke("user/anna", dir)
	if err := own.Reload(); err != nil || lent.Changes() == was {
		t.Fatalf("nothing has changed: %v", err)
	}
	if err := other.Adopt(lent.TrustBundle(), lent.SignHandshake); err != nil {
		t.Fatal(err)
	}
	if _, err := shake(t, other.ServerTLS(), p.Client(anna)); err == nil {
		t.Error("who was revoked comes in")
	}
}

// TestOnlyHandshakesAreSigned, whatever is asked for.
func TestOnlyHandshakesAreSigned(t *testing.T) {
	own := identity.NewConsole(pkitest.New(t, "prod").Store("n1", 1))
	hash := sha256.Sum256(nil)
	padding := strings.Repeat(" ", 64)
	for message, good := range map[string]bool{
		padding + "TLS 1.3, server CertificateVerify\x00" + string(hash[:]): true,
		padding + "TLS 1.3, client CertificateVerify\x00" + string(hash[:]): false,
		padding + "TLS 1.3, exporter\x00" + string(hash[:]):                 false,
		"x" + padding + "TLS 1.3, server CertificateVerify\x00":             false,
		padding + "TLS 1.3, server CertificateVerify\x00" + padding + "x":   false,
		string(hash[:]): false, "": false,
	} {
		if _, err := own.SignHandshake(identity.Handshake{Message: []byte(message), Hash: crypto.SHA256}); (err == nil) != good {
			t.Errorf("%q: %v", message, err)
		}
	}
	if _, err := own.SignHandshake(identity.Handshake{Hash: 99}); err == nil {
		t.Error("with no hash")
	}
	if _, err := identity.NewConsole(identity.New(identity.StoreOptions{Dir: filepath.Join(t.TempDir(), "none")})).SignHandshake(identity.Handshake{}); err == nil {
		t.Error("without a key")
	}
}
