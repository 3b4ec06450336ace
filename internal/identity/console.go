package identity

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"srr/internal/base/atomicfile"
)

// FileConsole is the certificate of this node's console; optional. Its key has no file: see ConsoleKey.
const FileConsole = "console.crt"

// ConsolePath is where a node requests its console's certificate from the node that has the CA.
const ConsolePath = "/api/v1/console-certificate"

// consoleGrace is how long the node's key still signs for a console that has just got its own
// certificate. The console process learns of it within a second, and handshakes may be under way.
const consoleGrace = 10 * time.Second

// Console is the identity that srrd lends to the console process: server handshakes only, with the
// console's key. While there is no usable FileConsole it is the node's key. It is safe for
// concurrent use.
type Console struct {
	store *Store

	mu       sync.Mutex
	material *material // the store's material and
	file     []byte    // the certificate from which the next two fields were derived
	cert     *x509.Certificate
	err      error
	shown    *x509.Certificate   // nil: the node's
	nodeKey  time.Time           // until when the node's key signs
	members  []*x509.Certificate // of the store, when Changes was called last
	changes  uint64
}

// NewConsole returns the console's identity on the node of a store.
func NewConsole(s *Store) *Console { return &Console{store: s} }

// ConsoleKey derives the console's key from the node's, which it does not reveal. So there is no
// further secret to create, back up or replace.
func ConsoleKey(node crypto.PrivateKey) (*ecdsa.PrivateKey, error) {
	key, ok := node.(*ecdsa.PrivateKey)
	if !ok {
		return nil, fmt.Errorf("derive the console's key: the node's is a %T, want ECDSA", node)
	}
	secret, err := key.Bytes()
	if err == nil {
		secret, err = hkdf.Key(sha256.New, secret, nil, "SRR console key", 32)
	}
	if err != nil {
		return nil, fmt.Errorf("derive the console's key: %w", err)
	}
	return ecdsa.ParseRawPrivateKey(elliptic.P256(), secret)
}

// ConsoleMatches reports whether a console certificate certifies this key, and has the issuer, the
// router ID and the host names of the node's certificate.
func ConsoleMatches(console, node *x509.Certificate, key crypto.PublicKey) bool {
	public, ok := console.PublicKey.(interface{ Equal(crypto.PublicKey) bool })
	if !ok || !public.Equal(key) || len(node.URIs) == 0 {
		return false
	}
	cluster := node.URIs[0].Host
	want, err := HolderOf(cluster, node.URIs)
	want.Kind = KindConsole
	have, bad := HolderOf(cluster, console.URIs)
	return err == nil && bad == nil && have == want && bytes.Equal(console.AuthorityKeyId, node.AuthorityKeyId) &&
		slices.Equal(console.DNSNames, node.DNSNames) && slices.EqualFunc(console.IPAddresses, node.IPAddresses, net.IP.Equal)
}

var errNoNodeCertificate = errors.New("this node has no certificate")

// checkConsole verifies a certificate for this node's console, whatever its dates.
func (m *material) checkConsole(c *x509.Certificate) error {
	if m.node == nil {
		return errNoNodeCertificate
	}
	key, err := ConsoleKey(m.node.PrivateKey)
	if err != nil {
		return err
	}
	if _, err := m.verify([]*x509.Certificate{c}, x509.ExtKeyUsageServerAuth, time.Time{}); err != nil {
		return err
	}
	if !ConsoleMatches(c, m.node.Leaf, key.Public()) {
		return errors.New("it does not match " + FileNode)
	}
	return nil
}

// current returns the console's own certificate, or why it shows the node's. One that has expired
// together with the node's stays: other nodes know its key, and renew through this console.
func (c *Console) current() (*material, *x509.Certificate, error) {
	chain, err := ReadCertificates(c.store.path(FileConsole))
	c.mu.Lock()
	defer c.mu.Unlock()
	m, now := c.store.current.Load(), time.Now()
	switch {
	case errors.Is(err, fs.ErrNotExist):
		c.file, c.cert, c.err = nil, nil, errors.New(FileConsole+" is missing")
	case err != nil:
		c.file, c.cert, c.err = nil, nil, err
	case m != c.material || !bytes.Equal(chain[0].Raw, c.file):
		c.material, c.file, c.cert, c.err = m, chain[0].Raw, chain[0], nil
		if err := m.checkConsole(c.cert); err != nil {
			c.cert, c.err = nil, fmt.Errorf("%s: %w", FileConsole, err)
		}
	}
	own, err := c.cert, c.err
	if own != nil && now.After(own.NotAfter) && !now.After(m.node.Leaf.NotAfter) {
		own, err = nil, errors.New(FileConsole+" has expired")
	}
	if !own.Equal(c.shown) {
		c.shown = own
		c.changes++
	}
	if own == nil {
		c.nodeKey = now.Add(consoleGrace)
	}
	return m, own, err
}

// Err says why the console uses the node's key; nil: it has its own certificate.
func (c *Console) Err() error {
	_, _, err := c.current()
	return err
}

// Due reports whether a certificate is to be requested: there is none, or the node's was renewed.
func (c *Console) Due() bool {
	m, own, _ := c.current()
	return m.node != nil && !m.revokedOwn && (own == nil || own.NotAfter.Before(m.node.Leaf.NotAfter))
}

// TrustBundle returns the store's bundle, with the certificate that the console presents.
func (c *Console) TrustBundle() TrustBundle {
	p := c.store.TrustBundle()
	if m, own, _ := c.current(); own != nil {
		p.Own = raw(m.withRoot([]*x509.Certificate{own}))
	}
	return p
}

// Changes increases with each change of the trust bundle.
func (c *Console) Changes() uint64 {
	_, _, _ = c.current() // updates the counter
	c.mu.Lock()
	defer c.mu.Unlock()
	if known := c.store.Members(); !slices.Equal(known, c.members) {
		c.members = known
		c.changes++
	}
	return c.changes + c.store.Changes()
}

// SignHandshake signs the handshake of a TLS server, and nothing else.
func (c *Console) SignHandshake(h Handshake) ([]byte, error) {
	m, _, _ := c.current()
	if m.node == nil {
		return nil, fmt.Errorf("sign a handshake: %w", errNoNodeCertificate)
	}
	if h.Console {
		key, err := ConsoleKey(m.node.PrivateKey)
		if err != nil {
			return nil, err
		}
		return h.sign(key)
	}
	c.mu.Lock()
	lent := time.Now().Before(c.nodeKey)
	c.mu.Unlock()
	if !lent {
		return nil, errors.New("sign a handshake: the console has its own certificate, and may not use the node's")
	}
	return h.sign(m.node.PrivateKey.(crypto.Signer))
}

// ConsoleRequest asks the CA to certify a console's key. The node signs it: the request may pass
// the console of the CA's host, which could claim to have seen any node's certificate.
type ConsoleRequest struct {
	Key       []byte `json:"key"` // PKIX, DER
	Signature []byte `json:"signature"`
}

func (q *ConsoleRequest) signed() []byte { return append([]byte("SRR console request\x00"), q.Key...) }

// Verify returns the key, if the holder of the node's certificate has signed the request.
func (q *ConsoleRequest) Verify(node *x509.Certificate) (crypto.PublicKey, error) {
	if err := node.CheckSignature(x509.ECDSAWithSHA256, q.signed(), q.Signature); err != nil {
		return nil, fmt.Errorf("the request is not signed by the node: %w", err)
	}
	return x509.ParsePKIXPublicKey(q.Key)
}

// Request returns this node's request, and the certificate that verifies it.
func (c *Console) Request() (q ConsoleRequest, node *x509.Certificate, err error) {
	m := c.store.current.Load()
	if m.node == nil {
		return q, nil, errNoNodeCertificate
	}
	key, err := ConsoleKey(m.node.PrivateKey)
	if err == nil {
		q.Key, err = x509.MarshalPKIXPublicKey(key.Public())
	}
	if err == nil {
		q.Signature, err = crypto.SignMessage(m.node.PrivateKey.(crypto.Signer), rand.Reader, q.signed(), crypto.SHA256)
	}
	return q, m.node.Leaf, err
}

// Install writes the console's certificate, which is in force at once.
func (c *Console) Install(cert *x509.Certificate) error {
	m := c.store.current.Load()
	if err := m.checkConsole(cert); err != nil {
		return fmt.Errorf("install the console's certificate: %w", err)
	}
	if cert.NotAfter.Before(m.node.Leaf.NotAfter) {
		return errors.New("install the console's certificate: it expires before the node's")
	}
	return WriteConsole(c.store.o.Dir, cert)
}

// WriteConsole writes FileConsole into a node's directory.
func WriteConsole(dir string, cert *x509.Certificate) error {
	root, err := os.OpenRoot(dir)
	if err == nil {
		err = errors.Join(atomicfile.WriteFile(root, FileConsole, EncodeCertificates(cert), 0o644), root.Close())
	}
	if err != nil {
		return fmt.Errorf("write the console's certificate: %w", err)
	}
	return nil
}
