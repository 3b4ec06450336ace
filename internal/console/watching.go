package console

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/base/clock"
	"srr/internal/console/backend"
)

const (
	// maxWatching bounds the concurrent streams of viewers, and separately those of operators, for pages and the API
	// together.
	maxWatching = 256
	// recheckEvery is how often the user of a stream is authenticated again, since a certificate may have been revoked.
	recheckEvery = 3 * time.Second
)

// watching limits the number of streams, and authenticates their users periodically. A POST is no stream, and never
// waits for one.
func (s *Server) watching(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			next(w, r)
			return
		}
		leave := s.watchers.Acquire(backend.CallerOf(visitOf(r).user, ""))
		if leave == nil {
			w.Header().Set("Retry-After", "5")
			writeAPIError(w, http.StatusServiceUnavailable, api.Error{Kind: api.KindBusy, Text: "too many open event streams, try again"})
			return
		}
		defer leave()
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		go s.recheck(ctx, cancel, r)
		next(w, r.WithContext(ctx))
	}
}

// recheck ends a stream when its user's role is reduced or lost.
func (s *Server) recheck(ctx context.Context, end func(), r *http.Request) {
	was := visitOf(r).user
	for range clock.Every(ctx, recheckEvery) {
		if now, err := s.authenticate(r); err != nil || now.Role < was.Role {
			s.log.Warn("ended a stream of the console", "from", r.RemoteAddr, "why", "the user's authorization has expired or was revoked", "err", err)
			end()
			return
		}
	}
}

// serveLive streams a page's updates as server-sent events. The parameter `view` is the page's path and query, and
// `hash` the version that the client has.
func (s *Server) serveLive(w http.ResponseWriter, r *http.Request) {
	view := r.URL.Query().Get("view")
	if !strings.HasPrefix(view, "/") || len(view) > maxView {
		s.failPage(w, r, errNoPage)
		return
	}
	k := liveKey{role: visitOf(r).user.Role, view: view}
	if _, n := s.instanceOf(view); n != nil && !n.Self {
		k.bearer = bearerOf(r)
	}
	if u, err := url.Parse(view); err == nil && isClusterTimeline(u) {
		k.bearer = bearerOf(r)
		go s.keepJournals(r, u)
	}
	// Joining a page that has watchers costs no render: after a restart of srrd all clients reconnect at once.
	if !s.live.watched(k) {
		first, err := s.mainPart(r.Context(), k)
		if err != nil || first.pace == still {
			s.failPage(w, r, errNoPage)
			return
		}
	}
	out := apiserver.NewPackedStream(w)
	defer out.Close()
	go out.KeepAlive(r.Context())
	go s.keepStatus(r, view)
	_ = s.live.each(r.Context(), k, r.URL.Query().Get("hash"), out.SendPacked) // fails only if the client is gone
}

// maxView bounds the path and query of a page that is watched, in bytes.
const maxView = 512
