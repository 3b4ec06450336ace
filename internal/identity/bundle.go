package identity

import (
	"bytes"
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"
)

// TrustBundle is the public state of a Store. With it another process verifies peers as the store does and, given a
// Signer, presents this node's identity. Certificates and CRLs are DER.
type TrustBundle struct {
	Cluster     string   `json:"cluster"`
	Authorities [][]byte `json:"authorities"`
	Users       [][]byte `json:"users,omitempty"` // additional CAs for users
	Lists       [][]byte `json:"lists,omitempty"`
	Own         [][]byte `json:"own,omitempty"`     // the chain of this node or its console
	Members     [][]byte `json:"members,omitempty"` // see FileMembers
	Rules       []Rule   `json:"rules,omitempty"`
	Pins        *Pins    `json:"pins,omitempty"` // nil: the cluster is not shared
}

// TrustBundle returns the current bundle.
func (s *Store) TrustBundle() TrustBundle {
	m := s.current.Load()
	p := TrustBundle{Cluster: m.name, Authorities: raw(m.cluster), Users: raw(m.users), Members: raw(s.Members()), Rules: *s.rules.Load(), Pins: m.pins}
	for _, l := range m.lists {
		p.Lists = append(p.Lists, l.Raw)
	}
	if m.node != nil {
		p.Own = m.node.Certificate
	}
	return p
}

func raw(certs []*x509.Certificate) (out [][]byte) {
	for _, c := range certs {
		out = append(out, c.Raw)
	}
	return out
}

// Changes increases with each change of the trust bundle.
func (s *Store) Changes() uint64 { return s.changes.Load() }

// Handshake is a request to sign a TLS CertificateVerify message (RFC 8446, 4.4.3).
type Handshake struct {
	Message []byte      `json:"message"`
	Hash    crypto.Hash `json:"hash"`
	PSS     bool        `json:"pss,omitempty"`
	Console bool        `json:"console,omitempty"` // with the console's key, not the node's
}

// serverContext follows the padding in the message that a server signs. A client uses a different context.
const serverContext = "TLS 1.3, server CertificateVerify\x00"

// sign signs the handshake of a server, and nothing else.
func (h Handshake) sign(key crypto.Signer) ([]byte, error) {
	text, padded := bytes.CutPrefix(h.Message, bytes.Repeat([]byte{' '}, 64))
	if !padded || len(h.Message) > maxHandshake || !bytes.HasPrefix(text, []byte(serverContext)) {
		return nil, errors.New("sign a handshake: it is not that of a server")
	}
	var o crypto.SignerOpts = h.Hash
	if h.PSS {
		o = &rsa.PSSOptions{SaltLength: rsa.PSSSaltLengthEqualsHash, Hash: h.Hash}
	}
	if h.Hash != 0 && !h.Hash.Available() {
		return nil, errors.New("sign a handshake: there is no such hash")
	}
	return crypto.SignMessage(key, rand.Reader, h.Message, o)
}

// maxHandshake is the padding, the context and the longest hash.
const maxHandshake = 64 + 34 + 64

// Signer signs with a key held by another process, as Console.SignHandshake does.
type Signer func(Handshake) ([]byte, error)

// Adopt replaces the store's state with the bundle of another store, which signs for it. An error changes nothing.
func (s *Store) Adopt(p TrustBundle, sign Signer) error {
	m, err := p.read(sign)
	known, bad := parseCertificates(p.Members)
	if err = errors.Join(err, bad); err != nil {
		return fmt.Errorf("read the credentials of a node: %w", err)
	}
	m.members = s.members
	for _, c := range known {
		if h, err := HolderOf(p.Cluster, c.URIs); err == nil {
			s.members.record(&verified{leaf: c, holder: h}, time.Time{})
		}
	}
	s.current.Store(m)
	s.SetRules(p.Rules)
	return nil
}

func (p *TrustBundle) read(sign Signer) (_ *material, err error) {
	m := &material{authorities: authorities{name: p.Cluster, revoked: map[revocation]bool{}, pins: p.Pins}}
	m.cluster, err = parseCertificates(p.Authorities)
	if err != nil {
		return nil, err
	}
	m.users, err = parseCertificates(p.Users)
	if err != nil {
		return nil, err
	}
	for _, der := range p.Lists {
		l, err := x509.ParseRevocationList(der)
		if err == nil {
			err = m.revoke(l)
		}
		if err != nil {
			return nil, err
		}
	}
	own, err := parseCertificates(p.Own)
	if err == nil && len(own) > 0 {
		m.node = &tls.Certificate{Certificate: p.Own, Leaf: own[0], PrivateKey: remoteKey{own[0].PublicKey, slices.ContainsFunc(own[0].URIs, isConsoleURI), sign}}
	}
	return m, err
}

func parseCertificates(all [][]byte) (out []*x509.Certificate, err error) {
	for _, der := range all {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, err
		}
		out = append(out, c)
	}
	return out, nil
}

// remoteKey is a private key held by another process.
type remoteKey struct {
	public  crypto.PublicKey
	console bool
	sign    Signer
}

// Public implements crypto.Signer.
func (e remoteKey) Public() crypto.PublicKey { return e.public }

// Sign implements crypto.Signer. It always fails: a digest could be that of any message.
func (e remoteKey) Sign(io.Reader, []byte, crypto.SignerOpts) ([]byte, error) {
	return nil, errors.New("this key signs whole messages only")
}

// SignMessage implements crypto.MessageSigner, which crypto/tls looks for.
func (e remoteKey) SignMessage(_ io.Reader, message []byte, o crypto.SignerOpts) ([]byte, error) {
	_, pss := o.(*rsa.PSSOptions)
	return e.sign(Handshake{Message: message, Hash: o.HashFunc(), PSS: pss, Console: e.console})
}
