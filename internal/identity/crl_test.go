package identity_test

import (
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"math/big"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/identity"
	"srr/internal/pki/ca"
	"srr/internal/pki/pkitest"
)

// TestRevocationsOnlyGrow: a restored CA signs a CRL with a higher number and without an entry.
func TestRevocationsOnlyGrow(t *testing.T) {
	p := pkitest.New(t, "main")
	o := identity.StoreOptions{Dir: p.Node("n1", 1), Cluster: "main", Node: "n1", RouterID: 1}
	shorter, err := p.CA.CRL(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	backup := filepath.Join(t.TempDir(), "ca")
	if err := os.CopyFS(backup, os.DirFS(filepath.Dir(p.KeyFile()))); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{".", "ca.key", "ca.crt"} {
		if err := os.Chmod(filepath.Join(backup, name), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	p.Revoke("node/n1", o.Dir)
	restored, err := ca.Open(backup)
	if err != nil {
		t.Fatal(err)
	}
	defer restored.Close()
	newer, err := restored.CRL(time.Now().Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	s, err := identity.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	survivesRestart := func(what string) {
		if again, err := identity.Open(o); err != nil || !again.Revoked() {
			t.Errorf("%s undid the revocation (%v)", what, err)
		}
	}
	if news, err := s.Offer(newer); !news || err != nil {
		t.Errorf("%t, %v", news, err)
	}
	survivesRestart("a newer CRL")
	if err := os.WriteFile(filepath.Join(o.Dir, identity.FileCRLs), shorter, 0o644); err != nil {
		t.Fatal(err)
	}
	if err := s.SaveCRLs(); err != nil {
		t.Error(err)
	}
	survivesRestart("a restored file")
}

func TestRevocationPassesDamagedFiles(t *testing.T) {
	for _, name := range []string{identity.FileCRLs, identity.FileNodeKey} {
		p := pkitest.New(t, "main")
		dir := p.Node("n1", 1)
		s, err := identity.Open(identity.StoreOptions{Dir: dir, Cluster: "main", Node: "n1", RouterID: 1})
		if err != nil {
			t.Fatal(err)
		}
		p.Revoke("node/n1")
		list, err := p.CA.CRL(time.Now())
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte("damaged"), 0o600); err != nil {
			t.Fatal(err)
		}
		if news, err := s.Offer(list); !news || err != nil || !s.Revoked() {
			t.Errorf("%s is damaged: news %t, revoked %t, %v", name, news, s.Revoked(), err)
		}
	}
}

// signCRL returns a CRL of the serial numbers from first on.
func signCRL(t *testing.T, p *pkitest.PKI, number, first, count int64, extensions ...pkix.Extension) []byte {
	t.Helper()
	key, err := identity.ReadKey(p.KeyFile())
	if err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	l := &x509.RevocationList{Number: big.NewInt(1<<62 + number), ThisUpdate: now, NextUpdate: now.Add(year), ExtraExtensions: extensions}
	for i := range count {
		l.RevokedCertificateEntries = append(l.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: big.NewInt(1<<62 + first + i), RevocationTime: now})
	}
	der, err := x509.CreateRevocationList(rand.Reader, l, p.CA.Certificate, key)
	if err != nil {
		t.Fatal(err)
	}
	return identity.EncodeCRL(der)
}

func offer(t *testing.T, s *identity.Store, list []byte) {
	t.Helper()
	if news, err := s.Offer(list); !news || err != nil {
		t.Fatalf("%d bytes: news %t, %v", len(list), news, err)
	}
}

// serials counts the different ones.
func serials(lists []*x509.RevocationList) int {
	all := map[string]bool{}
	for _, l := range lists {
		for _, e := range l.RevokedCertificateEntries {
			all[e.SerialNumber.String()] = true
		}
	}
	return len(all)
}

// TestLargeLists: what is merged and written can be read at the next start.
func TestLargeLists(t *testing.T) {
	p := pkitest.New(t, "main")
	dir := p.Node("n1", 1)
	s := open(t, dir, true)
	offer(t, s, signCRL(t, p, 1, 0, 15_000))
	offer(t, s, signCRL(t, p, 2, 1, 15_000))
	if got := serials(open(t, dir, true).CRLs()); got != 15_001 {
		t.Errorf("%d serial numbers", got)
	}
	offer(t, s, signCRL(t, p, 3, 0, 30_000))
	if identity.ReplaceCRLs(dir, func() ([]byte, error) { return make([]byte, identity.MaxCRLBytes+1), nil }) == nil {
		t.Error("a file was written that cannot be read")
	}
	if lists := open(t, dir, true).CRLs(); len(lists) != 1 || serials(lists) != 30_000 {
		t.Errorf("%d CRLs, %d serial numbers", len(lists), serials(lists))
	}
}

// TestCAThatDropsEntries: each CRL of an older CA host has a new entry, and lacks one that has expired.
func TestCAThatDropsEntries(t *testing.T) {
	p := pkitest.New(t, "main")
	dir := p.Node("n1", 1)
	s := open(t, dir, true)
	for i := range int64(41) {
		offer(t, s, signCRL(t, p, i, i, 20))
	}
	if news, err := s.Offer(signCRL(t, p, 7, 7, 20)); news || err != nil {
		t.Errorf("a redundant CRL: news %t, %v", news, err)
	}
	if lists := open(t, dir, true).CRLs(); len(lists) != 3 || serials(lists) != 60 {
		t.Errorf("%d CRLs, %d serial numbers", len(lists), serials(lists))
	}
}

// TestListsOfUserCA: only the newest CRL of each scope counts, whether it comes by hand or from a member.
func TestListsOfUserCA(t *testing.T) {
	p, company := pkitest.New(t, "main"), pkitest.New(t, "company")
	dir := p.Node("n1", 1)
	users := filepath.Join(dir, identity.DirUsers)
	if err := errors.Join(os.Mkdir(users, 0o755), os.WriteFile(filepath.Join(users, "company.crt"), identity.EncodeCertificates(company.CA.Certificate), 0o644)); err != nil {
		t.Fatal(err)
	}
	s := open(t, dir, true)
	own, first := identity.EncodeCRLs(s.CRLs()), signCRL(t, company, 1, 0, 10)
	offer(t, s, first)
	err := os.WriteFile(filepath.Join(dir, identity.FileCRLs), append(own, signCRL(t, company, 2, 10, 10)...), 0o644)
	if err := errors.Join(err, s.Reload(), s.SaveCRLs()); err != nil || serials(s.CRLs()) != 10 {
		t.Errorf("by hand: %d serial numbers, %v", serials(s.CRLs()), err)
	}
	offer(t, s, signCRL(t, company, 3, 20, 10))
	offer(t, s, signCRL(t, company, 4, 30, 1, pkix.Extension{Id: []int{2, 5, 29, 27}, Critical: true, Value: []byte{2, 1, 3}}))
	if news, err := s.Offer(first); news || err != nil {
		t.Errorf("an older CRL: news %t, %v", news, err)
	}
	if got := serials(open(t, dir, true).CRLs()); got != 11 {
		t.Errorf("%d serial numbers, want those of the newest CRL and its delta", got)
	}
}

// TestRevocationIsReadBesideDamage: the mirror process learns of revocations from the file.
func TestRevocationIsReadBesideDamage(t *testing.T) {
	p := pkitest.New(t, "main")
	dir, n2 := p.Node("n1", 1), shown(t, p.Node("n2", 2))
	s := open(t, dir, false)
	p.Revoke("node/n2", dir)
	if err := os.Remove(filepath.Join(dir, identity.FileRecordsKey)); err != nil || s.Reload() == nil {
		t.Fatalf("no damage: %v", err)
	}
	if _, ok := s.Node(n2); ok {
		t.Error("the revoked node is accepted")
	}
}

// TestUnwritableLists: the failure is reported, and the file is written as soon as that is possible.
func TestUnwritableLists(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := pkitest.New(t, "main")
		dir := p.Node("n1", 1)
		s, path := open(t, dir, true), filepath.Join(dir, identity.FileCRLs)
		if err := errors.Join(os.Remove(path), os.MkdirAll(filepath.Join(path, "obstacle"), 0o755)); err != nil {
			t.Fatal(err)
		}
		if news, err := s.Offer(signCRL(t, p, 1, 0, 1)); !news || err == nil {
			t.Fatalf("news %t, %v", news, err)
		}
		version := s.Version()
		runFor(t, s, 5*time.Second)
		if !warns(s, "a restart can undo revocations") || s.UnsavedCRLs() == nil || s.Version() != version {
			t.Errorf("version %d after %d; %+v", s.Version(), version, s.Warnings(time.Now()))
		}
		if err := os.RemoveAll(path); err != nil {
			t.Fatal(err)
		}
		runFor(t, s, 5*time.Second)
		if serials(identity.StoredCRLs(dir)) != 1 || s.UnsavedCRLs() != nil || len(s.Warnings(time.Now())) > 0 {
			t.Errorf("it was not written: %+v", s.Warnings(time.Now()))
		}
	})
}

// TestReloadUndoesNoRevocation: a reload that began before a CRL arrived ends after it.
func TestReloadUndoesNoRevocation(t *testing.T) {
	p := pkitest.New(t, "main")
	s := open(t, p.Node("n1", 1), true)
	for i := range int64(20) {
		lists, _ := identity.ParseCRLs(signCRL(t, p, i, 0, i+1))
		var reloading sync.WaitGroup
		reloading.Go(func() { _ = s.Reload() })
		time.Sleep(time.Duration(i) * 20 * time.Microsecond)
		s.Enforce(lists)
		reloading.Wait()
		if serials(s.CRLs()) != int(i)+1 {
			t.Fatalf("CRL %d is lost", i)
		}
	}
}
