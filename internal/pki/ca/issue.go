package ca

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/identity"
)

// Node is the subject of a node's certificates.
type Node struct {
	Name     string       `json:"name"`
	RouterID routerid.ID  `json:"router_id"`     // 0: a witness
	DNS      []string     `json:"dns,omitempty"` // host names for browsers, in addition to Name
	IPs      []netip.Addr `json:"ips,omitempty"` // addresses for browsers
	// Invitation is that of the vacancy for which a token of a shared cluster was made. No certificate has it.
	Invitation string `json:"invitation,omitempty"`
}

func holderOf(n Node) identity.Holder {
	if n.RouterID == 0 {
		return identity.Holder{Kind: identity.KindWitness, Name: n.Name}
	}
	return identity.Holder{Kind: identity.KindNode, Name: n.Name, RouterID: n.RouterID}
}

// NodeCertificates are a node's certificates for TLS and for signing records. A witness has only the first.
type NodeCertificates struct {
	TLS, Records *x509.Certificate
}

// NodeKeys are a node's public keys. The private keys stay on the node.
type NodeKeys struct {
	TLS     crypto.PublicKey // ECDSA P-256, or browsers refuse it
	Records ed25519.PublicKey
}

// IssueNode certifies the keys of a node.
func (c *CA) IssueNode(n Node, keys NodeKeys, valid time.Duration, now time.Time) (NodeCertificates, error) {
	holder := holderOf(n)
	t, err := c.template(holder, valid, now)
	if err != nil {
		return NodeCertificates{}, err
	}
	t.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	for _, name := range append([]string{n.Name}, n.DNS...) {
		if !slices.Contains(t.DNSNames, name) {
			t.DNSNames = append(t.DNSNames, name)
		}
	}
	for _, a := range n.IPs {
		t.IPAddresses = append(t.IPAddresses, net.IP(a.AsSlice()))
	}
	var out NodeCertificates
	out.TLS, err = c.issue(t, holder, keys.TLS, now)
	if err != nil {
		return NodeCertificates{}, err
	}
	if n.RouterID != 0 {
		out.Records, err = c.issueRecords(n, keys.Records, valid, now)
	}
	return out, err
}

// issueRecords certifies a record-signing key. The certificate is flooded, so it is kept minimal.
func (c *CA) issueRecords(n Node, key ed25519.PublicKey, valid time.Duration, now time.Time) (*x509.Certificate, error) {
	holder := identity.Holder{Kind: identity.KindRecords, Name: n.Name, RouterID: n.RouterID}
	t, err := c.template(holder, valid, now)
	if err != nil {
		return nil, err
	}
	t.Subject = pkix.Name{CommonName: n.Name}
	t.ExtKeyUsage = []x509.ExtKeyUsage{identity.RecordsUse}
	return c.issue(t, holder, key, now)
}

// IssueUser certifies the key of a user.
func (c *CA) IssueUser(name string, role identity.Role, key crypto.PublicKey, valid time.Duration, now time.Time) (*x509.Certificate, error) {
	holder := identity.Holder{Kind: identity.KindUser, Name: name, Role: role}
	t, err := c.template(holder, valid, now)
	if err != nil {
		return nil, err
	}
	t.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	return c.issue(t, holder, key, now)
}

func (c *CA) template(h identity.Holder, valid time.Duration, now time.Time) (*x509.Certificate, error) {
	uris, err := h.URIs(c.Cluster)
	if err != nil {
		return nil, err
	}
	end := now.Add(valid)
	if end.After(c.Certificate.NotAfter) {
		end = c.Certificate.NotAfter // a certificate never outlives its issuer
	}
	return &x509.Certificate{
		Subject:   pkix.Name{CommonName: h.Name, Organization: []string{c.Cluster}},
		NotBefore: now.Add(-backdate), NotAfter: end, URIs: uris,
		KeyUsage: x509.KeyUsageDigitalSignature, BasicConstraintsValid: true,
	}, nil
}

// issue signs a certificate and adds it to the register.
func (c *CA) issue(t *x509.Certificate, h identity.Holder, key crypto.PublicKey, now time.Time) (*x509.Certificate, error) {
	if err := CheckKey(key); err != nil {
		return nil, fmt.Errorf("issue a certificate for %s: %w", h.Name, err)
	}
	cert, err := c.sign(t, c.Certificate, key)
	if err != nil {
		return nil, fmt.Errorf("issue a certificate for %s: %w", h.Name, err)
	}
	return cert, c.register(entryOf(cert, h, now))
}

// CheckKey refuses keys that are not of the two kinds that srrctl makes.
func CheckKey(key crypto.PublicKey) error {
	switch k := key.(type) {
	case ed25519.PublicKey:
		if len(k) == ed25519.PublicKeySize {
			return nil
		}
	case *ecdsa.PublicKey:
		if k.Curve == elliptic.P256() {
			return nil
		}
	}
	return fmt.Errorf("its key is a %T, want ECDSA P-256 or Ed25519", key)
}

// RenewNode certifies the keys that a node has once more, with the same names.
func (c *CA) RenewNode(name string, valid time.Duration, now time.Time) (NodeCertificates, error) {
	speak, records := c.latest(name)
	if speak == nil {
		return NodeCertificates{}, fmt.Errorf("renew node/%.40s: it has no unrevoked certificates; issue new ones with srrctl ca issue node or srrctl ca issue witness", name)
	}
	return c.reissue(speak, records, valid, now)
}

// Readdress certifies the keys of a member's certificates again, for another address.
func (c *CA) Readdress(speak, records *x509.Certificate, a netip.Addr, now time.Time) (NodeCertificates, error) {
	moved := *speak
	moved.IPAddresses = []net.IP{a.AsSlice()}
	return c.reissue(&moved, records, ValidNode, now)
}

// reissue certifies the keys of a member's certificates again, with the same names.
func (c *CA) reissue(speak, records *x509.Certificate, valid time.Duration, now time.Time) (NodeCertificates, error) {
	h, err := identity.HolderOf(c.Cluster, speak.URIs)
	if err != nil {
		return NodeCertificates{}, err
	}
	n := Node{Name: h.Name, RouterID: h.RouterID, DNS: speak.DNSNames}
	for _, ip := range speak.IPAddresses {
		if a, ok := netip.AddrFromSlice(ip); ok {
			n.IPs = append(n.IPs, a.Unmap())
		}
	}
	if records == nil {
		return c.IssueNode(n, NodeKeys{TLS: speak.PublicKey}, valid, now)
	}
	key, ok := records.PublicKey.(ed25519.PublicKey)
	if !ok {
		return NodeCertificates{}, fmt.Errorf("renew node/%s: the key for records is a %T", h.Name, records.PublicKey)
	}
	return c.IssueNode(n, NodeKeys{speak.PublicKey, key}, valid, now)
}

// latest returns a member's newest unrevoked certificates. A witness has one; a node has both, or nil is returned.
func (c *CA) latest(name string) (speak, records *x509.Certificate) {
	speak = c.last(name, identity.KindNode, identity.KindWitness)
	if speak == nil {
		return nil, nil
	}
	if h, err := identity.HolderOf(c.Cluster, speak.URIs); err == nil && h.Kind == identity.KindWitness {
		return speak, nil
	}
	records = c.last(name, identity.KindRecords)
	if records == nil {
		return nil, nil
	}
	return speak, records
}

// last returns the newest unrevoked certificate with that name and one of the kinds.
func (c *CA) last(name string, kinds ...identity.Kind) *x509.Certificate {
	for _, e := range slices.Backward(c.issued) {
		if slices.Contains(kinds, e.Kind) && e.Name == name && e.Revoked.IsZero() {
			if cert, err := x509.ParseCertificate(e.DER); err == nil && !c.superseded(e, cert) {
				return cert
			}
		}
	}
	return nil
}

// NewKey generates a TLS key. It is ECDSA, because browsers do not support Ed25519.
func NewKey() (*ecdsa.PrivateKey, error) { return ecdsa.GenerateKey(elliptic.P256(), rand.Reader) }
