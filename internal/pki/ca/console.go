package ca

import (
	"crypto"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"srr/internal/identity"
)

// ErrNotOurNode is the error of IssueConsole for a node certificate that this CA did not sign, or
// has revoked.
var ErrNotOurNode = errors.New("the node's certificate was issued by another CA, or was revoked")

// IssueConsole certifies the key of a node's console, for servers only, with the host names,
// addresses and dates of the node's certificate. A repeated request returns the same certificate.
func (c *CA) IssueConsole(node *x509.Certificate, key crypto.PublicKey, now time.Time) (cert *x509.Certificate, issued bool, err error) {
	h, err := identity.HolderOf(c.Cluster, node.URIs)
	if err != nil || h.Kind != identity.KindNode || c.revoked(node) || node.CheckSignatureFrom(c.Certificate) != nil {
		return nil, false, fmt.Errorf("issue a console certificate: %w", ErrNotOurNode)
	}
	if last := c.last(h.Name, identity.KindConsole); last != nil && identity.ConsoleMatches(last, node, key) && last.NotAfter.Equal(node.NotAfter) {
		return last, false, nil
	}
	h.Kind = identity.KindConsole
	t, err := c.template(h, 0, now)
	if err != nil {
		return nil, false, err
	}
	t.NotBefore, t.NotAfter, t.DNSNames, t.IPAddresses = node.NotBefore, node.NotAfter, node.DNSNames, node.IPAddresses
	t.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	cert, err = c.issue(t, h, key, now)
	return cert, err == nil, err
}

// consoleOf reports whether e is a console certificate of the node whose TLS certificate has this serial number. They
// are revoked together, because the node's key suffices to request a console certificate.
func (c *CA) consoleOf(serial string, e Entry) bool {
	return e.Kind == identity.KindConsole && slices.ContainsFunc(c.issued, func(n Entry) bool {
		return n.Kind == identity.KindNode && n.Name == e.Name && n.Serial == serial
	})
}

// WriteConsole adds the console's certificate to a node's directory that is carried there by hand:
// such a node may never reach the CA. Without keys it is a renewal, for the key that was certified
// last, if any was.
func (c *CA) WriteConsole(dir string, certs NodeCertificates, keys *PrivateKeys, now time.Time) error {
	if certs.Records == nil {
		return nil // a witness has no console
	}
	var public crypto.PublicKey
	if keys != nil {
		key, err := identity.ConsoleKey(keys.TLS)
		if err != nil {
			return err
		}
		public = key.Public()
	} else if last := c.last(certs.TLS.Subject.CommonName, identity.KindConsole); last != nil {
		public = last.PublicKey
	} else {
		return nil
	}
	cert, _, err := c.IssueConsole(certs.TLS, public, now)
	if err != nil {
		return err
	}
	return identity.WriteConsole(dir, cert)
}
