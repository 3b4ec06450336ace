package backend

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/base/routerid"
	"srr/internal/base/tlsalert"
	"srr/internal/identity"
)

// The console has no client certificate: with the node's, it would be a node at every port. srrd
// forwards its requests to other consoles, but only to the address that a node advertises, only for
// routes of the API that an operator may use, and with the user whom srrd has verified itself.

const (
	forwardPath = "/v1/console/on/"
	// unansweredHeader marks a response as srrd's own: the other node gave none.
	unansweredHeader = "Srr-Unanswered"
	// connectTimeout bounds the TCP connection, and again the handshake.
	connectTimeout = 5 * time.Second
	forwardTimeout = 60 * time.Second // until the response begins
	// maxForwarded is per priority, and exceeds a console's streams and slow requests.
	maxForwarded     = 512
	maxForwardedBody = 64 << 10
	maxForwardedHead = 16 << 10
)

// ForwardedHeaders are the headers of a user's request that reach another node.
var ForwardedHeaders = []string{"Accept", "Content-Type", "Last-Event-ID"}

// NoResponseError is the error of a forwarded request that got no response.
type NoResponseError struct {
	Text    string
	Sent    bool // there was a connection, so it may have been carried out
	Refused bool // the other node has rejected this node's certificate
}

func (e *NoResponseError) Error() string { return e.Text }

// Forwarder is the console's transport to another node's API. Requests need the headers of BearerOf.
type Forwarder struct {
	Srrd http.RoundTripper
	Node routerid.ID
}

// RoundTrip implements http.RoundTripper. Of the URL only the path and the query count.
func (f Forwarder) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	path := forwardPath + f.Node.String() + strings.TrimPrefix(r.URL.Path, "/"+api.Version)
	r.URL, r.Host = &url.URL{Scheme: "http", Host: "srrd", Path: path, RawQuery: r.URL.RawQuery}, "srrd"
	resp, err := f.Srrd.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	how, err := url.ParseQuery(resp.Header.Get(unansweredHeader))
	if err != nil || len(how) == 0 {
		return resp, nil
	}
	resp.Body.Close()
	return nil, &NoResponseError{Text: how.Get("text"), Sent: how.Get("sent") == "true", Refused: how.Get("refused") == "true"}
}

// forward is srrd's side of Forwarder.
func (s *Server) forward(w http.ResponseWriter, r *http.Request) {
	out, node, err := s.forwarded(w, r)
	if err != nil {
		s.opt.API.Respond(w, r, nil, err)
		return
	}
	release := s.opt.API.Acquire(w, r, s.forwarding)
	if release == nil {
		return
	}
	defer release()
	sent := false
	trace := &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { sent = true }}
	resp, err := tlsalert.On(&http.Transport{
		TLSClientConfig: s.opt.Identity.ClientTLS(node), DialContext: (&net.Dialer{Timeout: connectTimeout}).DialContext,
		DisableKeepAlives: true, DisableCompression: true,
		TLSHandshakeTimeout: connectTimeout, ResponseHeaderTimeout: forwardTimeout, MaxResponseHeaderBytes: maxForwardedHead,
	}).RoundTrip(out.WithContext(httptrace.WithClientTrace(r.Context(), trace)))
	if err == nil {
		defer resp.Body.Close()
		if resp.StatusCode >= http.StatusOK {
			copyResponse(w, resp)
			return
		}
		err = fmt.Errorf("status %d is not an API response", resp.StatusCode)
	}
	_, refused := errors.AsType[*tlsalert.Refused](err)
	how := url.Values{"text": {api.Truncate(err.Error(), 600)}, "sent": {strconv.FormatBool(sent)}, "refused": {strconv.FormatBool(refused)}}
	w.Header().Set(unansweredHeader, how.Encode())
	w.WriteHeader(http.StatusBadGateway)
}

// forwarded makes the request for the other node. That node decides on the user's role there.
func (s *Server) forwarded(w http.ResponseWriter, r *http.Request) (*http.Request, routerid.ID, error) {
	user, path := requesterOf(r.Context()), "/"+api.Version+"/"+r.PathValue("path")
	nodes := s.opt.Snapshot().Nodes
	i := slices.IndexFunc(nodes, func(n api.Node) bool { return n.RouterID.String() == r.PathValue("node") && n.Console != "" })
	switch needs := apiserver.RoleOf(r.Method + " " + path); {
	case needs == identity.Nobody:
		return nil, 0, fmt.Errorf("no path %q of the API: %w", api.Truncate(path, 64), api.ErrNotFound)
	case i < 0:
		return nil, 0, fmt.Errorf("node %s has no console: %w", api.Truncate(r.PathValue("node"), 64), api.ErrNotFound)
	case needs > identity.Operator:
		return nil, 0, forbidden("an administrator's request is not forwarded to another node")
	case user.Node != "" || r.RemoteAddr == "":
		return nil, 0, forbidden("only requests of this console's own users are forwarded")
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxForwardedBody))
	if err != nil {
		return nil, 0, fmt.Errorf("read the request: %w", err)
	}
	to := url.URL{Scheme: "https", Host: nodes[i].Console, Path: path, RawQuery: r.URL.RawQuery}
	out, err := http.NewRequestWithContext(r.Context(), r.Method, to.String(), bytes.NewReader(body))
	if err != nil {
		return nil, 0, fmt.Errorf("forward a request to %s: %w", nodes[i].Title(), err)
	}
	for _, h := range ForwardedHeaders {
		if v := r.Header.Get(h); v != "" {
			out.Header.Set(h, v)
		}
	}
	if user.Token {
		out.Header.Set(LoginHeader, user.Role.String()+" "+user.Name+" "+user.Via)
	} else {
		out.Header.Set(UserHeader, ChainOf(user.shown.PeerCertificates))
	}
	out.Header.Set(FromHeader, r.RemoteAddr)
	out.Header.Set(RequestHeader, "1")
	return out, nodes[i].RouterID, nil
}

// copyResponse passes each piece on at once: it may be a stream.
func copyResponse(w http.ResponseWriter, resp *http.Response) {
	for _, h := range []string{"Content-Type", "Retry-After"} {
		w.Header()[h] = resp.Header[h] // nil keeps net/http from guessing a type
	}
	w.WriteHeader(resp.StatusCode)
	rc, piece := http.NewResponseController(w), make([]byte, 16<<10)
	for rc.Flush() == nil {
		n, err := resp.Body.Read(piece)
		if _, gone := w.Write(piece[:n]); gone != nil || err == io.EOF {
			return
		}
		if err != nil {
			panic(http.ErrAbortHandler) // or a truncated response would look complete
		}
	}
}
