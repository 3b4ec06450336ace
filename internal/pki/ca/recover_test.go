package ca

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"srr/internal/identity"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// TestStaleRegister: the CA is restored from a backup that predates all certificates, under a clock that is ten
// years behind that of the last CRL.
func TestStaleRegister(t *testing.T) {
	c, dir := create(t)
	pki := filepath.Dir(dir)
	gone, seen, unseen, stranger := issueNode(t, c, "n1"), issueNode(t, c, "n2"), issueNode(t, c, "n3"), issueNode(t, c, "n4")
	_, err := c.Revoke("node/n1", start)
	must(t, err)
	must(t, c.Publish(start.AddDate(10, 0, 0)))
	before := identity.StoredCRLs(pki)[0]
	must(t, writeCertificates(pki, identity.FileMembers, seen.TLS))
	c.Close()
	must(t, os.Remove(filepath.Join(dir, fileIssued)))

	c, err = Open(dir)
	must(t, err)
	defer c.Close()
	for _, what := range []string{"node/n2", stranger.TLS.SerialNumber.Text(16)} {
		if done, err := c.Revoke(what, start); err != nil || len(done) != 1 {
			t.Errorf("revoke %s: %v, %v", what, done, err)
		}
	}
	if _, err := c.Revoke("ada", start); !errors.Is(err, ErrUnknown) {
		t.Errorf("a name passes for a serial number: %v", err)
	}
	if !c.PublishBy().IsZero() {
		t.Error("the CRL lacks revocations, and is not due")
	}
	must(t, c.Publish(start))
	lists := identity.StoredCRLs(pki)
	if len(lists) != 1 || lists[0].Number.Cmp(before.Number) <= 0 || !listed(lists, gone.TLS) || !listed(lists, seen.TLS) || !listed(lists, stranger.TLS) {
		t.Errorf("%d CRLs, the first with %d entries", len(lists), len(lists[0].RevokedCertificateEntries))
	}
	late := start.Add(2 * ValidNode)
	if certs, issued, err := c.Renewal(unseen, late); err != nil || !issued || identity.Due(certs.TLS, late) || identity.Due(certs.Records, late) {
		t.Errorf("renew an unregistered member: %t, %v", issued, err)
	}
	for name, presented := range map[string]NodeCertificates{"revoked": gone, "another's records": {unseen.TLS, stranger.Records}} {
		if _, _, err := c.Renewal(presented, late); !errors.Is(err, ErrRefused) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, _, err := c.Renewal(unseen, start.AddDate(-10, 0, 0)); !errors.Is(err, ErrRefused) {
		t.Errorf("under a clock before the CA's creation: %v", err)
	}
}

func TestPublishKeepsOtherLists(t *testing.T) {
	c, dir := create(t)
	other, _ := create(t)
	foreign, err := other.CRL(start)
	must(t, err)
	must(t, identity.AddCRLs(filepath.Dir(dir), foreign))
	must(t, c.Publish(start))
	must(t, c.Publish(start))
	if n := len(identity.StoredCRLs(filepath.Dir(dir))); n != 2 {
		t.Errorf("%d CRLs, want one of each CA", n)
	}
}

func TestOlderTokensEnd(t *testing.T) {
	c, _ := create(t)
	token := func(name string) Token {
		made, err := c.NewToken(Node{Name: name}, time.Hour, start)
		must(t, err)
		return made
	}
	superseded, revoked, kept := token("n2"), token("n3"), token("n2")
	_, err := c.Revoke("node/n3", start)
	must(t, err)
	for id, valid := range map[TokenID]bool{superseded.ID: false, revoked.ID: false, kept.ID: true} {
		if _, err := c.Token(id, start); (err == nil) != valid {
			t.Errorf("want valid %t: %v", valid, err)
		}
	}
}
