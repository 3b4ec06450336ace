// Package client talks to the API of a daemon, over its unix socket or its console.
package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/base/sockets"
)

// Client sends requests to one daemon. It is safe for concurrent use.
type Client struct {
	socket string  // "" for a remote console
	base   url.URL // prefix of all API paths
	http   *http.Client
}

// answerWait is how long a daemon may take to send the response headers.
const responseHeaderTimeout = 65 * time.Second

// New returns a client of the daemon at a unix socket. It does not connect yet.
func New(path string) *Client { return On(sockets.Host{}, path) }

// On is New for the unix socket of any host.
func On(host sockets.Dialer, path string) *Client {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		d := net.Dialer{Timeout: 5 * time.Second}
		return host.Dial(ctx, &d, "unix", path)
	}
	base := url.URL{Scheme: "http", Host: "srrd", Path: "/" + api.Version}
	return &Client{socket: path, base: base, http: &http.Client{Transport: &http.Transport{
		DialContext:           dial,
		ResponseHeaderTimeout: responseHeaderTimeout,
		MaxIdleConns:          2,
		DisableCompression:    true,
	}}}
}

// Via returns a client whose requests the daemon or console passes to a node; "": to none. It shares the connections of c.
func (c *Client) Via(node string) *Client {
	via := *c
	via.base.Path = "/" + api.Version
	if node != "" {
		via.base.Path += "/on/" + node
	}
	return &via
}

// Over returns a client that uses the given transport.
func Over(t http.RoundTripper) *Client {
	base := url.URL{Scheme: "http", Host: "srrd", Path: "/" + api.Version}
	return &Client{socket: "its connection with the console", base: base, http: &http.Client{Transport: t}}
}

// Close closes idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

// Snapshot returns the cluster as the daemon sees it.
func (c *Client) Snapshot(ctx context.Context) (api.Snapshot, error) {
	return Get[api.Snapshot](ctx, c, "snapshot", nil)
}

// Served returns the availability of each service.
func (c *Client) Served(ctx context.Context) ([]api.Served, error) {
	return Get[[]api.Served](ctx, c, "availability", nil)
}

// Periods returns which node served a service, and its outages, oldest first.
func (c *Client) Periods(ctx context.Context, service string) ([]api.Period, error) {
	return Get[[]api.Period](ctx, c, "periods", url.Values{"service": {service}})
}

// Explain returns the reasons for a unit's placement.
func (c *Client) Explain(ctx context.Context, unit string) (api.Explain, error) {
	return Get[api.Explain](ctx, c, "explain", url.Values{"unit": {unit}})
}

// LSDB returns entries of the link-state database.
func (c *Client) LSDB(ctx context.Context, q api.LSDBQuery) ([]api.LSA, error) {
	v := values("type", q.Type, "area", q.Area, "id", q.ID, "advertiser", q.Advertiser)
	if q.Raw {
		v.Set("raw", "true")
	}
	return Get[[]api.LSA](ctx, c, "lsdb", v)
}

// Doctor returns the findings of the daemon's checks of its environment.
func (c *Client) Doctor(ctx context.Context) ([]api.Check, error) {
	return Get[[]api.Check](ctx, c, "doctor", nil)
}

// Outputs returns the retained outputs of a service. An empty primitive selects all.
func (c *Client) Outputs(ctx context.Context, service, primitive string) ([]api.Output, error) {
	return Get[[]api.Output](ctx, c, "outputs", values("service", service, "primitive", primitive))
}

// Status runs the `status` primitive of a service.
func (c *Client) Status(ctx context.Context, service string) (api.Output, error) {
	return Get[api.Output](ctx, c, "status", values("service", service))
}

// Send sends a change other than a shared one. If a rule forbids it, errors.As finds an *api.Refusal in the error.
func (c *Client) Send(ctx context.Context, change api.Change) (api.Reply, error) {
	return Post[api.Reply](ctx, c, change.Path(), change)
}

// Do sends a verb.
func (c *Client) Do(ctx context.Context, r api.Request) (api.Reply, error) {
	return c.Send(ctx, &r)
}

// Post sends a value to an API path and decodes the response.
func Post[T any](ctx context.Context, c *Client, path string, what any) (T, error) {
	var v T
	body, err := json.Marshal(what)
	if err != nil {
		return v, fmt.Errorf("encode the request: %w", err)
	}
	resp, err := c.send(ctx, http.MethodPost, path, nil, bytes.NewReader(body))
	if err != nil {
		return v, err
	}
	defer resp.Body.Close()
	return v, decode(resp.Body, &v)
}

// Get requests an API path and decodes the response.
func Get[T any](ctx context.Context, c *Client, path string, q url.Values) (T, error) {
	var v T
	resp, err := c.send(ctx, http.MethodGet, path, q, nil)
	if err != nil {
		return v, err
	}
	defer resp.Body.Close()
	return v, decode(resp.Body, &v)
}

// Open requests an API path and returns the undecoded response, which the caller closes.
func (c *Client) Open(ctx context.Context, path string, q url.Values) (io.ReadCloser, error) {
	resp, err := c.send(ctx, http.MethodGet, path, q, nil)
	if err != nil {
		return nil, err
	}
	return resp.Body, nil
}

func decode(r io.Reader, v any) error {
	if err := json.NewDecoder(io.LimitReader(r, api.MaxLine)).Decode(v); err != nil {
		return fmt.Errorf("read the response of the daemon: %w", err)
	}
	return nil
}

// send returns a response with status 200, or the error that the daemon reported.
func (c *Client) send(ctx context.Context, method, path string, q url.Values, body io.Reader) (*http.Response, error) {
	u := c.base
	u.Path, u.RawQuery = u.Path+"/"+path, q.Encode()
	req, err := http.NewRequestWithContext(ctx, method, u.String(), body)
	if err != nil {
		return nil, fmt.Errorf("query the daemon: %w", err)
	}
	if body != nil {
		req.Header.Set("Content-Type", "application/json")
		req.Header.Set(commandHeader, "1")
	}
	resp, err := c.http.Do(req)
	if err != nil {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		return nil, c.unreachable(cause(err))
	}
	if resp.StatusCode == http.StatusOK {
		return resp, nil
	}
	defer resp.Body.Close()
	return nil, responseError(resp)
}

// cause strips the synthetic URL from an error.
func cause(err error) error {
	if ue, ok := errors.AsType[*url.Error](err); ok {
		return ue.Err
	}
	return err
}

func responseError(resp *http.Response) error {
	var body api.ErrorBody
	b, _ := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	if err := json.Unmarshal(b, &body); err != nil || body.Error.Text == "" {
		return fmt.Errorf("the daemon answered %s: %s", resp.Status, strings.TrimSpace(string(b[:min(len(b), 200)])))
	}
	return &body.Error
}

// values builds a query of the pairs whose value is not empty.
func values(pairs ...string) url.Values {
	v := url.Values{}
	for i := 0; i+1 < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			v.Set(pairs[i], pairs[i+1])
		}
	}
	return v
}
