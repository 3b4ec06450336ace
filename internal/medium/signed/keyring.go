// Package signed authenticates records: it tracks the keys that an authority certifies for each author, and verifies
// signatures against them. It is pure: the caller supplies certificate validation and signing.
package signed

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"slices"

	"srr/internal/base/routerid"
	"srr/internal/medium"
)

// Mode is the signature policy of a cluster.
type Mode uint8

// The modes, in the order in which a running cluster goes through them.
const (
	Off     Mode = iota // records are neither signed nor verified
	Warn                // signed and verified; untrusted records raise an alarm but are used
	Require             // untrusted records are ignored
)

// Signer signs the records of a node.
type Signer struct {
	Certificate []byte // of the key, in DER; at most medium.MaxCertificate
	Public      ed25519.PublicKey
	Sign        func(message []byte) ([]byte, error)
}

// Authority validates the certificates of keys.
type Authority interface {
	// Certify returns the certificate's author and key. It must not depend on the time: all nodes have to decide alike,
	// whatever their clocks say.
	Certify(der []byte) (author routerid.ID, key ed25519.PublicKey, err error)
	// Version grows when an earlier answer may not hold any more.
	Version() uint64
	// Signer returns this node's signer; nil if it has none. Once non-nil, it stays so.
	Signer() *Signer
}

// Sentinels of Verify and Learn, beside medium.ErrUnsigned; each wraps medium.ErrNotTrusted.
var (
	ErrUnknownKey  = fmt.Errorf("%w: the certificate of its key has not been seen", medium.ErrNotTrusted)
	ErrForged      = fmt.Errorf("%w: the signature does not match the author and content", medium.ErrNotTrusted)
	ErrReplayed    = fmt.Errorf("%w: an old record was replayed", medium.ErrNotTrusted)
	ErrCertificate = fmt.Errorf("%w: its certificate is not valid", medium.ErrNotTrusted)
)

// maxKeys bounds the keys of one author. Each has a certificate of the CA, so only replayed old certificates can reach
// the limit.
const maxKeys = 32

// Keyring holds the keys of all authors.
type Keyring struct {
	authority Authority
	version   uint64
	mine      [][]byte // this node's certificates, including former ones whose records are still flooded
	keys      map[routerid.ID]map[medium.KeyID]ed25519.PublicKey
}

// NewKeyring starts with nothing but this node's own key.
func NewKeyring(a Authority) *Keyring {
	b := &Keyring{authority: a}
	b.Renew()
	return b
}

// Stale reports whether the authority's version has changed since Renew.
func (b *Keyring) Stale() bool { return b.authority.Version() != b.version }

// Renew discards the learned keys: every certificate must be presented again.
func (b *Keyring) Renew() {
	b.version = b.authority.Version()
	b.keys = map[routerid.ID]map[medium.KeyID]ed25519.PublicKey{}
	s := b.authority.Signer()
	if s != nil && !slices.ContainsFunc(b.mine, func(der []byte) bool { return bytes.Equal(der, s.Certificate) }) {
		b.mine = append(b.mine, s.Certificate)
	}
	for _, der := range b.mine {
		if author, key, err := b.authority.Certify(der); err == nil {
			b.add(author, key)
		}
	}
}

// Own returns the ID of this node's own key; zero: it has none.
func (b *Keyring) Own() medium.KeyID {
	if s := b.authority.Signer(); s != nil {
		return medium.KeyIDOf(s.Public)
	}
	return medium.KeyID{}
}

// Learn validates a certificate and adds its key for the author.
func (b *Keyring) Learn(author routerid.ID, der []byte) error {
	of, key, err := b.authority.Certify(der)
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", ErrCertificate, err)
	case of != author:
		return fmt.Errorf("%w: it is of %s", ErrCertificate, of)
	}
	b.add(author, key)
	return nil
}

func (b *Keyring) add(author routerid.ID, key ed25519.PublicKey) {
	keys := b.keys[author]
	if keys == nil {
		keys = map[medium.KeyID]ed25519.PublicKey{}
		b.keys[author] = keys
	}
	if len(keys) < maxKeys {
		keys[medium.KeyIDOf(key)] = key
	}
}

// Verify returns nil if an author's key signed the encoded record.
func (b *Keyring) Verify(author routerid.ID, record []byte) error {
	message, id, signature, err := medium.Signature(record)
	if err != nil {
		return err
	}
	key, known := b.keys[author][id]
	switch {
	case !known:
		return ErrUnknownKey
	case !ed25519.Verify(key, message, signature):
		return ErrForged
	}
	return nil
}
