package identity

import (
	"bytes"
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"time"

	"srr/internal/base/atomicfile"
)

// RenewPath is where a member asks the CA host for new certificates of its keys.
const RenewPath = "/api/v1/renew"

// Due reports whether a certificate should be renewed: a third of its lifetime is left, which of two years is
// eight months; or it is not valid yet, because it was issued under a wrong clock.
func Due(c *x509.Certificate, now time.Time) bool {
	return now.Before(c.NotBefore) || now.After(c.NotAfter.Add(-c.NotAfter.Sub(c.NotBefore)/3))
}

// Certificates returns this member's certificates for TLS and for records; nil for each that it lacks.
func (s *Store) Certificates() (speak, sign *x509.Certificate) {
	m := s.current.Load()
	if m.node != nil {
		speak = m.node.Leaf
	}
	if m.records != nil {
		sign = m.records.Certificate
	}
	return speak, sign
}

// RenewalDue reports whether this node should have its certificates renewed, and for
// how long it can still ask: until one of them ends.
func (s *Store) RenewalDue(now time.Time) (due bool, left time.Duration) {
	m := s.current.Load()
	if m.node == nil || !s.complete(m) || m.revokedOwn {
		return false, 0
	}
	speak := m.node.Leaf
	due, left = Due(speak, now), speak.NotAfter.Sub(now)
	if m.records != nil {
		sign := m.records.Certificate
		due, left = due || Due(sign, now), min(left, sign.NotAfter.Sub(now))
	}
	return due, left
}

// complete reports whether m has the record-signing key, or needs none because this is a witness.
func (s *Store) complete(m *material) bool { return m.records != nil || s.o.RouterID == 0 }

// Renew writes renewed certificates of this node's keys, which take effect at once. Each must have the same key and
// holder, come from the cluster's CA, be valid now, and not expire earlier without reason. A witness has no record
// certificate.
func (s *Store) Renew(speak, sign *x509.Certificate) error {
	m := s.current.Load()
	if m.node == nil || !s.complete(m) {
		return errors.New("renew certificates: this node has none")
	}
	if speak == nil || (sign == nil) != (m.records == nil) {
		return errors.New("renew certificates: they are those of another kind of node")
	}
	if err := m.verifySuccessor(s.o, s.o.tlsKind(), x509.ExtKeyUsageServerAuth, m.node.Leaf, speak); err != nil {
		return err
	}
	if sign != nil {
		if err := m.verifySuccessor(s.o, KindRecords, RecordsUse, m.records.Certificate, sign); err != nil {
			return err
		}
	}
	return s.writeRenewed(speak, sign)
}

// verifySuccessor verifies a certificate that is to replace one of this node's. An enrolled node knows only the cluster's CA,
// which signs without intermediates.
func (m *material) verifySuccessor(o StoreOptions, kind Kind, use x509.ExtKeyUsage, old, next *x509.Certificate) error {
	now := time.Now()
	v, err := m.verifyAt([]*x509.Certificate{next}, use, time.Time{})
	same, ok := old.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
	switch {
	case err != nil:
	case v.holder != (Holder{Kind: kind, Name: o.Node, RouterID: o.RouterID}):
		err = fmt.Errorf("it is of %s", v.holder)
	case !ok || !same.Equal(next.PublicKey):
		err = errors.New("it certifies a different key")
	case !isValidAt(next, now):
		err = fmt.Errorf("it is valid from %s to %s: correct the clock of this host or of the server that has issued it",
			next.NotBefore.UTC().Format(time.DateOnly), next.NotAfter.UTC().Format(time.DateOnly))
	case m.pins != nil: // a revoked certificate is replaced, too
	case next.NotAfter.Before(old.NotAfter) && !now.Before(old.NotBefore) && bytes.Equal(old.AuthorityKeyId, next.AuthorityKeyId):
		err = errors.New("it expires earlier")
	}
	if err != nil {
		return fmt.Errorf("renew the certificate of a %s: %w", kind, err)
	}
	return nil
}

// writeRenewed replaces both files. A crash in between is harmless, because the keys are unchanged.
func (s *Store) writeRenewed(speak, sign *x509.Certificate) error {
	dir, err := os.OpenRoot(s.o.Dir)
	if err != nil {
		return fmt.Errorf("write renewed certificates: %w", err)
	}
	err = atomicfile.WriteFile(dir, FileNode, EncodeCertificates(speak), 0o644)
	if sign != nil {
		err = errors.Join(err, atomicfile.WriteFile(dir, FileRecords, EncodeCertificates(sign), 0o644))
	}
	err = errors.Join(err, dir.Close())
	if err != nil {
		return fmt.Errorf("write renewed certificates: %w", err)
	}
	return s.Reload()
}
