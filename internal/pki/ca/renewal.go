package ca

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"srr/internal/identity"
)

// ErrRefused is wrapped by the errors of Renewal that may be disclosed to the member.
var ErrRefused = errors.New("the CA refuses the renewal")

// Renewal returns current certificates for the keys of those that a member presents, and issues new ones only
// if the register has none. The caller has authenticated presented.TLS, which may be from a CA that is being
// replaced. Members of older versions present no certificate for records; the register's is used then.
func (c *CA) Renewal(presented NodeCertificates, now time.Time) (certs NodeCertificates, issued bool, err error) {
	h, err := identity.HolderOf(c.Cluster, presented.TLS.URIs)
	if err != nil {
		return NodeCertificates{}, false, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	if h.Kind == identity.KindWitness {
		presented.Records = nil
	} else if presented.Records == nil {
		presented.Records = c.last(h.Name, identity.KindRecords)
	}
	if err := c.checkPresented(h, &presented, now); err != nil {
		return NodeCertificates{}, false, fmt.Errorf("%w: %w", ErrRefused, err)
	}
	if err := c.adopt(presented.TLS, presented.Records); err != nil {
		return NodeCertificates{}, false, err
	}
	certs = NodeCertificates{c.current(h, presented.TLS, now), c.current(h, presented.Records, now)}
	if certs.TLS != nil && (certs.Records != nil) == (presented.Records != nil) {
		return certs, false, nil
	}
	certs, err = c.reissue(presented.TLS, presented.Records, ValidNode, now)
	return certs, err == nil, err
}

func (c *CA) checkPresented(h identity.Holder, p *NodeCertificates, now time.Time) error {
	if err := c.CheckDates(now); err != nil {
		return err
	}
	switch {
	case h.Kind != identity.KindNode && h.Kind != identity.KindWitness:
		return fmt.Errorf("%s is not a member", h)
	case c.pins != nil:
		return c.checkPinned(h, p)
	case c.revoked(p.TLS):
		return errors.New("the certificate was revoked")
	case h.Kind == identity.KindWitness:
		return nil
	case p.Records == nil || c.revoked(p.Records):
		return errors.New("the certificate for records is unknown or revoked")
	}
	accepted, _ := identity.ReadCertificates(filepath.Join(c.pki, identity.FileCA)) // without them only this CA counts
	signed := slices.ContainsFunc(append(accepted, c.Certificate), func(by *x509.Certificate) bool { return p.Records.CheckSignatureFrom(by) == nil })
	h.Kind = identity.KindRecords
	if of, err := identity.HolderOf(c.Cluster, p.Records.URIs); err != nil || of != h || !signed {
		return errors.New("the certificate for records is not this member's")
	}
	return nil
}

// revoked also consults the CRLs of a CA that is being replaced.
func (c *CA) revoked(cert *x509.Certificate) bool {
	e, _ := c.entry(cert.SerialNumber.Text(16))
	return !e.Revoked.IsZero() || listed(identity.StoredCRLs(c.pki), cert)
}

// listed reports whether a CRL of a certificate's issuer has its serial number.
func listed(lists []*x509.RevocationList, cert *x509.Certificate) bool {
	return slices.ContainsFunc(lists, func(l *x509.RevocationList) bool {
		return bytes.Equal(l.AuthorityKeyId, cert.AuthorityKeyId) &&
			slices.ContainsFunc(l.RevokedCertificateEntries, func(e x509.RevocationListEntry) bool { return e.SerialNumber.Cmp(cert.SerialNumber) == 0 })
	})
}

// current returns the newest certificate of a member for the key of old that is neither revoked nor due; or nil.
func (c *CA) current(h identity.Holder, old *x509.Certificate, now time.Time) *x509.Certificate {
	for _, e := range slices.Backward(c.issued) {
		if old == nil || e.Name != h.Name || e.RouterID != h.RouterID || !e.Revoked.IsZero() {
			continue
		}
		cert, err := x509.ParseCertificate(e.DER)
		if err == nil && bytes.Equal(cert.RawSubjectPublicKeyInfo, old.RawSubjectPublicKeyInfo) && !identity.Due(cert, now) {
			return cert
		}
	}
	return nil
}
