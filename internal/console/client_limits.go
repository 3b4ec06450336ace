package console

import (
	"context"
	"maps"
	"net/http"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"srr/internal/api"
	"srr/internal/console/backend"
)

// Limits of concurrent requests, including live pages. HTTP/2 multiplexes many on one connection, and unread responses
// occupy memory here. Many browsers may share one certificate.
const (
	maxRequests           = 1024
	maxRequestsPerClient  = 384
	maxAnonymous          = 512 // without a certificate; some have a session
	maxAnonymousPerClient = 64  // per address
)

// A client that has used up its burst is delayed, so that a flood leaves CPU for other users. It is not refused: a
// script would fail, and a flood would only retry at once.
const (
	requestBurst      = 1000 // 200 browsers that load a page at once
	requestsPerSecond = 100
	// maxWait is above maxRequestsPerClient / requestsPerSecond, and well below readTimeout. Only cancelled requests
	// lengthen the queue, because the limiter keeps their reservations.
	maxWait = 4 * time.Second
)

// limitClients applies the per-client limits. A client is a certificate, from any number of addresses, or else an address.
func (s *Server) limitClients(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		origin := backend.Origin(r.RemoteAddr)
		t, client, whose := s.anonymous, origin.String(), "from "+origin.Addr().String()
		if r.TLS != nil && len(r.TLS.PeerCertificates) > 0 {
			t, client, whose = s.requests, string(r.TLS.PeerCertificates[0].RawTBSCertificate), "with this certificate"
		}
		if t.enter(client) {
			defer t.leave(client)
			if s.awaitTurn(r, client) {
				next.ServeHTTP(w, r)
				return
			}
		}
		w.Header().Set("Retry-After", "5")
		writeAPIError(w, http.StatusServiceUnavailable, api.Error{Kind: api.KindBusy, Text: "too many requests at once " + whose + ", try again"})
	})
}

// awaitTurn waits for the client's rate limit, and reports whether to proceed. Requests from nodes are exempt: they
// were limited per user before forwarding.
func (s *Server) awaitTurn(r *http.Request, client string) bool {
	turn := s.rates.of(client)
	if turn.Allow() || s.fromNode(r) {
		return true
	}
	ctx, cancel := context.WithTimeout(r.Context(), maxWait)
	defer cancel()
	return turn.Wait(ctx) == nil
}

func (s *Server) fromNode(r *http.Request) bool {
	if r.TLS == nil {
		return false
	}
	_, ok := s.opt.Identity.Node(*r.TLS)
	return ok
}

// rates has a token bucket for each client that has asked lately.
type rates struct {
	mu      sync.Mutex
	buckets map[string]*rate.Limiter
	swept   time.Time
}

func (r *rates) of(client string) *rate.Limiter {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.swept) > time.Second {
		r.swept = time.Now()
		maps.DeleteFunc(r.buckets, func(_ string, b *rate.Limiter) bool { return b.Tokens() >= requestBurst })
	}
	if r.buckets == nil {
		r.buckets = map[string]*rate.Limiter{}
	}
	if r.buckets[client] == nil {
		r.buckets[client] = rate.NewLimiter(requestsPerSecond, requestBurst)
	}
	return r.buckets[client]
}
