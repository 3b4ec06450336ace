package members

import (
	"bytes"
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/netip"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/base/sockets"
	"srr/internal/base/tlsalert"
	"srr/internal/identity"
	"srr/internal/transport"
)

// Port is a listener at which a member answers HTTP.
type Port int

// The ports differ in what they serve.
const (
	PeerPort    Port = iota // everything; only here the CA's key and register
	VotePort                // CRLs and renewals
	ConsolePort             // CRLs, renewals, console certificates and logins
)

// Endpoint is one port of a member.
type Endpoint struct {
	Member   string
	Port     Port
	RouterID routerid.ID // 0: the member is authenticated by its name
	// Addresses are in order of preference. There is at least one.
	Addresses []netip.AddrPort
	// Incarnation is that of the member's srrd, for an exchange that a restart undoes; otherwise 0.
	Incarnation uint64
}

// headStart is how long each address of an endpoint is tried before the next one is, too.
const headStart = 100 * time.Millisecond

// TLS returns a client configuration that accepts only this member.
func (e Endpoint) TLS(own *identity.Store) *tls.Config {
	if e.RouterID != 0 {
		return own.ClientTLS(e.RouterID)
	}
	return own.ClientTLSByName(e.Member)
}

// Request sends one request over a new connection to the first address that accepts it. It follows no redirect.
// A body is JSON. The context must end.
func (e Endpoint) Request(ctx context.Context, network sockets.Dialer, config *tls.Config, method, path string, body []byte) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, method, "https://"+e.Addresses[0].String()+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if len(body) > 0 {
		r.Header.Set("Content-Type", "application/json")
	}
	return e.Transport(network, config).RoundTrip(r)
}

// connectTimeout bounds the TCP connection, and again the handshake.
const connectTimeout = 10 * time.Second

// Transport sends each request to this endpoint as Request does. Of its URL only the path and the query count.
func (e Endpoint) Transport(network sockets.Dialer, config *tls.Config) http.RoundTripper {
	return endpointTransport{e, network, config}
}

type endpointTransport struct {
	to      Endpoint
	network sockets.Dialer
	config  *tls.Config
}

func (t endpointTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Scheme = "https"
	r.URL.Host = t.to.Addresses[0].String()
	// The context that net/http passes would outlast the request.
	connect := func(context.Context, string, string) (net.Conn, error) {
		return transport.Race(r.Context(), t.to.Addresses, headStart, func(ctx context.Context, at netip.AddrPort) (net.Conn, error) {
			return transport.SmallFrames(t.network).Dial(ctx, &net.Dialer{Timeout: connectTimeout}, "tcp", at.String())
		})
	}
	return tlsalert.On(&http.Transport{TLSClientConfig: t.config, TLSHandshakeTimeout: connectTimeout, DialContext: connect, DisableKeepAlives: true}).RoundTrip(r)
}
