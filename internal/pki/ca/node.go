package ca

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"

	"srr/internal/base/atomicfile"
	"srr/internal/identity"
)

// PrivateKeys are a node's private keys.
type PrivateKeys struct {
	TLS     crypto.Signer
	Records ed25519.PrivateKey
}

// NewPrivateKeys makes the keys of a node.
func NewPrivateKeys() (PrivateKeys, error) {
	key, err := NewKey()
	if err != nil {
		return PrivateKeys{}, fmt.Errorf("make a key: %w", err)
	}
	_, records, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return PrivateKeys{}, fmt.Errorf("make a key: %w", err)
	}
	return PrivateKeys{key, records}, nil
}

// Public returns the public keys.
func (p PrivateKeys) Public() NodeKeys {
	return NodeKeys{p.TLS.Public(), p.Records.Public().(ed25519.PublicKey)}
}

// WriteNode writes the directory of a node, as identity.Open reads it. Without
// keys, those that are there stay: a renewal. If the directory already trusts root, it keeps its other
// CAs and its CRLs.
func WriteNode(dir string, root *x509.Certificate, list []byte, certs NodeCertificates, keys *PrivateKeys) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("write certificates: %w", err)
	}
	d, err := os.OpenRoot(dir)
	if err != nil {
		return fmt.Errorf("write certificates: %w", err)
	}
	defer d.Close()
	files, err := nodeFiles(root, list, certs, keys)
	if err != nil {
		return err
	}
	merge := identity.TrustsCA(dir, sha256.Sum256(root.Raw))
	for _, f := range files {
		if merge && (f.name == identity.FileCA || f.name == identity.FileCRLs) {
			continue
		}
		if err := atomicfile.WriteFile(d, f.name, f.text, f.mode); err != nil {
			return fmt.Errorf("write %s in %s: %w", f.name, dir, err)
		}
	}
	if merge {
		return identity.AddCRLs(dir, list)
	}
	return nil
}

// CopyTrust gives a directory for another member all CAs and CRLs of this host, so that copying it there
// removes none.
func CopyTrust(pki, dir string, c *CA) error {
	if !identity.TrustsCA(pki, c.Hash()) {
		return nil
	}
	accepted, err := identity.ReadCertificates(filepath.Join(pki, identity.FileCA))
	if err != nil {
		return fmt.Errorf("write certificates: %w", err)
	}
	if err := writeCertificates(dir, identity.FileCA, accepted...); err != nil {
		return err
	}
	return identity.AddCRLs(dir, identity.EncodeCRLs(identity.StoredCRLs(pki)))
}

type file struct {
	name string
	text []byte
	mode os.FileMode
}

func nodeFiles(root *x509.Certificate, list []byte, certs NodeCertificates, keys *PrivateKeys) ([]file, error) {
	files := []file{
		{identity.FileNode, identity.EncodeCertificates(certs.TLS), 0o644},
		{identity.FileCRLs, list, 0o644},
		{identity.FileCA, identity.EncodeCertificates(root), 0o644},
	}
	if certs.Records != nil {
		files = append(files, file{identity.FileRecords, identity.EncodeCertificates(certs.Records), 0o644})
	}
	if keys == nil {
		return files, nil
	}
	speak, err := identity.EncodeKey(keys.TLS)
	if err != nil {
		return nil, err
	}
	secrets := []file{{identity.FileNodeKey, speak, 0o600}}
	if certs.Records != nil {
		sign, err := identity.EncodeKey(keys.Records)
		if err != nil {
			return nil, err
		}
		secrets = append(secrets, file{identity.FileRecordsKey, sign, 0o600})
	}
	return append(secrets, files...), nil
}
