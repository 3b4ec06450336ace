package ca

import (
	"crypto/x509"
	"path/filepath"

	"srr/internal/identity"
)

// recoverRegister adds to the register the certificates and revocations found in this host's files. A register restored
// from a backup lacks all later entries.
func (c *CA) recoverRegister() error {
	for _, name := range []string{identity.FileMembers, identity.FileNode, identity.FileRecords} {
		certs, _ := identity.ReadCertificates(filepath.Join(c.pki, name)) // a host need not have them
		if err := c.adopt(certs...); err != nil {
			return err
		}
	}
	known := map[string]Entry{}
	for _, e := range c.issued {
		known[e.Serial] = e
	}
	var missing []Entry
	for _, l := range c.storedCRLs() {
		if l.Number != nil && l.Number.Cmp(c.number) > 0 {
			c.number.Set(l.Number)
		}
		for _, r := range l.RevokedCertificateEntries {
			e, ok := known[r.SerialNumber.Text(16)]
			if !ok {
				e = c.unregistered(r.SerialNumber.Text(16))
			}
			if e.Revoked.IsZero() {
				e.Revoked = r.RevocationTime
				known[e.Serial], missing = e, append(missing, e)
			}
		}
	}
	return c.register(missing...)
}

// adopt registers those certificates that this CA has signed and the register lacks.
func (c *CA) adopt(certs ...*x509.Certificate) error {
	var missing []Entry
	for _, cert := range certs {
		if cert == nil {
			continue
		}
		known := c.entry(cert)
		if known.DER != nil || cert.CheckSignatureFrom(c.Certificate) != nil {
			continue
		}
		if h, err := identity.HolderOf(c.Cluster, cert.URIs); err == nil {
			e := entryOf(cert, h, cert.NotBefore.Add(backdate))
			e.Revoked = known.Revoked
			missing = append(missing, e)
		}
	}
	return c.register(missing...)
}

// entry returns the register's entry of a certificate, or a zero one.
func (c *CA) entry(cert *x509.Certificate) Entry {
	if i, known := c.bySerial[cert.SerialNumber.Text(16)]; known {
		return c.issued[i]
	}
	return Entry{}
}
