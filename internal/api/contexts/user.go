package contexts

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"time"

	"srr/internal/identity"
)

// Files names what a user needs to connect to a cluster.
type Files struct {
	CA   string `yaml:"ca" json:"ca"`
	CRL  string `yaml:"crl" json:"crl,omitempty"` // "": none
	Cert string `yaml:"cert" json:"cert"`
	Key  string `yaml:"key" json:"key"`
}

// User is the content of Files.
type User struct {
	Certificate tls.Certificate

	files Files
	cas   []*x509.Certificate
	crls  []*x509.RevocationList
}

// Read reads the files. It refuses an expired certificate, and a key that others can read.
func (f Files) Read(now time.Time) (*User, error) {
	cas, err := identity.ReadAuthorities(f.CA)
	if err != nil {
		return nil, fmt.Errorf("read the CA: %w", err)
	}
	certificate, err := identity.ReadUser(f.Cert, f.Key, now)
	if err != nil {
		return nil, err
	}
	u := &User{Certificate: certificate, files: f, cas: cas}
	if f.CRL == "" {
		return u, nil
	}
	u.crls, err = identity.ReadCRLs(f.CRL)
	if err != nil {
		return nil, fmt.Errorf("read the revocation list: %w", err)
	}
	return u, nil
}

// TLS returns the configuration for a connection to the node with this host name, address or router ID.
func (u *User) TLS(host string) (*tls.Config, error) {
	config, err := identity.UserTLS(u.cas, u.crls, u.Certificate, host)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", u.files.CA, err)
	}
	return config, nil
}

// CheckViewer returns nil if the certificate is known to permit no changes.
func (u *User) CheckViewer(now time.Time) error {
	const remedy = "in that cluster, run srrctl ca issue user NAME --role viewer --pem FILE"
	role, err := identity.RoleOf(u.cas, u.Certificate.Leaf, now)
	if err != nil {
		return fmt.Errorf("%s is not a viewer's certificate from %s (%w); %s", u.files.Cert, u.files.CA, err, remedy)
	}
	if role != identity.Viewer {
		return fmt.Errorf("%s has the role %s, and only a viewer's certificate is used; %s", u.files.Cert, role, remedy)
	}
	return nil
}
