package identity

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium/signed"
)

// RecordsUse is the extended key usage of a record-signing key. Above all, it differs from those of TLS.
const RecordsUse = x509.ExtKeyUsageCodeSigning

var _ signed.Authority = (*Store)(nil)

// Certify implements signed.Authority: it returns the owner and key of a record certificate, ignoring its dates.
func (s *Store) Certify(der []byte) (routerid.ID, ed25519.PublicKey, error) {
	c, err := x509.ParseCertificate(der)
	if err != nil {
		return 0, nil, fmt.Errorf("read a certificate: %w", err)
	}
	v, err := s.current.Load().verify([]*x509.Certificate{c}, RecordsUse, time.Time{})
	if err != nil {
		return 0, nil, err
	}
	key, ok := c.PublicKey.(ed25519.PublicKey)
	if !ok || v.holder.Kind != KindRecords {
		return 0, nil, errors.New("it does not certify a key for signing records")
	}
	return v.holder.RouterID, key, nil
}

// Signer implements signed.Authority.
func (s *Store) Signer() *signed.Signer {
	r := s.current.Load().records
	if r == nil {
		return nil
	}
	return &signed.Signer{
		Certificate: r.Certificate.Raw,
		Public:      r.Certificate.PublicKey.(ed25519.PublicKey), // checked by verifyOwn
		Sign:        func(m []byte) ([]byte, error) { return r.Key.Sign(rand.Reader, m, crypto.Hash(0)) },
	}
}
