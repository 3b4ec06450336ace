package enrol

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/base/sockets"
	"srr/internal/base/tlsalert"
	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/pki/pkitest"
	"srr/internal/transport/members"
)

// renewalHost is the CA host n1, which serves renewals.
type renewalHost struct {
	*testing.T
	pki    *pkitest.PKI
	own    *identity.Store
	dir    string
	server *httptest.Server
	log    bytes.Buffer
	now    time.Time
}

func newRenewalHost(t *testing.T) *renewalHost {
	b := &renewalHost{T: t, pki: pkitest.New(t, "main"), now: time.Now()}
	own := b.pki.Node("n1", 1)
	var err error
	b.own, err = identity.Open(identity.StoreOptions{Dir: own, Cluster: "main", Node: "n1", RouterID: 1})
	if err != nil {
		t.Fatal(err)
	}
	b.dir = filepath.Dir(b.pki.KeyFile())
	mux := http.NewServeMux()
	mux.Handle("POST "+identity.RenewPath, &Renewer{Dir: b.dir, Node: b.own.Node, Log: slog.New(slog.NewTextHandler(&b.log, nil)), Now: func() time.Time { return b.now }})
	b.server = httptest.NewUnstartedServer(mux)
	b.server.TLS = b.own.ServerTLS()
	b.server.StartTLS()
	t.Cleanup(b.server.Close)
	return b
}

func (b *renewalHost) address() string { return b.server.Listener.Addr().String() }

func endpointOf(id routerid.ID, server *httptest.Server) members.Endpoint {
	return members.Endpoint{RouterID: id, Addresses: []netip.AddrPort{netip.MustParseAddrPort(server.Listener.Addr().String())}}
}

// renew has a member ask the node with a router ID, and installs the result.
func (b *renewalHost) renew(s *identity.Store, id routerid.ID) error {
	certs, err := RequestRenewal(b.Context(), sockets.Host{}, s, endpointOf(id, b.server))
	if err != nil {
		return err
	}
	return s.Renew(certs.TLS, certs.Records)
}

// node returns a node whose certificates were issued an hour ago, and expire after left.
func (b *renewalHost) node(name string, id routerid.ID, left time.Duration) *identity.Store {
	b.Helper()
	keys, err := ca.NewPrivateKeys()
	if err != nil {
		b.Fatal(err)
	}
	certs, err := b.pki.CA.IssueNode(ca.Node{Name: name, RouterID: id, DNS: []string{"host." + name}}, keys.Public(), left, b.now)
	if err != nil {
		b.Fatal(err)
	}
	list, err := b.pki.CA.CRL(b.now)
	if err != nil {
		b.Fatal(err)
	}
	dir := filepath.Join(b.TempDir(), name)
	if err := ca.WriteNode(dir, b.pki.CA.Certificate, list, certs, &keys); err != nil {
		b.Fatal(err)
	}
	s, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "main", Node: name, RouterID: id})
	if err != nil {
		b.Fatal(err)
	}
	return s
}

// leaf returns the certificate that a node presents.
func leaf(t *testing.T, s *identity.Store) *x509.Certificate {
	t.Helper()
	config, err := s.ServerTLS().GetConfigForClient(nil)
	if err != nil {
		t.Fatal(err)
	}
	return config.Certificates[0].Leaf
}

// A node whose certificates are due gets new ones with the same keys and names, and presents them at once. A repeated
// request issues none.
func TestRenew(t *testing.T) {
	b := newRenewalHost(t)
	fresh, due := b.node("n2", 2, 55*time.Minute), b.node("n3", 3, 10*time.Minute)
	if is, _ := fresh.RenewalDue(b.now); is {
		t.Error("it is due from the beginning")
	}
	if is, left := due.RenewalDue(b.now); !is || left > 10*time.Minute || left < 9*time.Minute {
		t.Errorf("due %t, %s left", is, left)
	}
	if ws := due.Warnings(b.now); len(ws) != 2 {
		t.Errorf("warnings: %+v", ws)
	}
	before := leaf(t, due)
	b.pki.Release()
	for range 3 {
		if err := b.renew(due, 1); err != nil {
			t.Fatal(err)
		}
	}
	after := leaf(t, due)
	if is, left := due.RenewalDue(b.now); is || left < ca.ValidNode-time.Minute {
		t.Errorf("due %t, %s left", is, left)
	}
	if !due.HasNodeCertificate() || due.Signer() == nil || len(due.Warnings(b.now)) != 0 || after.VerifyHostname("host.n3") != nil || after.Equal(before) {
		t.Errorf("renewed: %v, warnings %+v", after.DNSNames, due.Warnings(b.now))
	}
	if n := strings.Count(b.log.String(), "were renewed"); n != 1 {
		t.Errorf("renewed %d times: %s", n, b.log.String())
	}
	again, err := identity.Open(identity.StoreOptions{Dir: filepath.Dir(due.Warnings(b.now.Add(20 * 365 * 24 * time.Hour))[0].Subject), Cluster: "main", Node: "n3", RouterID: 3})
	if err != nil || !leaf(t, again).Equal(after) {
		t.Errorf("after a restart: %v", err)
	}
}

// A member gets neither another's certificates, nor any after its revocation.
func TestRenewRefuses(t *testing.T) {
	b := newRenewalHost(t)
	n2, n3 := b.node("n2", 2, 10*time.Minute), b.node("n3", 3, 10*time.Minute)
	user := b.pki.User("anna", identity.Administrator)
	if _, err := b.pki.CA.Revoke("node/n3", b.now); err != nil { // and n1 does not know yet
		t.Fatal(err)
	}
	b.pki.Release()
	if err := b.renew(n3, 1); err == nil || !strings.Contains(err.Error(), "revoked") {
		t.Errorf("who was revoked: %v", err)
	}
	if err := b.renew(n2, 4); err == nil {
		t.Error("n1 answered for n4")
	}
	for name, certs := range map[string][]tls.Certificate{"nobody": nil, "a user": {user}} {
		client := b.pki.Client(certs...)
		client.ServerName = "n1"
		c := &http.Client{Transport: &http.Transport{TLSClientConfig: client}}
		resp, err := c.Post("https://"+b.address()+identity.RenewPath, "", nil)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != http.StatusForbidden {
			t.Errorf("%s: %s", name, resp.Status)
		}
	}
	elsewhere := &Renewer{Dir: filepath.Join(t.TempDir(), "none"), Node: b.own.Node, Log: slog.New(slog.DiscardHandler)}
	b.server.Config.Handler = elsewhere
	if err := b.renew(n2, 1); !errors.Is(err, ErrNotCAHost) {
		t.Errorf("where no CA is: %v", err)
	}
}

// Invalid certificates from a hostile node are not installed.
func TestRenewIsJudged(t *testing.T) {
	b := newRenewalHost(t)
	n2, n3 := b.node("n2", 2, 10*time.Minute), b.node("n3", 3, 10*time.Minute)
	b.node("n3", 3, 50*time.Minute) // of other keys
	theirs, err := b.pki.CA.RenewNode("n3", ca.ValidNode, b.now)
	if err != nil {
		t.Fatal(err)
	}
	older, err := b.pki.CA.RenewNode("n2", time.Minute, b.now)
	if err != nil {
		t.Fatal(err)
	}
	good, err := b.pki.CA.RenewNode("n2", ca.ValidNode, b.now)
	if err != nil {
		t.Fatal(err)
	}
	before := leaf(t, n2)
	for name, c := range map[string]ca.NodeCertificates{
		"another's":        theirs,
		"expires earlier":  older,
		"the wrong way":    {TLS: good.Records, Records: good.TLS},
		"half another's":   {TLS: good.TLS, Records: theirs.Records},
		"of the CA itself": {TLS: b.pki.CA.Certificate, Records: good.Records},
	} {
		if err := n2.Renew(c.TLS, c.Records); err == nil || !leaf(t, n2).Equal(before) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if err := n3.Renew(theirs.TLS, theirs.Records); err == nil || !strings.Contains(err.Error(), "a different key") {
		t.Errorf("of another key: %v", err)
	}
	if err := n2.Renew(good.TLS, good.Records); err != nil || leaf(t, n2).Equal(before) {
		t.Errorf("the right one: %v", err)
	}
}

// TestWhoComesTooLateIsToldSo: an expired certificate of an unknown key cannot be renewed over the network, and the
// error gives the reason regardless of when the TLS alert arrives.
func TestWhoComesTooLateIsToldSo(t *testing.T) {
	b := newRenewalHost(t)
	late := b.node("n3", 3, -time.Minute)
	for range 20 {
		if err := b.renew(late, 1); !errors.As(err, new(*tlsalert.Refused)) {
			t.Fatalf("%v", err)
		}
	}
}
