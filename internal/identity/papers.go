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

// TrustBundle are what a store knows and that is no secret. Who has them judges others as the store
// does, and can show who this node is if somebody signs for them. Certificates and lists are
// DER.
type TrustBundle struct {
	Cluster     string   `json:"cluster"`
	Authorities [][]byte `json:"authorities"`
	Users       [][]byte `json:"users,omitempty"` // other CAs that users come from
	Lists       [][]byte `json:"lists,omitempty"`
	Own         [][]byte `json:"own,omitempty"`     // of this node or its console, with what leads to its CA
	Members     [][]byte `json:"members,omitempty"` // see FileMembers
	Rules       []Rule   `json:"rules,omitempty"`
}

// TrustBundle are those of this moment.
func (s *Store) TrustBundle() TrustBundle {
	m := s.current.Load()
	p := TrustBundle{Cluster: m.name, Authorities: raw(m.cluster), Users: raw(m.users), Members: raw(s.Members()), Rules: *s.rules.Load()}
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

// Changes grows with each change of the papers.
func (s *Store) Changes() uint64 { return s.changes.Load() }

// Handshake is what a node signs to prove in a TLS handshake who it is (RFC 8446, 4.4.3).
type Handshake struct {
	Message []byte      `json:"message"`
	Hash    crypto.Hash `json:"hash"`
	PSS     bool        `json:"pss,omitempty"`
	Console bool        `json:"console,omitempty"` // with the console's key, not the node's
}

// serverContext begins what a server signs in a handshake, after the padding. A client's is another.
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

// Signer is how somebody else signs, as Console.SignHandshake does.
type Signer func(Handshake) ([]byte, error)

// Adopt replaces what a store knows by the papers of another one, which signs for it. After an
// error everything stays as it was.
func (s *Store) Adopt(p TrustBundle, sign Signer) error {
	m, err := p.read(sign)
	known, bad := parseCertificates(p.Members)
	if err = errors.Join(err, bad); err != nil {
		return fmt.Errorf("read the credentials of a node: %w", err)
	}
	m.members = s.members
	for _, c := range known {
		if h, err := HolderOf(p.Cluster, c.URIs); err == nil {
			s.members.note(&verified{leaf: c, holder: h}, time.Time{})
		}
	}
	s.current.Store(m)
	s.SetRules(p.Rules)
	return nil
}

func (p *TrustBundle) read(sign Signer) (_ *material, err error) {
	m := &material{authorities: authorities{name: p.Cluster, revoked: map[revocation]bool{}}}
	if m.cluster, err = parseCertificates(p.Authorities); err != nil {
		return nil, err
	}
	if m.users, err = parseCertificates(p.Users); err != nil {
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
		m.node = &tls.Certificate{Certificate: p.Own, Leaf: own[0], PrivateKey: elsewhere{own[0].PublicKey, slices.ContainsFunc(own[0].URIs, isConsoleURI), sign}}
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

// elsewhere is a key that somebody else has.
type elsewhere struct {
	public  crypto.PublicKey
	console bool
	sign    Signer
}

// Public implements crypto.Signer.
func (e elsewhere) Public() crypto.PublicKey { return e.public }

// Sign implements crypto.Signer. What has been hashed could be anything.
func (e elsewhere) Sign(io.Reader, []byte, crypto.SignerOpts) ([]byte, error) {
	return nil, errors.New("this key signs whole messages only")
}

// SignMessage implements crypto.MessageSigner, which crypto/tls looks for.
func (e elsewhere) SignMessage(_ io.Reader, message []byte, o crypto.SignerOpts) ([]byte, error) {
	_, pss := o.(*rsa.PSSOptions)
	return e.sign(Handshake{Message: message, Hash: o.HashFunc(), PSS: pss, Console: e.console})
}
