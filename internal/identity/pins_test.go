package identity_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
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

// pinnedMember is an open directory of certificates.
type pinnedMember struct {
	*identity.Store
	dir string
	pin identity.Pin
}

func newPinnedMember(t *testing.T, p *pkitest.PKI, name string, id routerid.ID, valid time.Duration) pinnedMember {
	dir := p.Issue(ca.Node{Name: name, RouterID: id}, valid)
	s, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "main", Node: name, RouterID: id})
	if err != nil {
		t.Fatal(err)
	}
	pin, _ := s.OwnPin()
	return pinnedMember{s, dir, pin}
}

func (m pinnedMember) repin(t *testing.T, pins identity.Pins) {
	t.Helper()
	if err := errors.Join(identity.WritePins(m.dir, pins), m.Reload()); err != nil {
		t.Fatal(err)
	}
}

// acceptedBy verifies m in all three roles, which must agree.
func (m pinnedMember) acceptedBy(t *testing.T, s *identity.Store) error {
	t.Helper()
	speak, sign := m.Certificates()
	state := tls.ConnectionState{HandshakeComplete: true, PeerCertificates: []*x509.Certificate{speak}}
	err := s.ClientTLSByName(m.pin.Name).VerifyConnection(state)
	if _, ok := s.Member(state); ok != (err == nil) {
		t.Errorf("%s as a client: %t, as a server: %v", m.pin.Name, ok, err)
	}
	if sign != nil {
		if _, _, records := s.Certify(sign.Raw); (records == nil) != (err == nil) {
			t.Errorf("%s for records: %v, as a server: %v", m.pin.Name, records, err)
		}
	}
	return err
}

func TestPinsAloneAuthenticateMembers(t *testing.T) {
	ours, foreign := pkitest.New(t, "main"), pkitest.New(t, "main")
	n1, stranger := newPinnedMember(t, ours, "n1", 1, time.Hour), newPinnedMember(t, ours, "n4", 4, time.Hour)
	listed, expired := newPinnedMember(t, ours, "n2", 2, time.Hour), newPinnedMember(t, foreign, "n3", 3, -time.Minute)
	witness, renumbered := newPinnedMember(t, foreign, "pi", 0, time.Hour), newPinnedMember(t, ours, "n5", 5, time.Hour)
	otherKey := newPinnedMember(t, foreign, "n2", 2, time.Hour)
	ours.Revoke("node/n2", n1.dir)
	renumbered.pin.RouterID = 6
	n1.repin(t, identity.Pins{Members: []identity.Pin{n1.pin, listed.pin, expired.pin, witness.pin, renumbered.pin, {Name: "n4", RouterID: 4}}})

	var bundle identity.TrustBundle
	text, _ := json.Marshal(n1.TrustBundle())
	console := identity.New(identity.StoreOptions{})
	if err := errors.Join(json.Unmarshal(text, &bundle), console.Adopt(bundle, nil)); err != nil {
		t.Fatal(err)
	}
	for _, s := range []*identity.Store{n1.Store, console} {
		for _, m := range []pinnedMember{n1, listed, expired, witness} {
			if err := m.acceptedBy(t, s); err != nil {
				t.Errorf("%s: %v", m.pin.Name, err)
			}
		}
		for _, m := range []pinnedMember{stranger, renumbered, otherKey} {
			if err := m.acceptedBy(t, s); !errors.Is(err, identity.ErrNotPinned) {
				t.Errorf("%s: %v", m.pin.Name, err)
			}
		}
		for p, want := range map[*pkitest.PKI]bool{ours: true, foreign: false} {
			user := tls.ConnectionState{HandshakeComplete: true, PeerCertificates: []*x509.Certificate{p.User("anna", identity.Viewer).Leaf}}
			if _, err := s.User(user); (err == nil) != want {
				t.Errorf("a user: %v, want accepted: %t", err, want)
			}
		}
	}
	if n1.MemberRevoked("n2") || n1.Named("pi").Kind != identity.KindWitness {
		t.Errorf("n2 is revoked: %t; pi is %v", n1.MemberRevoked("n2"), n1.Named("pi"))
	}
}

// TestPinsApplyWhileFilesChange: the mirror process only polls, and each member that joins changes the files again.
func TestPinsApplyWhileFilesChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := pkitest.New(t, "main")
		n1, n2 := newPinnedMember(t, p, "n1", 1, time.Hour), newPinnedMember(t, p, "n2", 2, time.Hour)
		successor := newPinnedMember(t, pkitest.New(t, "main"), "n2", 2, time.Hour)
		n1.repin(t, identity.Pins{Members: []identity.Pin{n1.pin, n2.pin}})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go n1.Run(ctx)

		replaced := identity.Pins{Members: []identity.Pin{n1.pin, successor.pin}, Removed: []identity.Pin{n2.pin}}
		if err := identity.WritePins(n1.dir, replaced); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second) // one poll
		synctest.Wait()
		if err := successor.acceptedBy(t, n1.Store); err != nil {
			t.Errorf("the new key: %v", err)
		}
		if err := n2.acceptedBy(t, n1.Store); !errors.Is(err, identity.ErrRevoked) {
			t.Errorf("the replaced key: %v", err)
		}
	})
}

func TestRemovalSurvivesDamagedFiles(t *testing.T) {
	p := pkitest.New(t, "main")
	n1, n2 := newPinnedMember(t, p, "n1", 1, time.Hour), newPinnedMember(t, p, "n2", 2, time.Hour)
	pins := identity.Pins{Members: []identity.Pin{n1.pin}, Removed: []identity.Pin{n2.pin}}
	n2.repin(t, pins)
	damage := func(name string) {
		if err := os.WriteFile(filepath.Join(n1.dir, name), []byte("{}"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	check := func(when string) {
		if err := n2.acceptedBy(t, n1.Store); !errors.Is(err, identity.ErrRevoked) || !n1.MemberRevoked("n2") || n1.Revoked() || !n2.Revoked() || n1.acceptedBy(t, n1.Store) != nil {
			t.Errorf("%s: %v", when, err)
		}
	}
	damage(identity.FileCRLs)
	if identity.WritePins(n1.dir, pins) != nil || n1.Reload() == nil {
		t.Fatal("want pins beside a damaged CRL")
	}
	check("with a damaged CRL")
	damage(identity.FileKeys)
	if err := errors.Join(os.Remove(filepath.Join(n1.dir, identity.FileCRLs)), n1.Reload()); err != nil {
		t.Fatal(err)
	}
	check("with damaged pins")
	restarted, err := identity.Open(identity.StoreOptions{Dir: n1.dir, Cluster: "main", Node: "n1", RouterID: 1})
	if err != nil || n2.acceptedBy(t, restarted) == nil {
		t.Fatalf("a restart falls back to the CA, or fails: %v", err)
	}
	if !slices.ContainsFunc(n1.Warnings(time.Now()), func(w identity.Warning) bool { return strings.HasSuffix(w.Subject, identity.FileKeys) }) {
		t.Error("no warning")
	}
}
