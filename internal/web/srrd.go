package web

import (
	"context"
	"encoding/base64"
	"maps"
	"net/http"
	"net/url"
	"time"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/console"
	"srr/internal/identity/enrol"
)

// What is in no snapshot, and whatever changes something, is asked of srrd in the name of who
// has made the console ask. srrd judges them itself.

// asking names them, and waits for a place where the context says so.
type asking struct{ http.RoundTripper }

type patientKey struct{}

// busyPause is the time until srrd is asked again that has had no place for a question.
const busyPause = 100 * time.Millisecond

// RoundTrip implements http.RoundTripper.
func (a asking) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx := r.Context()
	r = r.Clone(ctx)
	if v, ok := ctx.Value(visitKey{}).(*visit); ok {
		maps.Copy(r.Header, v.as)
	}
	for {
		resp, err := a.RoundTripper.RoundTrip(r)
		if err != nil || ctx.Value(patientKey{}) == nil || r.Method != http.MethodGet || resp.Header.Get("Retry-After") == "" {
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

// newest is the backend of what needs nothing but snapshots.
type newest struct {
	apiserver.Backend
	snapshot func() api.Snapshot
}

// Snapshot implements apiserver.Backend.
func (n newest) Snapshot() api.Snapshot { return n.snapshot() }

// here are the paths of the API that are answered without srrd, however many ask.
var here = map[string]bool{"GET /v1/snapshot": true, "GET /v1/watch": true}

// maxPassing is how many questions of viewers, and of operators, are with srrd at once. The rest
// of a flood ends here.
const maxPassing = 16

// pass hands a request of the API to srrd, and its answer back. srrd waits for nobody who sends
// slowly.
func (s *Server) pass(w http.ResponseWriter, r *http.Request) {
	stream := r.Pattern == "GET /v1/events" && r.URL.Query().Get("follow") == "true" // and counted as one
	if r.Method != http.MethodPost && !stream {
		leave := s.passing.Acquire(console.CallerOf(visitOf(r).user, ""))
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

// passOpen does so for nodes that ask each other, or enrol.
func (s *Server) passOpen(w http.ResponseWriter, r *http.Request, by http.RoundTripper) {
	bearer := console.BearerOf(r)
	if r.URL.Path == enrol.Path {
		binding, err := enrol.Binding(r.TLS)
		if err != nil {
			writeAPIError(w, http.StatusBadRequest, api.Error{Kind: api.KindInvalid, Text: err.Error()})
			return
		}
		bearer.Set(console.BindingHeader, base64.StdEncoding.EncodeToString(binding))
	}
	s.relay(w, r, relay{to: atSrrd(r), by: by, mark: func(out, _ *http.Request) { maps.Copy(out.Header, bearer) }, check: bare, failed: srrdGone})
}

func atSrrd(r *http.Request) *url.URL {
	return &url.URL{Scheme: "http", Host: "srrd", Path: r.URL.Path, RawQuery: r.URL.RawQuery}
}

func srrdGone(err error) string { return "srrd does not answer: " + err.Error() }

// patient is a context for questions that wait in line.
func patient(ctx context.Context) context.Context {
	return context.WithValue(ctx, patientKey{}, true)
}
