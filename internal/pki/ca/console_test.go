package ca_test

import (
	"testing"
	"time"

	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/pki/pkitest"
)

// A node that never reaches the CA gets its console's certificate with its own, also at a renewal.
func TestWriteConsole(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c, dir, now := pkitest.New(t, "prod").CA, t.TempDir(), time.Now()
	deliver := func(certs ca.NodeCertificates, keys *ca.PrivateKeys) {
		t.Helper()
		list, err := c.CRL(now)
		must(err)
		must(ca.WriteNode(dir, c.Certificate, list, certs, keys))
		must(c.WriteConsole(dir, certs, keys, now))
		s, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "prod", Node: "n1", RouterID: 1})
		must(err)
		if console := identity.NewConsole(s); console.Due() {
			t.Errorf("with keys %t, the console still needs a certificate: %v", keys != nil, console.Err())
		}
	}
	keys, err := ca.NewPrivateKeys()
	must(err)
	certs, err := c.IssueNode(ca.Node{Name: "n1", RouterID: 1}, keys.Public(), time.Hour, now)
	must(err)
	deliver(certs, &keys)
	certs, err = c.RenewNode("n1", ca.ValidNode, now)
	must(err)
	deliver(certs, nil)
}
