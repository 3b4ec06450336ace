package backend

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strings"
)

// The headers in which the console passes a client's credentials and address to srrd. It also passes on the headers of
// a forwarded request (auth.go) and the session cookie.
const (
	shownHeader = "Srr-Shown" // certificates, as in UserHeader
	peerHeader  = "Srr-Peer"  // address and port
)

// SessionCookie has the __Host- prefix: browsers send it only over TLS, and accept it only from this host (RFC
// 6265bis). They unavoidably send it to all ports of the host.
const SessionCookie = "__Host-srr-session"

// BearerOf returns the headers that identify the console's client in a request to srrd.
func BearerOf(r *http.Request) http.Header {
	h := http.Header{peerHeader: {r.RemoteAddr}}
	if r.TLS != nil && len(r.TLS.PeerCertificates) > 0 {
		h.Set(shownHeader, ChainOf(r.TLS.PeerCertificates))
	}
	for _, name := range []string{UserHeader, LoginHeader, FromHeader} {
		if v := r.Header.Get(name); v != "" {
			h.Set(name, v)
		}
	}
	if c, err := r.Cookie(SessionCookie); err == nil {
		h.Set("Cookie", c.Name+"="+c.Value)
	}
	return h
}

// restore rebuilds the client's address and TLS state from the headers of BearerOf. A request that the console makes
// for itself has no remote address.
func restore(r *http.Request) (err error) {
	r.RemoteAddr = r.Header.Get(peerHeader)
	r.TLS = &tls.ConnectionState{HandshakeComplete: true, Version: tls.VersionTLS13}
	if shown := r.Header.Get(shownHeader); shown != "" {
		r.TLS.PeerCertificates, err = readChain(shown)
	}
	return err
}

// maxChain bounds the certificates in a header.
const maxChain = 5

// ChainOf encodes certificates for a header.
func ChainOf(certs []*x509.Certificate) string {
	var out []string
	for _, c := range certs[:min(len(certs), maxChain)] {
		out = append(out, base64.StdEncoding.EncodeToString(c.Raw))
	}
	return strings.Join(out, ",")
}

func readChain(text string) (chain []*x509.Certificate, err error) {
	parts := strings.Split(text, ",")
	if len(parts) > maxChain {
		return nil, errors.New("too many certificates")
	}
	for _, p := range parts {
		der, err := base64.StdEncoding.DecodeString(p)
		if err != nil {
			return nil, fmt.Errorf("read a certificate: %w", err)
		}
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("read a certificate: %w", err)
		}
		chain = append(chain, c)
	}
	return chain, nil
}
