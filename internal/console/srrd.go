package console

import (
	"context"
	"encoding/base64"
	"maps"
	"net/http"
	"net/url"
	"time"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/console/backend"
	"srr/internal/pki/enrol"
)

// All changes, and all data outside the snapshot, are requested from srrd on the user's behalf. srrd authorizes the
// user itself.

// userTransport adds the user's identity to requests, and retries when srrd is busy if the context asks for that.
type userTransport struct{ http.RoundTripper }

type retryKey struct{}

// busyPause is the delay before a retry when srrd is busy.
const busyPause = 100 * time.Millisecond

// RoundTrip implements http.RoundTripper.
func (a userTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx := r.Context()
	r = r.Clone(ctx)
	if v, ok := ctx.Value(visitKey{}).(*visit); ok {
		maps.Copy(r.Header, v.as)
	}
	for {
		resp, err := a.RoundTripper.RoundTrip(r)
		if err != nil || ctx.Value(retryKey{}) == nil || r.Method != http.MethodGet || resp.Header.Get("Retry-After") == "" {
			return resp, err
		}
		resp.Body.Close()
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(busyPause):
		}
	}
}

// snapshotBackend is the backend of the routes that need only snapshots.
type snapshotBackend struct {
	apiserver.Backend
	snapshot func() api.Snapshot
}

// Snapshot implements apiserver.Backend.
func (n snapshotBackend) Snapshot() api.Snapshot { return n.snapshot() }

// localRoutes are the API routes that are served without srrd, for any number of clients.
var localRoutes = map[string]bool{"GET /v1/snapshot": true, "GET /v1/watch": true}

// maxPassing bounds the concurrent requests to srrd of viewers, and separately those of operators. The excess is
// refused here.
const maxPassing = 16

// pass proxies an API request to srrd, which is shielded from slow senders.
func (s *Server) pass(w http.ResponseWriter, r *http.Request) {
	stream := r.Pattern == "GET /v1/events" && r.URL.Query().Get("follow") == "true" // counted as a stream
	if r.Method != http.MethodPost && !stream {
		leave := s.passing.Acquire(backend.CallerOf(visitOf(r).user, ""))
		if leave == nil {
			w.Header().Set("Retry-After", "1")
			writeAPIError(w, http.StatusServiceUnavailable, api.Error{Kind: api.KindBusy, Text: "too many requests at once, try again"})
			return
		}
		defer leave()
	}
	if !readBody(w, r) {
		return
	}
	s.relay(w, r, relay{to: atSrrd(r), by: s.opt.Srrd, mark: func(out, _ *http.Request) { maps.Copy(out.Header, visitOf(r).as) }, check: dataOnly, failed: srrdGone})
}

// passOpen proxies enrolments and requests between nodes to srrd.
func (s *Server) passOpen(w http.ResponseWriter, r *http.Request, by http.RoundTripper) {
	bearer := backend.BearerOf(r)
	if r.URL.Path == enrol.Path {
		binding, err := enrol.Binding(r.TLS)
		if err != nil {
			writeAPIError(w, http.StatusBadRequest, api.Error{Kind: api.KindInvalid, Text: err.Error()})
			return
		}
		bearer.Set(backend.BindingHeader, base64.StdEncoding.EncodeToString(binding))
	}
	s.relay(w, r, relay{to: atSrrd(r), by: by, mark: func(out, _ *http.Request) { maps.Copy(out.Header, bearer) }, check: stripHeaders, failed: srrdGone})
}

func atSrrd(r *http.Request) *url.URL {
	return &url.URL{Scheme: "http", Host: "srrd", Path: r.URL.Path, RawQuery: r.URL.RawQuery}
}

func srrdGone(err error) string { return "srrd does not answer: " + err.Error() }

// withRetry returns a context whose requests are retried while srrd is busy.
func withRetry(ctx context.Context) context.Context {
	return context.WithValue(ctx, retryKey{}, true)
}
