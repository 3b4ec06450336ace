package webconsole

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/api/apitest"
	"srr/internal/base/routerid"
	"srr/internal/config"
	"srr/internal/console"
	"srr/internal/daemon/pki"
	"srr/internal/daemon/subsystem/subsystemtest"
	"srr/internal/identity/identitytest"
)

// TestWhoIsToldOfSessions: each other node gets one push per change, and another after a failure, an absence or a
// restart.
func TestWhoIsToldOfSessions(t *testing.T) {
	node := func(id routerid.ID, incarnation uint64) *api.Node {
		return &api.Node{RouterID: id, Incarnation: incarnation, Self: id == 1}
	}
	known, now := peerStates{}, time.Date(2026, 11, 26, 12, 0, 0, 0, time.UTC)
	for _, step := range []struct {
		why    string
		after  time.Duration
		nodes  []*api.Node
		state  uint64
		fails  bool
		pushed []routerid.ID
	}{
		{"somebody logs in", 0, []*api.Node{node(1, 9), node(2, 9), node(3, 9)}, 1, false, []routerid.ID{2, 3}},
		{"nothing has changed", time.Second, []*api.Node{node(1, 9), node(2, 9), node(3, 9)}, 1, false, nil},
		{"n3 was restarted", time.Second, []*api.Node{node(1, 9), node(2, 9), node(3, 10)}, 1, false, []routerid.ID{3}},
		{"n2 is away", time.Second, []*api.Node{node(1, 9), node(3, 10)}, 1, false, nil},
		{"n2 is back, and does not answer", time.Second, []*api.Node{node(1, 9), node(2, 9), node(3, 10)}, 1, true, []routerid.ID{2}},
		{"it is not asked at once", time.Second, []*api.Node{node(1, 9), node(2, 9), node(3, 10)}, 1, false, nil},
		{"but soon", sessionsRetry, []*api.Node{node(1, 9), node(2, 9), node(3, 10)}, 1, false, []routerid.ID{2}},
		{"a session ends", time.Second, []*api.Node{node(1, 9), node(2, 9), node(3, 10)}, 2, false, []routerid.ID{2, 3}},
	} {
		now = now.Add(step.after)
		var mu sync.Mutex
		var pushed []routerid.ID
		known = known.sync(step.nodes, step.state, now, func(n *api.Node) error {
			mu.Lock()
			defer mu.Unlock()
			pushed = append(pushed, n.RouterID)
			if step.fails {
				return errors.New("no answer")
			}
			return nil
		})
		slices.Sort(pushed)
		if fmt.Sprint(pushed) != fmt.Sprint(step.pushed) {
			t.Errorf("%s: %v are told, want %v", step.why, pushed, step.pushed)
		}
	}
}

// TestSessionsOnPeerPort: nodes with peers send their sessions there, not to the console.
func TestSessionsOnPeerPort(t *testing.T) {
	p := identitytest.New(t, "main")
	log := slog.New(slog.DiscardHandler)
	host, _ := subsystemtest.New(t, &config.Config{Cluster: "main", Name: "n1", RouterID: 1, Paths: config.Paths{PKI: p.Node("n1", 1)}})
	mux := http.NewServeMux()
	New(host, Options{PKI: pki.New(host, nil), Backend: console.Options{API: apiserver.New(apitest.NewFake(), nil, log)}}).Register(mux)
	node, _ := p.Store("n2", 2).Certificates()
	witness, _ := p.Store("pi", 0).Certificates()
	for client, want := range map[*x509.Certificate]int{node: http.StatusOK, witness: http.StatusForbidden} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, console.SessionsPath, strings.NewReader(`{"sessions":[]}`))
		r.Header.Set("Content-Type", "application/json")
		r.TLS = &tls.ConnectionState{HandshakeComplete: true, PeerCertificates: []*x509.Certificate{client}}
		w := httptest.NewRecorder()
		if mux.ServeHTTP(w, r); w.Code != want {
			t.Errorf("%s: status %d, want %d: %s", client.Subject, w.Code, want, w.Body)
		}
	}
}
