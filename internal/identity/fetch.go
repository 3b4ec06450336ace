package identity

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"srr/internal/routerid"
	"srr/internal/tlsalert"
)

// fetchTimeout bounds one look at another node's lists.
const fetchTimeout = 10 * time.Second

// Tell has another node, at HOST:PORT of its console, ask this one at once for what was revoked.
func (s *Store) Tell(ctx context.Context, node routerid.ID, address string) error {
	response, err := s.Ask(ctx, node, address, http.MethodPost, ListPath, nil)
	if err != nil {
		return fmt.Errorf("tell node %s that there is a new list: %w", node, err)
	}
	return response.Body.Close()
}

// Ask makes a request to another node, at HOST:PORT of its console, in the name of this one. A
// body is JSON. The context must end.
func (s *Store) Ask(ctx context.Context, node routerid.ID, address, method, path string, body []byte) (*http.Response, error) {
	return s.ask(ctx, s.ClientTLS(node), address, method, path, body)
}

func (s *Store) ask(ctx context.Context, config *tls.Config, address, method, path string, body []byte) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, method, "https://"+address+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	if len(body) > 0 {
		r.Header.Set("Content-Type", "application/json")
	}
	transport := tlsalert.On(&http.Transport{TLSClientConfig: config, DisableKeepAlives: true})
	return transport.RoundTrip(r) // and no redirect anywhere
}

// Fetch asks another node, at HOST:PORT of its console, for what was revoked and
// takes over what is new.
func (s *Store) Fetch(ctx context.Context, node routerid.ID, address string) (news bool, err error) {
	return s.fetch(ctx, node.String(), s.ClientTLS(node), address)
}

// FetchFromVoter is the same at HOST:PORT where a node votes.
func (s *Store) FetchFromVoter(ctx context.Context, node, address string) (news bool, err error) {
	return s.fetch(ctx, node, s.ClientTLSByName(node), address)
}

func (s *Store) fetch(ctx context.Context, node string, config *tls.Config, address string) (news bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	response, err := s.ask(ctx, config, address, http.MethodGet, ListPath, nil)
	if err != nil {
		return false, fmt.Errorf("ask node %s what was revoked: %w", node, err)
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, MaxLists+1))
	err = errors.Join(err, response.Body.Close())
	if err == nil && response.StatusCode != http.StatusOK {
		err = errors.New("status " + response.Status)
	}
	if err != nil {
		return false, fmt.Errorf("ask node %s what was revoked: %w", node, err)
	}
	return s.Offer(text)
}
