package console

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"mime"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/console/backend"
	"srr/internal/identity"
)

// A request for another node is forwarded on the user's behalf, as package backend describes.
//
// That node may be compromised, and a browser would give its HTML this console's origin. So only the API's content
// types are passed through, and none of its other headers.

const (
	// forwardTimeout exceeds the time that another node takes for a command.
	forwardTimeout = 15 * time.Second
	maxReply       = 1 << 20
)

// client has srrd forward requests to another node.
func (s *Server) client(n *api.Node) http.RoundTripper {
	return backend.Forwarder{Srrd: s.opt.Srrd, Node: n.RouterID}
}

// mark tells srrd on whose behalf a request is.
func mark(out *http.Request, r *http.Request) { maps.Copy(out.Header, backend.BearerOf(r)) }

// bearerOf returns a key that identifies the user of a request.
func bearerOf(r *http.Request) string {
	if u := visitOf(r).user; u.Token || r.TLS == nil {
		return digest([]byte(u.Role.String() + " " + u.Name + " " + u.Via))
	}
	return digest([]byte(backend.ChainOf(r.TLS.PeerCertificates)))
}

// commandTimeout is how long another node may take to respond to a command.
func commandTimeout(verb api.Verb) time.Duration {
	if verb == api.ReloadConfig {
		return forwardTimeout + api.DeactivationWait
	}
	return forwardTimeout
}

// forwardCommand forwards a command to another node.
func (s *Server) forwardCommand(v *visit, n *api.Node, req api.Request) (api.Reply, error) {
	var reply api.Reply
	body, err := json.Marshal(req)
	if err != nil {
		return reply, fmt.Errorf("encode the command: %w", err)
	}
	ctx, cancel := context.WithTimeout(v.ctx, commandTimeout(req.Verb))
	defer cancel()
	to := url.URL{Scheme: "https", Host: n.Console, Path: "/v1/commands"}
	out, err := http.NewRequestWithContext(ctx, http.MethodPost, to.String(), bytes.NewReader(body))
	if err != nil {
		return reply, fmt.Errorf("forward the command to %s: %w", n.Title(), err)
	}
	out.Header.Set("Content-Type", "application/json")
	mark(out, v.r)
	resp, err := s.client(n).RoundTrip(out)
	if err != nil {
		return reply, unanswered(n, true, err)
	}
	defer resp.Body.Close()
	return reply, readReply(resp, n, &reply)
}

// fetch queries another node on the user's behalf. The response is for that user only, since that node has authorized
// it.
func fetch[T any](s *Server, v *visit, n *api.Node, path string, q url.Values) (T, error) {
	return fetchBy(s, v, n, path, q, func(resp *http.Response) (answer T, err error) {
		return answer, readReply(resp, n, &answer)
	})
}

// fetchBy is fetch with a custom decoder.
func fetchBy[T any](s *Server, v *visit, n *api.Node, path string, q url.Values, read func(*http.Response) (T, error)) (T, error) {
	var answer T
	if n.Console == "" {
		return answer, errors.New("it has no console to query")
	}
	return limited(s, v, func(ctx context.Context) (T, error) {
		ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
		defer cancel()
		to := url.URL{Scheme: "https", Host: n.Console, Path: "/" + api.Version + "/" + path, RawQuery: q.Encode()}
		out, err := http.NewRequestWithContext(ctx, http.MethodGet, to.String(), nil)
		if err != nil {
			return answer, fmt.Errorf("ask %s: %w", n.Title(), err)
		}
		mark(out, v.r)
		resp, err := s.client(n).RoundTrip(out)
		if err != nil {
			return answer, unanswered(n, false, err)
		}
		defer resp.Body.Close()
		return read(resp)
	})
}

func readReply(resp *http.Response, n *api.Node, reply any) error {
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxReply))
	if err != nil {
		return fmt.Errorf("read the response of %s: %w", n.Title(), err)
	}
	if resp.StatusCode == http.StatusOK {
		return json.Unmarshal(text, reply)
	}
	var failed api.ErrorBody
	if json.Unmarshal(text, &failed) != nil || failed.Error.Text == "" {
		return fmt.Errorf("%s answered: %s", n.Title(), resp.Status)
	}
	return &failed.Error
}

// forward proxies an API request to another node.
func (s *Server) forward(w http.ResponseWriter, r *http.Request) {
	v := visitOf(r)
	path := r.PathValue("path")
	n, err := v.snap.FindNode(r.PathValue("node"))
	needs := apiserver.RoleOf(r.Method + " /" + api.Version + "/" + path)
	switch {
	case v.user.Node != "":
		err = errors.New("a forwarded request is not forwarded again")
	case needs == identity.Nobody:
		err = fmt.Errorf("no path %q of the API: %w", api.Truncate(path, 64), api.ErrNotFound)
	case v.user.Role < needs:
		s.refuse(w, r, v.user, &forbidden{v.user, needs})
		return
	case needs > identity.Operator:
		writeAPIError(w, http.StatusForbidden, api.Error{
			Kind: api.KindForbidden, Needs: needs.String(),
			Text: "an administrator's request is not forwarded to another node: use that node's console, or run the command there",
		})
		return
	case err == nil && n.Console == "":
		err = fmt.Errorf("%s has no console to forward this to: set console.listen in its srr.yaml: %w", n.Title(), api.ErrNotFound)
	}
	if err != nil {
		writeAPIError(w, http.StatusNotFound, api.Error{Kind: api.KindNotFound, Text: err.Error()})
		return
	}
	if !readBody(w, r) {
		return
	}
	by := s.client(n)
	if r.Method != http.MethodPost { // a command never waits for queries
		by = s.forwarding.wrap(by, n.RouterID, backend.CallerOf(v.user, "").Priority)
	}
	s.relay(w, r, relay{
		to: &url.URL{Scheme: "https", Host: n.Console, Path: "/" + api.Version + "/" + path, RawQuery: r.URL.RawQuery}, by: by,
		mark: mark, check: dataOnly, failed: func(err error) string { return unanswered(n, r.Method == http.MethodPost, err).Error() },
	})
}

// relay is the destination of a proxied request.
type relay struct {
	to     *url.URL
	by     http.RoundTripper
	mark   func(out, in *http.Request) // adds the user's identity
	check  func(*http.Response) error
	failed func(error) string
}

// relay proxies a request, dropping all but backend.ForwardedHeaders.
func (s *Server) relay(w http.ResponseWriter, r *http.Request, on relay) {
	proxy := httputil.ReverseProxy{
		Transport: on.by, FlushInterval: -1,
		Rewrite: func(p *httputil.ProxyRequest) {
			p.Out.URL, p.Out.Host, p.Out.Header = on.to, on.to.Host, http.Header{}
			for _, h := range backend.ForwardedHeaders {
				if val := p.In.Header.Get(h); val != "" {
					p.Out.Header.Set(h, val)
				}
			}
			on.mark(p.Out, p.In)
		},
		ModifyResponse: on.check,
		ErrorLog:       slog.NewLogLogger(s.log.Handler(), slog.LevelDebug), // clients may disconnect at any time
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			writeAPIError(w, http.StatusBadGateway, api.Error{Kind: api.KindUnreachable, Text: on.failed(err)})
		},
	}
	rc := http.NewResponseController(w)
	if r.Method == http.MethodGet { // which may be a stream
		_ = rc.SetReadDeadline(time.Time{})
		_ = rc.SetWriteDeadline(time.Time{})
	}
	proxy.ServeHTTP(&deadlineWriter{w, rc, http.Header{}}, r)
}

// dataOnly accepts only the API's content types, and strips the headers with which another node could act in this one's
// name.
func dataOnly(resp *http.Response) error {
	kind, _, err := mime.ParseMediaType(resp.Header.Get("Content-Type"))
	if err != nil || !slices.Contains(apiserver.ContentTypes, kind) {
		return fmt.Errorf("the response (%s, %.80q) is not an API response", resp.Status, resp.Header.Get("Content-Type"))
	}
	resp.Header.Set("Content-Type", kind)
	return stripHeaders(resp)
}

// stripHeaders strips all headers but Content-Type and Retry-After.
func stripHeaders(resp *http.Response) error {
	header := http.Header{"Content-Type": resp.Header["Content-Type"]}
	if wait := resp.Header.Get("Retry-After"); wait != "" {
		header.Set("Retry-After", wait)
	}
	resp.Header, resp.Trailer = header, nil
	return nil
}

// deadlineWriter applies a deadline to each write instead of the whole response, which may be a stream.
type deadlineWriter struct {
	http.ResponseWriter
	rc *http.ResponseController
	// header is a separate map for the proxy. It copies the headers of interim (1xx) responses and trailers there
	// unchecked, and clears the map after an interim response, which would remove our security policy.
	header http.Header
}

// Header implements http.ResponseWriter.
func (p *deadlineWriter) Header() http.Header { return p.header }

// WriteHeader sends only the final response's header.
func (p *deadlineWriter) WriteHeader(status int) {
	if status >= http.StatusOK {
		maps.Copy(p.ResponseWriter.Header(), p.header)
		p.ResponseWriter.WriteHeader(status)
	}
}

// writeTimeout is how long a client may take to read one write.
const writeTimeout = 10 * time.Second

func (p *deadlineWriter) timed(write func() error) error {
	_ = p.rc.SetWriteDeadline(time.Now().Add(writeTimeout))
	err := write()
	_ = p.rc.SetWriteDeadline(time.Time{}) // HTTP/2 would end a silent stream
	return err
}

// Write implements io.Writer.
func (p *deadlineWriter) Write(b []byte) (n int, err error) {
	err = p.timed(func() error {
		n, err = p.ResponseWriter.Write(b)
		return err
	})
	return n, err
}

// FlushError is called by http.ResponseController.
func (p *deadlineWriter) FlushError() error { return p.timed(p.rc.Flush) }
