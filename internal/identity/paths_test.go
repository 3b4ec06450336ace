package identity

import (
	"crypto/ed25519"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"testing"
	"time"
)

// signedPair returns a CA that expires after a day, and its certificate for a client, which lasts longer.
func signedPair(t *testing.T, from time.Time) (roots, chain []*x509.Certificate) {
	public, private, _ := ed25519.GenerateKey(nil) // it never fails
	sign := func(template, issuer *x509.Certificate) []*x509.Certificate {
		template.SerialNumber = big.NewInt(1)
		template.NotBefore = from
		der, err := x509.CreateCertificate(nil, template, issuer, public, private)
		if err != nil {
			t.Fatal(err)
		}
		certs, err := x509.ParseCertificates(der)
		if err != nil {
			t.Fatal(err)
		}
		return certs
	}
	ca := &x509.Certificate{
		Subject: pkix.Name{CommonName: "ca"}, NotAfter: from.AddDate(0, 0, 1), IsCA: true, BasicConstraintsValid: true,
	}
	leaf := &x509.Certificate{NotAfter: from.AddDate(1, 0, 0), ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	return sign(ca, ca), sign(leaf, ca)
}

func TestCachedPathAcceptsNothingElse(t *testing.T) {
	const client = x509.ExtKeyUsageClientAuth
	now := time.Now()
	roots, chain := signedPair(t, now)
	otherRoots, otherChain := signedPair(t, now)
	for name, verify := range map[string]func(*authorities) error{
		"an expired CA":       func(a *authorities) error { return a.chain(roots, chain, client, now.AddDate(0, 0, 2)) },
		"an earlier time":     func(a *authorities) error { return a.chain(roots, chain, client, now.Add(-time.Hour)) },
		"another use":         func(a *authorities) error { return a.chain(roots, chain, x509.ExtKeyUsageServerAuth, now) },
		"another CA":          func(a *authorities) error { return a.chain(otherRoots, chain, client, now) },
		"another certificate": func(a *authorities) error { return a.chain(roots, otherChain, client, now) },
		"a revocation": func(a *authorities) error {
			a.revoked = map[revocation]bool{revocationOf(roots[0], chain[0].SerialNumber): true}
			return a.chain(roots, chain, client, now)
		},
	} {
		a := &authorities{paths: newPathCache()}
		for _, at := range []time.Time{{}, now} {
			if err := a.chain(roots, chain, client, at); err != nil {
				t.Fatalf("got %v, want a valid chain", err)
			}
		}
		if verify(a) == nil {
			t.Errorf("the chain is accepted with %s, want an error", name)
		}
	}
}
