package identity_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/pki/pkitest"
)

const year = 365 * 24 * time.Hour

func open(t *testing.T, dir string, remember bool) *identity.Store {
	t.Helper()
	s, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "main", Node: "n1", RouterID: 1, Remember: remember})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// runFor runs a store in a synctest bubble.
func runFor(t *testing.T, s *identity.Store, d time.Duration) {
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	s.Run(ctx)
}

// shown returns the state of a connection with the owner of a directory.
func shown(t *testing.T, dir string) tls.ConnectionState {
	t.Helper()
	chain, err := identity.ReadCertificates(filepath.Join(dir, identity.FileNode))
	if err != nil {
		t.Fatal(err)
	}
	return tls.ConnectionState{HandshakeComplete: true, PeerCertificates: chain}
}

func warns(s *identity.Store, text string) bool {
	return slices.ContainsFunc(s.Warnings(time.Now()), func(w identity.Warning) bool { return strings.Contains(w.Subject+" "+w.Text, text) })
}

// TestKnownKeysOutlastDates: after the expiry of everything, the CA included, only a key that was verified
// before is accepted, in both directions, and only until it is revoked.
func TestKnownKeysOutlastDates(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := pkitest.New(t, "main")
		dir := p.Node("n1", 1)
		otherKey := shown(t, p.Node("n2", 2))
		time.Sleep(time.Minute)
		known, never := shown(t, p.Node("n2", 2)), shown(t, p.Node("n3", 3))
		user := tls.ConnectionState{HandshakeComplete: true}
		user.PeerCertificates = append(user.PeerCertificates, p.User("alice", identity.Viewer).Leaf)
		s, mirror := open(t, dir, true), open(t, dir, false)
		s.Node(known)
		s.Node(otherKey) // an old connection
		if _, err := s.User(user); err != nil {
			t.Fatal(err)
		}
		runFor(t, s, 3*time.Second)
		runFor(t, mirror, 3*time.Second)
		revoked := t.TempDir()
		p.Revoke("node/n2", revoked)

		time.Sleep(40 * year)
		restarted := open(t, dir, true)
		for name, s := range map[string]*identity.Store{"running": s, "restarted": restarted, "reading": mirror} {
			if _, ok := s.Node(known); !ok {
				t.Errorf("%s: a known client is refused", name)
			}
			if err := s.ClientTLSByName("n2").VerifyConnection(known); err != nil {
				t.Errorf("%s: a known server is refused: %v", name, err)
			}
			if _, ok := s.Node(shown(t, dir)); !ok {
				t.Errorf("%s: the node refuses itself", name)
			}
			_, second := s.Node(otherKey)
			_, third := s.Node(never)
			if _, err := s.User(user); err == nil || second || third {
				t.Errorf("%s: the user: %v; another key: %t; an unknown node: %t", name, err, second, third)
			}
			if !warns(s, "the certificate of node n2 expired") {
				t.Errorf("%s: %+v", name, s.Warnings(time.Now()))
			}
		}
		runFor(t, s, 2*time.Minute)
		if warns(s, "node n2") {
			t.Error("a member that has left still causes a warning")
		}

		if err := os.Rename(filepath.Join(revoked, identity.FileCRLs), filepath.Join(dir, identity.FileCRLs)); err != nil {
			t.Fatal(err)
		}
		if s.MemberRevoked("n2") {
			t.Error("revoked before the list was read")
		}
		s = open(t, dir, true)
		if err := s.ClientTLSByName("n2").VerifyConnection(known); !errors.Is(err, identity.ErrRevoked) || !s.MemberRevoked("n2") || s.MemberRevoked("n3") {
			t.Errorf("a revoked and expired server: %v", err)
		}
	})
}

// TestClockSetBack: the bubble's clock is in 2000, long before the certificates were issued.
func TestClockSetBack(t *testing.T) {
	p := pkitest.New(t, "main")
	dir, known := p.Node("n1", 1), shown(t, p.Node("n2", 2))
	if err := os.WriteFile(filepath.Join(dir, identity.FileMembers), identity.EncodeCertificates(known.PeerCertificates[0]), 0o644); err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		s := open(t, dir, true)
		if _, ok := s.Node(known); !ok || !warns(s, "node.crt is not valid before") {
			t.Errorf("accepted: %t; %+v", ok, s.Warnings(time.Now()))
		}
	})
}

// TestDamageIsReportedAtOnce: each of these would otherwise show at the next start.
func TestDamageIsReportedAtOnce(t *testing.T) {
	for _, file := range []string{identity.FileCA, identity.FileNode, identity.FileNodeKey, identity.FileRecords, "."} {
		synctest.Test(t, func(t *testing.T) {
			dir := pkitest.New(t, "main").Node("n1", 1)
			s, path, aside := open(t, dir, true), filepath.Join(dir, file), filepath.Join(t.TempDir(), "aside")
			if err := os.Rename(path, aside); err != nil {
				t.Fatal(err)
			}
			runFor(t, s, 5*time.Second)
			if !warns(s, "the next start fails") || !s.HasNodeCertificate() {
				t.Errorf("without %s: %+v", file, s.Warnings(time.Now()))
			}
			if err := os.Rename(aside, path); err != nil {
				t.Fatal(err)
			}
			runFor(t, s, 5*time.Second)
			if len(s.Warnings(time.Now())) > 0 {
				t.Errorf("with %s again: %+v", file, s.Warnings(time.Now()))
			}
		})
	}
}

// TestRevocationsOutlastTheirFile: neither an older crl.pem nor that of another CA takes a revocation back.
func TestRevocationsOutlastTheirFile(t *testing.T) {
	p, other := pkitest.New(t, "main"), pkitest.New(t, "main")
	dir, n2 := p.Node("n1", 1), p.Node("n2", 2)
	p.Revoke("node/n2", dir)
	s := open(t, dir, true)
	for _, from := range []string{n2, other.Node("n3", 3)} {
		if err := errors.Join(os.Rename(filepath.Join(from, identity.FileCRLs), filepath.Join(dir, identity.FileCRLs)), s.Reload()); err != nil {
			t.Fatal(err)
		}
		if _, ok := s.Node(shown(t, n2)); ok {
			t.Errorf("accepted again with the list of %s", from)
		}
	}
}

// certified returns the state of a connection with n2, whose certificate was issued a while ago.
func certified(t *testing.T, p *pkitest.PKI, id routerid.ID, keys *ca.PrivateKeys, ago, valid time.Duration) tls.ConnectionState {
	t.Helper()
	certs, err := p.CA.IssueNode(ca.Node{Name: "n2", RouterID: id}, keys.Public(), valid, time.Now().Add(-ago))
	if err != nil {
		t.Fatal(err)
	}
	return tls.ConnectionState{HandshakeComplete: true, PeerCertificates: []*x509.Certificate{certs.TLS}}
}

func newKeys(t *testing.T) *ca.PrivateKeys {
	t.Helper()
	keys, err := ca.NewPrivateKeys()
	if err != nil {
		t.Fatal(err)
	}
	return &keys
}

func trustOnly(t *testing.T, s *identity.Store, dir string, cas ...*x509.Certificate) {
	t.Helper()
	if err := errors.Join(os.WriteFile(filepath.Join(dir, identity.FileCA), identity.EncodeCertificates(cas...), 0o644), s.Reload()); err != nil {
		t.Fatal(err)
	}
}

// TestKeyInUseIsKnown: a member's certificate is not always the latest one that was shown in its name.
func TestKeyInUseIsKnown(t *testing.T) {
	for _, other := range []string{"out of use after a restore", "revoked", "longer-lived, from the old CA", "later, from a removed CA"} {
		synctest.Test(t, func(t *testing.T) {
			p, old, keys := pkitest.New(t, "main"), pkitest.New(t, "main"), newKeys(t)
			dir := p.Node("n1", 1)
			s := open(t, dir, true)
			trustOnly(t, s, dir, p.CA.Certificate, old.CA.Certificate)
			time.Sleep(time.Hour)
			used := certified(t, p, 2, keys, time.Minute, year)
			switch other {
			case "out of use after a restore":
				s.Node(certified(t, p, 2, newKeys(t), 0, year))
				for range 40 {
					s.Node(used)
					runFor(t, s, 2*time.Second)
				}
			case "revoked":
				thief := certified(t, p, 2, newKeys(t), 0, year)
				s.Node(thief)
				p.Revoke(thief.PeerCertificates[0].SerialNumber.Text(16), dir)
				trustOnly(t, s, dir, p.CA.Certificate)
			case "longer-lived, from the old CA":
				s.Node(certified(t, old, 2, keys, time.Hour, 5*year))
				s.Node(used)
				if !slices.ContainsFunc(s.Members(), used.PeerCertificates[0].Equal) {
					t.Errorf("%s: the renewal is not recorded", other)
				}
			default:
				s.Node(certified(t, old, 2, keys, 0, year))
				trustOnly(t, s, dir, p.CA.Certificate)
			}
			s.Node(used)
			time.Sleep(10 * year)
			if _, ok := s.Node(used); !ok || s.MemberRevoked("n2") {
				t.Errorf("the other one is %s: accepted %t, revoked %t", other, ok, s.MemberRevoked("n2"))
			}
		})
	}
}

// TestRevokedAfterNewRouterID: no CRL can list the certificate that the node had from a removed CA.
func TestRevokedAfterNewRouterID(t *testing.T) {
	p, old := pkitest.New(t, "main"), pkitest.New(t, "main")
	dir := p.Node("n1", 1)
	s := open(t, dir, true)
	trustOnly(t, s, dir, p.CA.Certificate, old.CA.Certificate)
	s.Node(certified(t, old, 2, newKeys(t), 0, year))
	s.Node(certified(t, p, 22, newKeys(t), 0, year))
	p.Revoke("node/n2", dir)
	trustOnly(t, s, dir, p.CA.Certificate)
	if !s.MemberRevoked("n2") {
		t.Error("it does not count as revoked")
	}
}

// TestManyMembers: no key is lost to the size of the cluster, or to a damaged entry beside it.
func TestManyMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := pkitest.New(t, "main")
		dir := p.Node("n1", 1)
		s := open(t, dir, true)
		const count = 1100
		for i := range count {
			c := p.Sign(func(c *x509.Certificate) {
				name := fmt.Sprint("node-", i)
				c.URIs, _ = identity.Holder{Kind: identity.KindNode, Name: name, RouterID: routerid.ID(i + 2)}.URIs("main")
				c.DNSNames = slices.Repeat([]string{name + ".rack-17.frankfurt.datacenter.example.org"}, 8)
			})
			s.Node(tls.ConnectionState{HandshakeComplete: true, PeerCertificates: []*x509.Certificate{c.Leaf}})
		}
		runFor(t, s, 3*time.Second)
		path := filepath.Join(dir, identity.FileMembers)
		text, err := os.ReadFile(path)
		damaged := identity.EncodeCertificates(&x509.Certificate{Raw: []byte("damaged")})
		if err := errors.Join(err, os.WriteFile(path, append(damaged, text...), 0o644)); err != nil {
			t.Fatal(err)
		}
		if got := len(open(t, dir, true).Members()); got != count+1 {
			t.Errorf("%d members are known after a restart, from %d bytes", got, len(text))
		}
	})
}
