package identity

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
)

// Reachable rewrites HOST:PORT to a name in the certificate, so that browsers show no warning. An address in the
// certificate is kept, as it needs no DNS. Otherwise the first name given for browsers is preferred to the node's own,
// which few resolvers know.
func Reachable(c *x509.Certificate, at string) string {
	host, port, err := net.SplitHostPort(at)
	if err != nil || c.VerifyHostname(host) == nil {
		return at
	}
	names := slices.DeleteFunc(slices.Clone(c.DNSNames), func(n string) bool { return strings.Contains(n, "*") })
	if i := slices.IndexFunc(names, func(n string) bool { return strings.Contains(n, ".") }); i >= 0 {
		host = names[i]
	} else if len(names) > 0 {
		host = names[0]
	}
	return net.JoinHostPort(host, port)
}

// Reachable applies the function Reachable to this node's certificate.
func (p *TrustBundle) Reachable(at string) string {
	if len(p.Own) > 0 {
		if c, err := x509.ParseCertificate(p.Own[0]); err == nil {
			return Reachable(c, at)
		}
	}
	return at
}

// CheckServer returns an error unless s is HOST:PORT.
func CheckServer(s string) error {
	host, port, err := net.SplitHostPort(s)
	if err == nil && (host == "" || port == "" || strings.ContainsAny(s, "/\\@?# \t\n")) {
		err = errors.New("want HOST:PORT")
	}
	if err != nil {
		return fmt.Errorf("server %.80q: %w", s, err)
	}
	return nil
}
