package health

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"

	"srr/internal/base/sockets"
)

const maxBody = 64 << 10 // bytes of a body that are searched

// HTTP is up when a GET is answered with a status in range and a body that
// matches.
type HTTP struct {
	Network sockets.Dialer

	URL  string // http or https; its host is where to connect
	Host string // header and, with https, server name; empty: the URL's

	// Insecure accepts any certificate.
	Insecure bool
	Roots    *x509.CertPool // nil: those of the host

	Status []StatusRange  // empty: 200–399
	Body   *regexp.Regexp // must match in the first 64 KiB; nil: not read
	// Follow follows up to ten redirects, all of them at the same address, each at its own port.
	Follow bool
}

// StatusRange is a range of status codes, inclusive.
type StatusRange struct{ From, To int }

// Check sends one request, on a new connection.
func (c *HTTP) Check(ctx context.Context) Result {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.URL, nil)
	if err != nil {
		return Unknownf("could not check: %v", err)
	}
	req.Host = cmp.Or(c.Host, req.URL.Host)
	req.Header.Set("User-Agent", "srr-check")
	client := http.Client{Transport: &pinnedTransport{check: c, first: req.URL}}
	if !c.Follow {
		client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}
	resp, err := client.Do(req)
	if err != nil {
		return FromError(ctx, errors.Unwrap(err)) // without the method and URL
	}
	defer resp.Body.Close()
	return c.evaluate(ctx, resp)
}

// pinnedTransport sends every request to the host of the first one, whichever host a redirect names: the check is about
// one service at one address.
type pinnedTransport struct {
	check *HTTP
	first *url.URL
}

// RoundTrip sends one request, on a connection of its own.
func (a *pinnedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	to := net.JoinHostPort(a.first.Hostname(), a.port(r.URL))
	name := url.URL{Host: cmp.Or(r.Host, r.URL.Host)} // the name that the certificate must have
	t := &http.Transport{
		DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
			return Dial(ctx, a.check.Network, network, to)
		},
		DisableKeepAlives:      true,
		MaxResponseHeaderBytes: 64 << 10,
		TLSClientConfig: &tls.Config{
			InsecureSkipVerify: a.check.Insecure, RootCAs: a.check.Roots, ServerName: name.Hostname(),
		},
	}
	return t.RoundTrip(r)
}

// port returns the port for a URL on the checked host. A server behind a proxy redirects to the proxy's name without a
// port: if the scheme is unchanged, the original port is used.
func (a *pinnedTransport) port(u *url.URL) string {
	switch {
	case u.Port() != "":
		return u.Port()
	case u.Scheme == a.first.Scheme && a.first.Port() != "":
		return a.first.Port()
	case u.Scheme == "https":
		return "443"
	}
	return "80"
}

func (c *HTTP) evaluate(ctx context.Context, resp *http.Response) Result {
	if !c.accepts(resp.StatusCode) {
		r := Downf("status %s", resp.Status)
		if resp.StatusCode >= http.StatusBadRequest {
			r.HTTPError = resp.StatusCode
		}
		return r
	}
	if c.Body == nil {
		return Upf("status %s", resp.Status)
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxBody))
	if c.Body.Match(body) {
		return Upf("status %s, body matches", resp.Status)
	}
	if err != nil {
		return FromError(ctx, err)
	}
	return Downf("status %s, body does not match %q", resp.Status, c.Body)
}

func (c *HTTP) accepts(status int) bool {
	if len(c.Status) == 0 {
		return status >= 200 && status <= 399
	}
	for _, r := range c.Status {
		if status >= r.From && status <= r.To {
			return true
		}
	}
	return false
}
