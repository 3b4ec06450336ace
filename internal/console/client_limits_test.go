package console

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// TestRequestsOfOneUser are bounded even if the responses are not read, and do not affect other users at the same
// address.
func TestRequestsOfOneUser(t *testing.T) {
	s := newSite(t)
	s.server.requests = newQuota(100, 10)
	viewer := s.as("viewer")
	if in := s.hold(viewer, "/v1/watch", 20); in != 10 {
		t.Errorf("%d requests were let in", in)
	}
	if got := s.get(viewer, "/"); got.status != http.StatusServiceUnavailable || got.header.Get("Retry-After") == "" {
		t.Errorf("one more: %d", got.status)
	}
	if got := s.get(s.as("operator"), "/"); got.status != http.StatusOK {
		t.Errorf("an operator: %d", got.status)
	}
	if got := s.get(s.as(""), "/login"); got.status != http.StatusOK {
		t.Errorf("somebody without a certificate: %d", got.status)
	}
}

// TestRate: a flooding client gets every response, but slowly, and delays no other.
func TestRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(Options{})
		h := s.limitClients(http.NotFoundHandler())
		ask := func(from string, times int, want time.Duration) {
			t.Helper()
			began := time.Now()
			for range times {
				w := httptest.NewRecorder()
				h.ServeHTTP(w, &http.Request{RemoteAddr: from + ":1"})
				if w.Code != http.StatusNotFound {
					t.Fatalf("%s: %d", from, w.Code)
				}
			}
			if took := time.Since(began).Round(time.Millisecond); took != want {
				t.Errorf("%d requests from %s took %v, want %v", times, from, took, want)
			}
		}
		ask("192.0.2.1", requestBurst, 0)
		ask("192.0.2.1", 3*requestsPerSecond, 3*time.Second)
		ask("192.0.2.2", requestBurst, 0)
		time.Sleep(time.Minute)
		ask("192.0.2.1", requestBurst, 0)
		if len(s.rates.buckets) != 1 {
			t.Errorf("%d clients are remembered, want 1", len(s.rates.buckets))
		}
	})
}

// TestWaitIsBounded, even behind cancelled requests, whose reservations the limiter keeps. A request that is not served
// never gets status 200.
func TestWaitIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := New(Options{}).limitClients(http.NotFoundHandler())
		var ok atomic.Int64
		ask := func(ctx context.Context) {
			w := httptest.NewRecorder()
			h.ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil))
			if w.Code == http.StatusOK {
				ok.Add(1)
			}
		}
		giveUp := func() {}
		for range requestBurst + 20*requestsPerSecond {
			ctx, cancel := context.WithCancel(t.Context())
			go ask(ctx)
			synctest.Wait()
			giveUp()
			giveUp = cancel
			synctest.Wait()
		}
		giveUp()
		began := time.Now()
		ask(t.Context())
		if time.Since(began) > 4*time.Second || ok.Load() > 0 {
			t.Errorf("waited for %v; %d were answered with 200", time.Since(began), ok.Load())
		}
	})
}
