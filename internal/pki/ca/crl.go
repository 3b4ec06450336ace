package ca

import (
	"crypto/rand"
	"crypto/x509"
	"fmt"
	"math/big"
	"slices"
	"time"

	"srr/internal/identity"
)

// CRL signs a CRL and returns it in PEM. Entries never leave it, because members ignore the expiry of known
// keys. Its number is the time, unless a known CRL has a higher one.
func (c *CA) CRL(now time.Time) ([]byte, error) {
	c.number.Add(c.number, big.NewInt(1))
	if c.number.Cmp(big.NewInt(now.UnixNano())) < 0 {
		c.number.SetInt64(now.UnixNano())
	}
	t := &x509.RevocationList{Number: c.number, ThisUpdate: now.Add(-backdate), NextUpdate: now.Add(validCRL)}
	for _, e := range c.issued {
		if e.Revoked.IsZero() {
			continue
		}
		serial, ok := new(big.Int).SetString(e.Serial, 16)
		if !ok {
			return nil, fmt.Errorf("sign the CRL: %.40q is not a serial number", e.Serial)
		}
		t.RevokedCertificateEntries = append(t.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: serial, RevocationTime: e.Revoked})
	}
	der, err := x509.CreateRevocationList(rand.Reader, t, c.Certificate, c.key)
	if err != nil {
		return nil, fmt.Errorf("sign the CRL: %w", err)
	}
	return identity.EncodeCRL(der), nil
}

// Publish signs a CRL and merges it into those of this host.
func (c *CA) Publish(now time.Time) error {
	list, err := c.CRL(now)
	if err != nil {
		return err
	}
	return identity.AddCRLs(c.pki, list)
}

// PublishBy returns when Publish is due: after half the lifetime of this host's CRL. It is zero unless the host
// has exactly one CRL of this CA, with all revocations.
func (c *CA) PublishBy() time.Time {
	own, revoked := c.storedCRLs(), 0
	for _, e := range c.issued {
		if !e.Revoked.IsZero() {
			revoked++
		}
	}
	if len(own) != 1 || len(own[0].RevokedCertificateEntries) < revoked { // the register has all entries of own
		return time.Time{}
	}
	return own[0].NextUpdate.Add(-validCRL / 2)
}

// storedCRLs returns this host's CRLs that this CA has signed.
func (c *CA) storedCRLs() []*x509.RevocationList {
	return slices.DeleteFunc(identity.StoredCRLs(c.pki), func(l *x509.RevocationList) bool { return l.CheckSignatureFrom(c.Certificate) != nil })
}

// SignedAny reports whether a CA has signed one of the CRLs. A new CA signs its first when it is activated.
func SignedAny(by *x509.Certificate, lists []*x509.RevocationList) bool {
	return slices.ContainsFunc(lists, func(l *x509.RevocationList) bool { return l.CheckSignatureFrom(by) == nil })
}
