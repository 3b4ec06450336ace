package identity

import (
	"crypto/x509"
	"net"
	"slices"
	"strings"
)

// Reachable is how browsers reach a node at HOST:PORT without a warning: by a name that its
// certificate has. An address that it has needs no DNS; otherwise the first name that was given
// for browsers counts, and not the node's own, which few resolvers know.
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

// Reachable is how browsers reach this node at HOST:PORT.
func (p *TrustBundle) Reachable(at string) string {
	if len(p.Own) > 0 {
		if c, err := x509.ParseCertificate(p.Own[0]); err == nil {
			return Reachable(c, at)
		}
	}
	return at
}
