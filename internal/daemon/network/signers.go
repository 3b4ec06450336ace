package network

import (
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"sync"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/medium/signed"
)

// signers verifies the signatures of records for display. It has its own keyring, so that queries never block the
// medium, whose keyring is the authoritative one.
type signers struct {
	authority signed.Authority

	mu      sync.Mutex
	keyring *signed.Keyring
	known   map[[sha256.Size]byte]string // by author and content
}

// maxVerdicts bounds the cache, which is cleared when it is full.
const maxVerdicts = 10_000

func newSigners(a signed.Authority) *signers {
	return &signers{authority: a, keyring: signed.NewKeyring(a), known: map[[sha256.Size]byte]string{}}
}

// learn adds the certificates among the records to the keyring. It must precede describe.
func (p *signers) learn(records func(yield func(routerid.ID, medium.Record) bool)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.keyring.Stale() {
		p.keyring.Renew()
		clear(p.known)
	}
	for author, r := range records {
		if r.Certificate != nil {
			_ = p.keyring.Learn(author, r.Certificate) // describe reports an invalid certificate
		}
	}
}

// describe returns one line about the signature of a record, or "" if this node has no signing key.
func (p *signers) describe(author routerid.ID, record []byte) string {
	if p.authority.Signer() == nil {
		return ""
	}
	h := sha256.New()
	fmt.Fprintf(h, "%s %x", author, sha256.Sum256(record))
	key := [sha256.Size]byte(h.Sum(nil))
	p.mu.Lock()
	defer p.mu.Unlock()
	if verdict, ok := p.known[key]; ok {
		return verdict
	}
	err := p.keyring.Verify(author, record)
	if err == signed.ErrUnknownKey {
		return "signature: " + err.Error() // not cached: the key may arrive later
	}
	verdict := "signature: good, by the key of the author"
	if err != nil {
		verdict = "signature: " + err.Error()
	}
	if len(p.known) >= maxVerdicts {
		clear(p.known)
	}
	p.known[key] = verdict
	return verdict
}

// describeCertificate describes a certificate record without verifying it.
func describeCertificate(der []byte) string {
	c, err := x509.ParseCertificate(der)
	if err != nil {
		return "certificate that cannot be read: " + err.Error()
	}
	return fmt.Sprintf("certificate %x of the key for records of %q, until %s, by %q",
		c.SerialNumber, c.Subject.CommonName, c.NotAfter.UTC().Format(time.DateOnly), c.Issuer.CommonName)
}
