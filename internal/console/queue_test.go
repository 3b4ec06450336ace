package console

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/identity"
)

// hungSrrd counts requests, and responds to none.
type hungSrrd struct{ requests atomic.Int32 }

func (h *hungSrrd) RoundTrip(r *http.Request) (*http.Response, error) {
	h.requests.Add(1)
	<-r.Context().Done()
	return nil, r.Context().Err()
}

// floodBed is a console in front of a hung srrd. It runs in a synctest bubble.
type floodBed struct {
	*testing.T
	ctx     context.Context
	ca      *authority
	srrd    hungSrrd
	handler http.Handler
	clients sync.WaitGroup
}

func withFloodBed(t *testing.T, test func(*floodBed)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		b, snap := &floodBed{T: t, ctx: ctx, ca: newAuthority(t)}, apitest.Shop()
		snap.Nodes[0].Console, snap.Nodes[1].Console = "192.0.2.1:443", "192.0.2.2:443"
		b.handler = New(Options{Srrd: &b.srrd, Snapshot: func() api.Snapshot { return snap }, Identity: b.ca, Log: slog.New(slog.DiscardHandler)}).handler()
		defer b.clients.Wait()
		defer cancel()
		test(b)
	})
}

// flood sends concurrent requests, and returns how many of them reach srrd.
func (b *floodBed) flood(role, request string, n int) int {
	b.Helper()
	method, path, _ := strings.Cut(request, " ")
	state := &tls.ConnectionState{PeerCertificates: []*x509.Certificate{mustParse(b, b.ca.issue(b, "anna", role).Certificate[0])}}
	before := b.srrd.requests.Load()
	for range n {
		r := httptest.NewRequestWithContext(b.ctx, method, path, nil)
		r.TLS = state
		r.Header.Set(apiHeader, "1")
		b.clients.Go(func() { b.handler.ServeHTTP(httptest.NewRecorder(), r) })
	}
	synctest.Wait()
	return int(b.srrd.requests.Load() - before)
}

// TestPagesLimitRequestsToSrrd: no page lets viewers send srrd more than a few requests at once.
func TestPagesLimitRequestsToSrrd(t *testing.T) {
	example := strings.NewReplacer("{$}", "", "{service}", "web", "{node}", "n1")
	for _, p := range pageRoutes {
		if p.role != identity.Viewer {
			continue
		}
		withFloodBed(t, func(b *floodBed) {
			if got := b.flood("viewer", example.Replace(p.pattern), 2*maxSlowRequests); got > maxSlowRequests {
				b.Errorf("%s: %d concurrent requests reach srrd, want at most %d", p.pattern, got, maxSlowRequests)
			}
		})
	}
}

// TestForwardedQueriesQueue: queries to a hung node wait in the console, and delay no other node, priority or command.
func TestForwardedQueriesQueue(t *testing.T) {
	withFloodBed(t, func(b *floodBed) {
		for _, c := range []struct {
			role, request string
			want          int
		}{
			{"viewer", "GET /v1/on/n2/snapshot", maxForwarding},
			{"viewer", "GET /v1/on/n2/about", 0},
			{"viewer", "GET /v1/on/n1/snapshot", maxForwarding},
			{"operator", "GET /v1/on/n2/snapshot", maxForwarding},
			{"operator", "POST /v1/on/n2/commands", 2 * maxForwarding},
		} {
			if got := b.flood(c.role, c.request, 2*maxForwarding); got != c.want {
				b.Errorf("%s as %s: %d requests reach srrd, want %d", c.request, c.role, got, c.want)
			}
		}
	})
}

// TestForwardedStreamsLeaveTheQueue: an open stream holds no slot, even if it is silent.
func TestForwardedStreamsLeaveTheQueue(t *testing.T) {
	n1, _ := pair(t)
	if open := n1.hold(n1.as("viewer"), "/v1/on/n2/events?follow=true&service=none", maxForwarding+1); open != maxForwarding+1 {
		t.Errorf("%d of %d streams are open", open, maxForwarding+1)
	}
}
