package identity

import (
	"bytes"
	"crypto/x509"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"time"
)

// maxChainLength bounds the length of a peer's chain; real ones have two or three certificates.
const maxChainLength = 5

// authorities are the trusted CAs and their revocations.
type authorities struct {
	name    string // of the cluster
	cluster []*x509.Certificate
	users   []*x509.Certificate // other CAs, for users only
	lists   []*x509.RevocationList
	revoked map[revocation]bool
	members *members // nil: dates always count
	pins    *Pins    // nil: members are verified by their CA
	paths   *pathCache
}

// revocation identifies a revoked certificate by its issuer's key and its serial number. CAs may share a name, but not
// a key.
type revocation struct{ issuer, serial string }

func revocationOf(issuer *x509.Certificate, serial *big.Int) revocation {
	return revocation{string(issuer.RawSubjectPublicKeyInfo), string(serial.Bytes())}
}

// verified is a certificate that was verified for a given time and key usage.
type verified struct {
	leaf    *x509.Certificate
	cluster bool   // by the cluster's own CA
	holder  Holder // set if cluster, and if the certificate names a holder
}

// verify is the single point of certificate verification, for listeners, outgoing connections and record keys. The
// chain is the leaf followed by optional intermediates. Dates are ignored if now is zero, and for a member's known key.
// In a shared cluster only its pinned key counts for a member.
func (a *authorities) verify(chain []*x509.Certificate, use x509.ExtKeyUsage, now time.Time) (verified, error) {
	if a.pins != nil && len(chain) > 0 {
		if h, err := HolderOf(a.name, chain[0].URIs); err == nil && pinnedKind(h.Kind) {
			return a.verifyPinned(h, chain[0], use, now)
		}
	}
	v, err := a.verifyAt(chain, use, now)
	if now.IsZero() || a.members == nil || errors.Is(err, ErrRevoked) {
		return v, err
	}
	if err != nil {
		var undatedErr error
		v, undatedErr = a.verifyAt(chain, use, time.Time{})
		if errors.Is(undatedErr, ErrRevoked) {
			return v, undatedErr
		} else if undatedErr != nil || !isMember(&v) || !a.knows(&v, use) {
			return verified{}, err
		}
	}
	if isMember(&v) {
		if a.outlives(&v, use) {
			now = time.Time{}
		}
		a.members.record(&v, now)
	}
	return v, nil
}

// outlives reports whether a member's known certificate has to give way to this one, whatever their dates:
// its CA was removed, or it is a revoked one for another key.
func (a *authorities) outlives(v *verified, use x509.ExtKeyUsage) bool {
	known := a.members.of(v.holder)
	if known == nil || known.Equal(v.leaf) {
		return false
	}
	err := a.chain(a.cluster, []*x509.Certificate{known}, use, time.Time{})
	return err != nil && (!errors.Is(err, ErrRevoked) || !sameKey(known, v.leaf))
}

// orphaned reports whether none of the cluster's CAs has issued a member's certificate.
func (a *authorities) orphaned(chain []*x509.Certificate) bool {
	_, is := errors.AsType[x509.UnknownAuthorityError](a.chain(a.cluster, chain, x509.ExtKeyUsageAny, time.Time{}))
	return is
}

// knows reports whether a member's key was verified before, with a certificate that still counts.
func (a *authorities) knows(v *verified, use x509.ExtKeyUsage) bool {
	known := a.members.of(v.holder)
	return known != nil && sameKey(known, v.leaf) &&
		(known.Equal(v.leaf) || a.chain(a.cluster, []*x509.Certificate{known}, use, time.Time{}) == nil)
}

func (a *authorities) verifyAt(chain []*x509.Certificate, use x509.ExtKeyUsage, now time.Time) (verified, error) {
	switch {
	case len(chain) == 0:
		return verified{}, ErrNoCertificate
	case len(chain) > maxChainLength:
		return verified{}, fmt.Errorf("%d certificates at once, at most %d", len(chain), maxChainLength)
	}
	v := verified{leaf: chain[0], cluster: true}
	err := a.chain(a.cluster, chain, use, now)
	if unknown := (x509.UnknownAuthorityError{}); errors.As(err, &unknown) && use == x509.ExtKeyUsageClientAuth {
		v.cluster, err = false, a.chain(a.users, chain, use, now)
	}
	if err != nil {
		return verified{}, fmt.Errorf("certificate of %.100q: %w", v.leaf.Subject, err)
	}
	if v.cluster {
		v.holder, err = HolderOf(a.name, v.leaf.URIs)
		if err != nil && !errors.Is(err, errNotNamed) {
			return verified{}, fmt.Errorf("certificate of %.100q: %w", v.leaf.Subject, err)
		}
	}
	return v, nil
}

// chain looks for a path to one of the roots that contains no revoked certificate.
func (a *authorities) chain(roots, chain []*x509.Certificate, use x509.ExtKeyUsage, now time.Time) error {
	key := pathKey{roots: digestOfAll(roots), chain: digestOfAll(chain), use: use, isUndated: now.IsZero()}
	if key.isUndated {
		roots, chain, now = undated(roots), undated(chain), time.Unix(0, 0)
	}
	if way := a.paths.get(key, now); way != nil && a.notRevoked(way) == nil {
		return nil
	}
	o := x509.VerifyOptions{
		Roots: pool(roots), Intermediates: pool(chain[1:]), CurrentTime: now, KeyUsages: []x509.ExtKeyUsage{use},
	}
	ways, err := chain[0].Verify(o)
	if err != nil {
		return err
	}
	for _, way := range ways {
		if err = a.notRevoked(way); err == nil {
			a.paths.put(key, way)
			return nil
		}
	}
	return err
}

// ErrRevoked is wrapped by the error about a certificate that its CA has revoked.
var ErrRevoked = errors.New("it was revoked")

func (a *authorities) notRevoked(way []*x509.Certificate) error {
	for i, issuer := range way[1:] {
		if a.revoked[revocationOf(issuer, way[i].SerialNumber)] {
			return ErrRevoked
		}
	}
	return nil
}

func pool(certs []*x509.Certificate) *x509.CertPool {
	p := x509.NewCertPool()
	for _, c := range certs {
		p.AddCert(c)
	}
	return p
}

// issuer returns the accepted CA that signed a list; nil: none did.
func (a *authorities) issuer(list *x509.RevocationList) *x509.Certificate {
	for _, cas := range [][]*x509.Certificate{a.cluster, a.users} {
		for _, ca := range cas {
			if string(ca.RawSubject) == string(list.RawIssuer) && list.CheckSignatureFrom(ca) == nil {
				return ca
			}
		}
	}
	return nil
}

// revoke adds a CRL to those in force. That of an unknown CA is skipped, since nothing of that CA is accepted.
// One that names an accepted CA must have its signature.
func (a *authorities) revoke(list *x509.RevocationList) error {
	ca := a.issuer(list)
	if ca == nil {
		if a.named(list) {
			return fmt.Errorf("the CRL of %.100q has no valid signature of that CA", list.Issuer)
		}
		return nil
	}
	a.lists = append(a.lists, list)
	for _, e := range list.RevokedCertificateEntries {
		a.revoked[revocationOf(ca, e.SerialNumber)] = true
	}
	return nil
}

// named reports whether a CRL claims to be from an accepted CA.
func (a *authorities) named(list *x509.RevocationList) bool {
	return slices.ContainsFunc(slices.Concat(a.cluster, a.users), func(ca *x509.Certificate) bool {
		return bytes.Equal(ca.RawSubject, list.RawIssuer) && (list.AuthorityKeyId == nil || bytes.Equal(ca.SubjectKeyId, list.AuthorityKeyId))
	})
}

// permanent reports whether the entries of a CRL outlast it. Those of a CA for users do not: it drops expired
// certificates and may release a hold (RFC 5280, 3.3 and 5.3.1), and dates count for users.
func (a *authorities) permanent(list *x509.RevocationList) bool {
	return !slices.Contains(a.users, a.issuer(list))
}

// add merges those CRLs that an accepted CA has signed into the ones in force, and reports whether any was new.
// It leaves a copy of the earlier value intact.
func (a *authorities) add(lists []*x509.RevocationList) bool {
	all, news := mergeCRLs(a.lists, slices.DeleteFunc(slices.Clone(lists), func(l *x509.RevocationList) bool {
		return containsCRL(a.lists, l) || a.issuer(l) == nil
	}), a.permanent)
	if news {
		a.lists, a.revoked = nil, map[revocation]bool{}
		for _, l := range all {
			_ = a.revoke(l) // each has the signature of an accepted CA
		}
	}
	return news
}
