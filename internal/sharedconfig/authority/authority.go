// Package authority converges a member's directory of certificates on the history of a shared cluster, and
// replicates the CA among the servers.
package authority

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"srr/internal/base/atomicfile"
	"srr/internal/identity"
	"srr/internal/pki/ca"
)

// CAs are the certificates of a cluster's CAs, in DER.
type CAs struct {
	Issuer   []byte
	Accepted [][]byte // the issuer is accepted even if it is not listed
}

// parse returns each CA once, the issuer first.
func (c CAs) parse() (all []*x509.Certificate, _ error) {
	for _, der := range append([][]byte{c.Issuer}, c.Accepted...) {
		cert, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("read the certificate of a CA: %w", err)
		}
		if !cert.IsCA {
			return nil, fmt.Errorf("%.100q is not a CA", cert.Subject)
		}
		if !slices.ContainsFunc(all, cert.Equal) {
			all = append(all, cert)
		}
	}
	return all, nil
}

// Install writes the pinned keys and the accepted CAs, and deletes the CRLs and keys of other CAs. A removed member
// loses all CA keys. Repeating it changes nothing, or completes a call that was interrupted. The caller then
// reloads its identity.Store.
func Install(pki string, cas CAs, pins identity.Pins) error {
	accepted, err := cas.parse()
	if err != nil {
		return err
	}
	layout.Lock()
	defer layout.Unlock()
	// The pins come first: they keep members of a dropped CA connected, and a new CA's key from removed ones.
	if err := identity.WritePins(pki, pins); err != nil {
		return err
	}
	if err := writeAccepted(pki, accepted); err != nil {
		return fmt.Errorf("install the CAs in %s: %w", pki, err)
	}
	if removed(pki, &pins) {
		return removeAll(allDirs(pki))
	}
	return arrange(pki, accepted)
}

func writeAccepted(pki string, accepted []*x509.Certificate) error {
	root, err := os.OpenRoot(pki)
	if err != nil {
		return err
	}
	defer root.Close()
	for _, name := range []string{ca.FileHost, ca.FileNext} { // they belong to a cluster with one CA host
		if err := root.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return identity.ReplaceCRLs(pki, func() ([]byte, error) {
		text := identity.EncodeCertificates(accepted...)
		if old, _ := root.ReadFile(identity.FileCA); !bytes.Equal(old, text) {
			if err := atomicfile.WriteFile(root, identity.FileCA, text, 0o644); err != nil {
				return nil, err
			}
		}
		stored := identity.StoredCRLs(pki)
		switch kept := ca.AcceptedCRLs(pki, stored, accepted...); len(kept) {
		case len(stored):
			return nil, nil
		case 0:
			return nil, root.Remove(identity.FileCRLs) // an empty file would count as damaged
		default:
			return identity.EncodeCRLs(kept), nil
		}
	})
}

// Generate creates a CA for a rotation, and returns its certificate. Its key is neither used nor replicated until
// Install accepts it.
func Generate(pki, cluster string) (der []byte, err error) {
	c, err := ca.Create(filepath.Join(pki, ca.PrefixPending+rand.Text()), cluster, time.Now())
	if err != nil {
		return nil, err
	}
	defer c.Close()
	root, err := os.OpenRoot(pki)
	if err != nil {
		return nil, err
	}
	return c.Certificate.Raw, errors.Join(atomicfile.Sync(root), root.Close())
}

// SignRoot signs the digest of the first revision with the key of the issuing CA.
func SignRoot(pki string, digest []byte) ([]byte, error) {
	c, err := ca.OpenActive(filepath.Join(pki, identity.DirCA))
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.SignRoot(digest)
}

// VerifyRoot reports whether one of the CAs that this member accepts now has made a signature with SignRoot.
func VerifyRoot(pki string, digest, sig []byte) bool {
	accepted, _ := installed(pki) // without them none has
	return slices.ContainsFunc(accepted, func(by *x509.Certificate) bool { return ca.VerifyRoot(by, digest, sig) })
}

// installed returns the accepted CAs; after Install the issuer is the first.
func installed(pki string) ([]*x509.Certificate, error) {
	return identity.ReadAuthorities(filepath.Join(pki, identity.FileCA))
}
