package identity

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"srr/internal/base/routerid"
)

// FileKeys has the Pins of a shared cluster. While it exists, they alone authenticate members.
const FileKeys = "cluster/keys.json"

// Pin binds a member's name and router ID to its public keys.
type Pin struct {
	Name      string      `json:"name"`
	RouterID  routerid.ID `json:"router_id,omitzero"`   // 0: a witness
	TLSKey    []byte      `json:"tls_key,omitempty"`    // PKIX, DER; empty for a vacancy
	RecordKey []byte      `json:"record_key,omitempty"` // raw Ed25519; a witness has none
}

// Pins are the keys of the current and of the former members.
type Pins struct {
	Members []Pin `json:"members"`
	Removed []Pin `json:"removed,omitempty"`
}

// NewPin returns the pin of a member. The record key of a witness is ignored.
func NewPin(name string, id routerid.ID, tls crypto.PublicKey, records ed25519.PublicKey) (Pin, error) {
	der, err := x509.MarshalPKIXPublicKey(tls)
	if err != nil {
		return Pin{}, fmt.Errorf("pin the key of %s: %w", name, err)
	}
	if id == 0 {
		records = nil
	}
	return Pin{Name: name, RouterID: id, TLSKey: der, RecordKey: records}, nil
}

// holder is that of the member's TLS certificate.
func (p Pin) holder() Holder {
	if p.RouterID == 0 {
		return Holder{Kind: KindWitness, Name: p.Name}
	}
	return Holder{Kind: KindNode, Name: p.Name, RouterID: p.RouterID}
}

// matches reports whether a certificate, which names h, is for one of the pinned keys.
func (p Pin) matches(h Holder, c *x509.Certificate) bool {
	if h.Kind == KindRecords {
		key, ok := c.PublicKey.(ed25519.PublicKey)
		return ok && h.Name == p.Name && h.RouterID == p.RouterID && bytes.Equal(key, p.RecordKey)
	}
	return h == p.holder() && bytes.Equal(c.RawSubjectPublicKeyInfo, p.TLSKey)
}

// Admits reports whether a certificate, which names h, is for a key of a current member.
func (p *Pins) Admits(h Holder, c *x509.Certificate) bool {
	return slices.ContainsFunc(p.Members, func(m Pin) bool { return m.matches(h, c) })
}

// Excludes reports whether a certificate is for the TLS key of a former member, and of no current one.
func (p *Pins) Excludes(c *x509.Certificate) bool {
	has := func(m Pin) bool { return bytes.Equal(c.RawSubjectPublicKeyInfo, m.TLSKey) }
	return slices.ContainsFunc(p.Removed, has) && !slices.ContainsFunc(p.Members, has)
}

// WritePins replaces FileKeys in a directory of certificates, unless it is up to date.
func WritePins(dir string, p Pins) error {
	path := filepath.Join(dir, FileKeys)
	if p.Members == nil {
		p.Members = []Pin{}
	}
	text, err := json.MarshalIndent(p, "", "  ")
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	text = append(text, '\n')
	if old, err := readFile(path, false); err == nil && bytes.Equal(old, text) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	root, err := os.OpenRoot(filepath.Dir(path))
	if err == nil {
		err = errors.Join(writeFile(root, filepath.Base(path), text), root.Close())
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// ReadPins reads FileKeys in a directory of certificates; nil without an error: the cluster is not shared.
func ReadPins(dir string) (*Pins, error) {
	if !Shared(dir) {
		return nil, nil
	}
	path := filepath.Join(dir, FileKeys)
	text, err := readFile(path, false)
	if err != nil {
		return nil, err
	}
	p := &Pins{}
	if err := json.Unmarshal(text, p); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if p.Members == nil {
		return nil, fmt.Errorf("%s: it has no list of members", path)
	}
	return p, nil
}

// Shared reports whether a directory of certificates has FileKeys, intact or not.
func Shared(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, FileKeys))
	return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR)
}

// OwnPin returns the pin of this member's keys, if it has its certificates.
func (s *Store) OwnPin() (Pin, bool) {
	m := s.current.Load()
	if m.node == nil || !s.complete(m) {
		return Pin{}, false
	}
	p := Pin{Name: s.o.Node, RouterID: s.o.RouterID, TLSKey: m.node.Leaf.RawSubjectPublicKeyInfo}
	if m.records != nil {
		p.RecordKey = m.records.Certificate.PublicKey.(ed25519.PublicKey) // checked by readOwn
	}
	return p, true
}

// KeyHash returns the SHA-256 of a current member's TLS key, in hexadecimal; empty: it has none. p may be nil.
func (p *Pins) KeyHash(name string) string {
	if p == nil {
		return ""
	}
	for _, m := range p.Members {
		if m.Name == name && len(m.TLSKey) > 0 {
			return keyHash(m.TLSKey)
		}
	}
	return ""
}

func keyHash(der []byte) string { return fmt.Sprintf("%x", sha256.Sum256(der)) }
