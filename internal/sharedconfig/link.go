package sharedconfig

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"srr/internal/sharedconfig/history"
	"srr/internal/transport"
)

const (
	// connectTimeout is how long an absent member delays a commit.
	connectTimeout = 2 * time.Second
	// requestTimeout bounds a request to a member that has accepted the connection. It may have to write to its disk.
	requestTimeout = 8 * time.Second
)

// Status is what this member knows of another.
type Status struct {
	Name      string
	Reachable bool   // the latest request succeeded
	Tried     bool   // there has been a request
	Err       error  // of that request
	Rejected  string // why a revision of one side is not stored by the other
	State            // as last reported
}

// ErrOldVersion means that a member runs a version without shared clusters.
var ErrOldVersion = errors.New("it runs a version of SRR that has no shared clusters")

// link is the client's side of the connection to one member.
type link struct {
	name          string
	address       netip.AddrPort
	others        []netip.Addr // its redundant links
	witness       bool
	member, guest *http.Transport // with and without this node's certificate
	wake          chan struct{}

	// Replica.mu guards these.
	stop   context.CancelFunc // nil until Run has started its goroutine
	status Status
}

func (r *Replica) newLink(m *history.Member) *link {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		return transport.SmallFrames(r.opt.Network).Dial(ctx, &net.Dialer{Timeout: connectTimeout}, network, address)
	}
	others := m.Links
	if m.Former.IsValid() {
		others = append(slices.Clip(others), m.Former)
	}
	if all := transport.Links(func(string) []netip.Addr { return others }).Of(m.Name, m.Address()); len(all) > 1 {
		dial = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return transport.Connect(ctx, r.opt.Network, all)
		}
	}
	newTransport := func(c *tls.Config) *http.Transport {
		return &http.Transport{
			TLSClientConfig: c, DialContext: dial, TLSHandshakeTimeout: requestTimeout,
			IdleConnTimeout: 3 * syncInterval, DisableCompression: true,
		}
	}
	anonymous := r.opt.Identity.ClientTLSByName(m.Name)
	anonymous.GetClientCertificate = nil
	l := &link{
		name: m.Name, address: m.Address(), others: m.Links, witness: m.Witness(), wake: make(chan struct{}, 1), status: Status{Name: m.Name},
		member: newTransport(r.opt.Identity.ClientTLSByName(m.Name)), guest: newTransport(anonymous),
	}
	l.guest.DisableKeepAlives = true
	return l
}

// leadsTo reports whether the link has the current addresses of a member. It may be nil.
func (l *link) leadsTo(m *history.Member) bool {
	return l != nil && l.address == m.Address() && slices.Equal(l.others, m.Links)
}

func (l *link) closeIdle() { l.member.CloseIdleConnections() }

// post sends one request. All requests are idempotent, so a connection that the server has closed is replaced.
func post[T any](ctx context.Context, t *http.Transport, to netip.AddrPort, path string, request any) (*T, error) {
	body, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+to.String()+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header["Idempotency-Key"] = nil
	resp, err := t.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxMessage))
	switch {
	case err != nil:
		return nil, err
	case resp.StatusCode == http.StatusNotFound:
		return nil, ErrOldVersion
	case resp.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("%s: %.200q", resp.Status, bytes.TrimSpace(text))
	}
	var response T
	return &response, json.Unmarshal(text, &response)
}

// unreachable reports whether an error means that no server has answered at all.
func unreachable(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "dial" || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)
}
