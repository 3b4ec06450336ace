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
	for _, l := range c.storedCRLs() {
		if l.Number != nil && l.Number.Cmp(c.number) > 0 {
			c.number.Set(l.Number)
		}
		var missing []Entry
		for _, r := range l.RevokedCertificateEntries {
			serial := r.SerialNumber.Text(16)
			e, known := c.entry(serial)
			if !known {
				e = c.unregistered(serial)
			}
			if e.Revoked.IsZero() {
				e.Revoked = r.RevocationTime
				missing = append(missing, e)
			}
		}
		if err := c.register(missing...); err != nil {
			return err
		}
	}
	return nil
}

// adopt registers those certificates that this CA has signed and the register lacks.
func (c *CA) adopt(certs ...*x509.Certificate) error {
	var missing []Entry
	for _, cert := range certs {
		if cert == nil {
			continue
		}
		known, _ := c.entry(cert.SerialNumber.Text(16))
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

// entry looks up a serial number in the register.
func (c *CA) entry(serial string) (e Entry, known bool) {
	i, known := c.bySerial[serial]
	if known {
		e = c.issued[i]
	}
	return e, known
}
