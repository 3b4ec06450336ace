package ca

import (
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"srr/internal/base/atomicfile"
	"srr/internal/identity"
)

// In a shared cluster every server has the issuing CA in identity.DirCA, and the other CAs beside it.
const (
	prefixOther = identity.DirCA + "."
	// PrefixPending begins the directory of a CA that is not accepted yet.
	PrefixPending = identity.DirCA + "-pending."
)

// otherName matches OtherDir, but no copy that an operator has made.
var otherName = regexp.MustCompile(`\.[0-9a-f]{24}$`)

// ID names a CA in directories and requests.
func ID(c *x509.Certificate) string {
	sum := sha256.Sum256(c.Raw)
	return fmt.Sprintf("%x", sum[:12])
}

// OtherDir is where a server keeps an accepted CA that does not issue.
func OtherDir(pki string, c *x509.Certificate) string { return filepath.Join(pki, prefixOther+ID(c)) }

// Dirs lists the directories in a directory of certificates whose names begin with a prefix.
func Dirs(pki, prefix string) (dirs []string) {
	entries, _ := os.ReadDir(pki) // without it there are none
	for _, e := range entries {
		if e.IsDir() && strings.HasPrefix(e.Name(), prefix) {
			dirs = append(dirs, filepath.Join(pki, e.Name()))
		}
	}
	return dirs
}

// OtherDirs lists the directories of the CAs that can only revoke.
func OtherDirs(pki string) []string {
	dirs := []string{filepath.Join(pki, DirOld)}
	if identity.Shared(pki) {
		dirs = append(dirs, slices.DeleteFunc(Dirs(pki, prefixOther), func(dir string) bool { return !otherName.MatchString(dir) })...)
	}
	return dirs
}

// CertificateIn returns the certificate of the CA in a directory; nil: there is none, or it lacks its key.
func CertificateIn(dir string) *x509.Certificate {
	certs, err := identity.ReadCertificates(filepath.Join(dir, fileCert))
	if err != nil || Stamp(dir) == "" {
		return nil
	}
	return certs[0]
}

// Move renames the directory of a CA while no command is using it.
func Move(from, to string) error {
	c, err := openDir(from)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := os.Rename(from, to); err != nil {
		return err
	}
	parent, err := os.OpenRoot(filepath.Dir(to))
	if err != nil {
		return err
	}
	return errors.Join(atomicfile.Sync(parent), parent.Close())
}

// ExportKey returns the CA's private key in PKCS #8.
func (c *CA) ExportKey() ([]byte, error) { return x509.MarshalPKCS8PrivateKey(c.key) }

// Import writes a CA into a directory, if the result of ExportKey is the key of the certificate.
func Import(dir string, cert *x509.Certificate, der []byte) error {
	parsed, err := x509.ParsePKCS8PrivateKey(der)
	key, ok := parsed.(crypto.Signer)
	if err != nil || !ok || !keyOf(cert, key) {
		return errors.New("import a CA: the key does not match its certificate")
	}
	text, err := identity.EncodeKey(key)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("import a CA: %w", err)
	}
	c, err := openDir(dir)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := atomicfile.WriteFile(c.dir, fileCert, identity.EncodeCertificates(cert), 0o644); err != nil {
		return err
	}
	return atomicfile.WriteFile(c.dir, fileKey, text, 0o600)
}

// HasKey reports whether a directory has the intact key of a CA.
func HasKey(dir string, cert *x509.Certificate) bool {
	key, err := identity.ReadKey(filepath.Join(dir, fileKey))
	return err == nil && keyOf(cert, key)
}

func keyOf(cert *x509.Certificate, key crypto.Signer) bool {
	public, ok := key.Public().(interface{ Equal(crypto.PublicKey) bool })
	return ok && public.Equal(cert.PublicKey)
}

// Merge registers those certificates from another server's register that this CA has signed. Revocations are not
// merged, because they arrive with the CRLs.
func (c *CA) Merge(ders [][]byte) error {
	var certs []*x509.Certificate
	for _, der := range ders {
		if cert, err := x509.ParseCertificate(der); err == nil {
			certs = append(certs, cert)
		}
	}
	slices.SortStableFunc(certs, func(a, b *x509.Certificate) int { return a.NotBefore.Compare(b.NotBefore) })
	return c.adopt(certs...)
}

// rootMessage cannot be mistaken for a certificate or a CRL, which begin with an ASN.1 sequence.
func rootMessage(digest []byte) []byte { return append([]byte("SRR first revision\x00"), digest...) }

// SignRoot signs the digest of a shared cluster's first revision.
func (c *CA) SignRoot(digest []byte) ([]byte, error) {
	return crypto.SignMessage(c.key, rand.Reader, rootMessage(digest), crypto.SHA256)
}

// VerifyRoot verifies a signature of SignRoot.
func VerifyRoot(by *x509.Certificate, digest, sig []byte) bool {
	return by.CheckSignature(x509.ECDSAWithSHA256, rootMessage(digest), sig) == nil
}

// Current reports whether a certificate is from this issuer, and on none of the CRLs. A nil certificate is.
func Current(cert, issuer *x509.Certificate, lists []*x509.RevocationList) bool {
	return cert == nil || cert.CheckSignatureFrom(issuer) == nil && !listed(lists, cert)
}

// checkPinned is checkPresented in a shared cluster, where a member may present any certificate for its key. The
// host names of one that no accepted CA has signed are the member's own claim. They count only for this host, which
// has the CA key anyway; a witness needs none.
func (c *CA) checkPinned(h identity.Holder, p *NodeCertificates) error {
	records := h
	records.Kind = identity.KindRecords
	if !c.pins.Admits(h, p.TLS) || h.Kind != identity.KindWitness && (p.Records == nil || !c.pins.Admits(records, p.Records)) {
		return identity.ErrNotPinned
	}
	accepted, _ := identity.ReadCertificates(filepath.Join(c.pki, identity.FileCA)) // without them none has signed it
	own, _ := identity.ReadCertificates(filepath.Join(c.pki, identity.FileNode))
	switch {
	case slices.ContainsFunc(own, p.TLS.Equal):
	case slices.ContainsFunc(accepted, func(by *x509.Certificate) bool { return p.TLS.CheckSignatureFrom(by) == nil }):
	case h.Kind == identity.KindWitness:
		plain := *p.TLS
		plain.DNSNames, plain.IPAddresses = nil, nil
		p.TLS = &plain
	default:
		return errors.New("its CA is no longer accepted: a server renews such a certificate itself")
	}
	return nil
}

// superseded reports whether a member's certificate is for a key that a shared cluster does not accept.
func (c *CA) superseded(e Entry, cert *x509.Certificate) bool {
	return c.pins != nil && e.Kind != identity.KindUser && e.Kind != identity.KindConsole &&
		!c.pins.Admits(identity.Holder{Kind: e.Kind, Name: e.Name, RouterID: e.RouterID}, cert)
}
