package identity

import (
	"bytes"
	"crypto/x509"
	"encoding/asn1"
	"slices"
)

// MergeCRLs adds CRLs to others, and reports whether that changed anything. A CRL goes only if the remaining
// ones of its CA have all its entries, so neither a restored CA nor a wrong clock undoes a revocation. The highest
// number always stays: the CA must exceed it, because older versions compare nothing else.
// Signatures are not checked.
func MergeCRLs(have, add []*x509.RevocationList) (all []*x509.RevocationList, changed bool) {
	return mergeCRLs(have, add, func(*x509.RevocationList) bool { return true })
}

// mergeCRLs is MergeCRLs, but of CRLs that are not permanent it takes only the newest.
func mergeCRLs(have, add []*x509.RevocationList, permanent func(*x509.RevocationList) bool) (all []*x509.RevocationList, changed bool) {
	all = slices.Clone(have)
	for _, l := range add {
		if containsCRL(all, l) {
			continue
		}
		s := series{}
		if permanent(l) {
			s.listed = map[string]int{}
		}
		for _, old := range all {
			if sameScope(old, l) {
				s.add(old)
			}
		}
		s.add(l)
		if s.dropIfRedundant(l) {
			continue
		}
		all = append(slices.DeleteFunc(all, func(old *x509.RevocationList) bool { return sameScope(old, l) && s.dropIfRedundant(old) }), l)
		changed = true
	}
	return all, changed
}

func containsCRL(all []*x509.RevocationList, l *x509.RevocationList) bool {
	return slices.ContainsFunc(all, func(have *x509.RevocationList) bool { return bytes.Equal(have.Raw, l.Raw) })
}

// series are CRLs of one scope.
type series struct {
	lists  []*x509.RevocationList
	listed map[string]int // how many of them have a serial number; nil: entries do not keep a CRL
}

func (s *series) add(l *x509.RevocationList) {
	s.lists = append(s.lists, l)
	s.count(l, 1)
}

func (s *series) count(l *x509.RevocationList, n int) {
	if s.listed == nil {
		return
	}
	for _, e := range l.RevokedCertificateEntries {
		s.listed[string(e.SerialNumber.Bytes())] += n
	}
}

// dropIfRedundant removes a CRL if another is at least as new, and the others have all its entries.
func (s *series) dropIfRedundant(l *x509.RevocationList) bool {
	if !slices.ContainsFunc(s.lists, func(o *x509.RevocationList) bool { return o != l && !older(o, l) }) {
		return false
	}
	s.count(l, -1)
	if s.listed != nil && slices.ContainsFunc(l.RevokedCertificateEntries, func(e x509.RevocationListEntry) bool {
		return s.listed[string(e.SerialNumber.Bytes())] == 0
	}) {
		s.count(l, 1)
		return false
	}
	s.lists = slices.DeleteFunc(s.lists, func(o *x509.RevocationList) bool { return o == l })
	return true
}

func older(a, b *x509.RevocationList) bool {
	if a.Number != nil && b.Number != nil {
		return a.Number.Cmp(b.Number) < 0
	}
	return a.ThisUpdate.Before(b.ThisUpdate)
}

// The extensions by which a CRL covers only a part of its CA's revocations (RFC 5280, 5.2.4 and 5.2.5).
var (
	oidDelta             = asn1.ObjectIdentifier{2, 5, 29, 27}
	oidDistributionPoint = asn1.ObjectIdentifier{2, 5, 29, 28}
)

// sameScope reports whether one CRL can supersede the other.
func sameScope(a, b *x509.RevocationList) bool {
	return bytes.Equal(a.RawIssuer, b.RawIssuer) && bytes.Equal(a.AuthorityKeyId, b.AuthorityKeyId) &&
		bytes.Equal(extension(a, oidDistributionPoint), extension(b, oidDistributionPoint)) &&
		(extension(a, oidDelta) == nil) == (extension(b, oidDelta) == nil)
}

func extension(l *x509.RevocationList, id asn1.ObjectIdentifier) []byte {
	for _, e := range l.Extensions {
		if e.Id.Equal(id) {
			return e.Value
		}
	}
	return nil
}
