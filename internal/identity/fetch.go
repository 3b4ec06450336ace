package identity

import (
	"bytes"
	"context"
	"crypto/tls"
	"net/http"

	"srr/internal/base/routerid"
	"srr/internal/base/tlsalert"
)

// RequestNode sends a request to another node, at HOST:PORT of its console, authenticated as this node. A body is JSON.
// The context must end.
func (s *Store) RequestNode(ctx context.Context, node routerid.ID, address, method, path string, body []byte) (*http.Response, error) {
	return Request(ctx, s.ClientTLS(node), address, method, path, body)
}

// Request sends one HTTP request to HOST:PORT over a new connection. A body is JSON. The context must end.
func Request(ctx context.Context, config *tls.Config, address, method, path string, body []byte) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, method, "https://"+address+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if len(body) > 0 {
		r.Header.Set("Content-Type", "application/json")
	}
	transport := tlsalert.On(&http.Transport{TLSClientConfig: config, DisableKeepAlives: true})
	return transport.RoundTrip(r) // follows no redirects
}
