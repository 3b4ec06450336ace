package identity_test

import (
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/base/sockets"
	"srr/internal/identity"
	"srr/internal/medium"
	"srr/internal/medium/signed"
	"srr/internal/pki/ca"
	"srr/internal/pki/pkitest"
	"srr/internal/transport/members"
)

// Record keys work end to end, from the CA's files to verification.
func TestRecordKeys(t *testing.T) {
	p := pkitest.New(t, "main")
	a, b := p.Store("n1", 1), p.Store("n2", 2)
	signer := b.Signer()
	author, key, err := a.Certify(signer.Certificate)
	if err != nil || author != 2 || !key.Equal(signer.Public) {
		t.Fatalf("%s %v", author, err)
	}
	sig, err := signer.Sign([]byte("hello"))
	if err != nil || !ed25519.Verify(key, []byte("hello"), sig) {
		t.Fatal(err)
	}
	if n := len(signer.Certificate); n > medium.MaxCertificate*3/4 {
		t.Errorf("a certificate of %d bytes leaves little room", n)
	}
	book := signed.NewKeyring(a)
	if err := book.Learn(2, signer.Certificate); err != nil {
		t.Error(err)
	}
	for name, der := range map[string][]byte{
		"of TLS":             block(t, filepath.Join(p.Node("n3", 3), identity.FileNode)),
		"of a user":          p.User("anna", identity.Administrator).Certificate[0],
		"of another cluster": block(t, filepath.Join(pkitest.New(t, "main").Node("n2", 2), identity.FileRecords)),
		"of the CA":          p.CA.Certificate.Raw,
		"nothing":            nil,
		"garbage":            []byte("garbage"),
	} {
		if err := book.Learn(2, der); !errors.Is(err, signed.ErrCertificate) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := book.Learn(3, signer.Certificate); !errors.Is(err, signed.ErrCertificate) {
		t.Errorf("for another router ID: %v", err)
	}
}

func block(t *testing.T, path string) []byte {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	b, _ := pem.Decode(text)
	return b.Bytes
}

// Every node with the CRL rejects a revoked key.
func TestRevokedRecordKey(t *testing.T) {
	p := pkitest.New(t, "main")
	dir := p.Node("n1", 1)
	s, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "main", Node: "n1", RouterID: 1})
	if err != nil {
		t.Fatal(err)
	}
	der := p.Store("n2", 2).Signer().Certificate
	if _, _, err := s.Certify(der); err != nil {
		t.Fatal(err)
	}
	version := s.Version()
	p.Revoke("node/n2", dir)
	if err := s.Reload(); err != nil {
		t.Fatal(err)
	}
	if _, _, err := s.Certify(der); err == nil || !strings.Contains(err.Error(), "revoked") || s.Version() == version {
		t.Errorf("%v", err)
	}
}

// The files may appear after srrd has started. If they then vanish, the keys are kept: the other nodes ignore a node
// that stops signing.
func TestFilesComeAndGo(t *testing.T) {
	p := pkitest.New(t, "main")
	dir := filepath.Join(t.TempDir(), "pki")
	s := identity.New(identity.StoreOptions{Dir: dir, Cluster: "main", Node: "n1", RouterID: 1})
	if err := s.Reload(); !errors.Is(err, identity.ErrNoPKI) || s.HasNodeCertificate() || s.Signer() != nil {
		t.Errorf("%v", err)
	}
	if _, err := shake(t, s.ServerTLS(), p.Client()); err == nil {
		t.Error("a server without a certificate")
	}
	if err := os.Rename(p.Node("n1", 1), dir); err != nil {
		t.Fatal(err)
	}
	if err := s.Reload(); err != nil || !s.HasNodeCertificate() || s.Signer() == nil {
		t.Fatal(err)
	}
	os.Remove(filepath.Join(dir, identity.FileRecords))
	if err := s.Reload(); err == nil || !strings.Contains(err.Error(), "are missing") || s.Signer() == nil {
		t.Errorf("%v", err)
	}
}

// Revocations spread from node to node, and cannot be undone.
func TestCRLsSpread(t *testing.T) {
	p := pkitest.New(t, "main")
	dir := p.Node("n1", 1)
	open := func(dir, name string, id routerid.ID) *identity.Store {
		s, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "main", Node: name, RouterID: id})
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	n1, n2 := open(dir, "n1", 1), p.Store("n2", 2)
	gone := p.Store("n3", 3).Signer().Certificate
	p.Revoke("node/n3", dir)
	if err := n1.Reload(); err != nil {
		t.Fatal(err)
	}
	fetch := func(s *identity.Store) []byte {
		w := httptest.NewRecorder()
		s.ServeCRLs(w, httptest.NewRequest(http.MethodGet, identity.CRLPath, nil))
		return w.Body.Bytes()
	}
	old, fresh := fetch(n2), fetch(n1)
	if news, err := n2.Offer(fresh); err != nil || !news {
		t.Fatalf("%t %v", news, err)
	}
	if _, _, err := n2.Certify(gone); err == nil {
		t.Error("still good")
	}
	for name, text := range map[string][]byte{
		"the same": fresh, "an older one": old, "nothing": nil,
		"of another cluster": fetch(pkitest.New(t, "main").Store("n1", 1)),
	} {
		if news, err := n2.Offer(text); err != nil || news {
			t.Errorf("%s: %t %v", name, news, err)
		}
	}
	for name, text := range map[string][]byte{"garbage": identity.EncodeCRL([]byte("x")), "huge": make([]byte, identity.MaxCRLBytes+1)} {
		if _, err := n2.Offer(text); err == nil {
			t.Errorf("%s was taken", name)
		}
	}
	if _, _, err := n2.Certify(gone); err == nil {
		t.Error("good again")
	}
	w := httptest.NewRecorder()
	n1.ServeCRLs(w, httptest.NewRequest(http.MethodPost, identity.CRLPath, nil))
	if w.Code != http.StatusMethodNotAllowed {
		t.Errorf("POST: %d", w.Code)
	}
}

// A request reaches only the intended node, over TLS, and follows no redirect.
func TestFetchCRLs(t *testing.T) {
	p := pkitest.New(t, "main")
	dir := p.Node("n1", 1)
	n2 := p.Store("n2", 2)
	gone := p.Store("n3", 3).Signer().Certificate
	p.Revoke("node/n3", dir)
	n1, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "main", Node: "n1", RouterID: 1})
	if err != nil {
		t.Fatal(err)
	}
	serve := func(h http.HandlerFunc) string {
		s := httptest.NewUnstartedServer(h)
		s.TLS = n1.ServerTLS()
		s.StartTLS()
		t.Cleanup(s.Close)
		return s.Listener.Addr().String()
	}
	fetch := func(id routerid.ID, address string) (bool, error) {
		e := members.Endpoint{RouterID: id, Addresses: []netip.AddrPort{netip.MustParseAddrPort(address)}}
		resp, err := e.Request(t.Context(), sockets.Host{}, e.TLS(n2), http.MethodGet, identity.CRLPath, nil)
		if err != nil {
			return false, err
		}
		defer resp.Body.Close()
		text, _ := io.ReadAll(resp.Body)
		return n2.Offer(text)
	}
	reached := false
	elsewhere := serve(func(http.ResponseWriter, *http.Request) { reached = true })
	redirect := serve(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, "https://"+elsewhere+identity.CRLPath, http.StatusFound)
	})
	if news, err := fetch(1, redirect); news || reached {
		t.Errorf("redirected: %t %v, reached %t", news, err, reached)
	}
	good := serve(n1.ServeCRLs)
	if news, err := fetch(9, good); err == nil || news {
		t.Errorf("another node: %t %v", news, err)
	}
	if news, err := fetch(1, good); err != nil || !news {
		t.Fatalf("%t %v", news, err)
	}
	if _, _, err := n2.Certify(gone); err == nil {
		t.Error("still good")
	}
}

// Whatever the clock says, records are proved alike on all nodes, and a node
// accepts its own key.
func TestExpiredKeys(t *testing.T) {
	long := time.Now().Add(-1000 * 24 * time.Hour)
	c, err := ca.Create(filepath.Join(t.TempDir(), identity.DirCA), "main", long)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	dir := filepath.Join(t.TempDir(), "pki")
	keys, err := ca.NewPrivateKeys()
	if err != nil {
		t.Fatal(err)
	}
	certs, err := c.IssueNode(ca.Node{Name: "n1", RouterID: 1}, keys.Public(), time.Hour, long)
	if err != nil {
		t.Fatal(err)
	}
	list, err := c.CRL(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	if err := ca.WriteNode(dir, c.Certificate, list, certs, &keys); err != nil {
		t.Fatal(err)
	}
	s, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "main", Node: "n1", RouterID: 1})
	if err != nil {
		t.Fatalf("a node without certificates is worse than one with old ones: %v", err)
	}
	if author, _, err := s.Certify(s.Signer().Certificate); err != nil || author != 1 {
		t.Errorf("records: %s %v", author, err)
	}
	if _, err := shake(t, s.ServerTLS(), s.ClientTLS(1)); err != nil {
		t.Errorf("a connection to itself: %v", err)
	}
	if ws := s.Warnings(time.Now()); len(ws) != 2 || !strings.HasPrefix(ws[0].Text, "expired on") {
		t.Errorf("%+v", ws)
	}
}
