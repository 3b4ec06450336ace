package daemon

import (
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/config"
	"srr/internal/console"
	"srr/internal/identity/certsync"
	"srr/internal/identity/identitytest"
	"srr/internal/identity/login"
)

// TestEndpoints: a peer is reached on its peer port, and a node that counts as absent is still listed.
func TestEndpoints(t *testing.T) {
	peer := config.Peer{Name: "n2", Address: netip.MustParseAddrPort("192.0.2.2:8446")}
	d := &Daemon{peers: []config.Peer{peer}}
	d.snapshot.Store(&api.Snapshot{Nodes: []api.Node{
		{Name: "n2", RouterID: 2, State: api.NodeUp, Console: "192.0.2.2:8443"},
		{Name: "n3", RouterID: 3, State: api.NodeSuspect, Console: "192.0.2.3:8443"},
		{Name: "n4", RouterID: 4, State: api.NodeUp},
	}})
	want := []certsync.Endpoint{{Node: "n2", RouterID: peer.RouterID(), Address: "192.0.2.2:8446"}, {Node: "n3", RouterID: 3, Address: "192.0.2.3:8443"}}
	if got := d.endpoints(); !slices.Equal(got, want) {
		t.Errorf("%+v", got)
	}
}

// TestSessionsOnPeerPort: nodes with peers send their sessions there, not to the console.
func TestSessionsOnPeerPort(t *testing.T) {
	p := identitytest.New(t, "main")
	log := slog.New(slog.DiscardHandler)
	d := &Daemon{identity: p.Store("n1", 1), log: log, cfg: &config.Config{}}
	d.console = console.New(console.Options{API: apiserver.New(&backend{d}, nil, log), Identity: d.identity, Sessions: new(login.SessionStore), Log: log})
	node, _ := p.Store("n2", 2).Certificates()
	witness, _ := p.Store("pi", 0).Certificates()
	for client, want := range map[*x509.Certificate]int{node: http.StatusOK, witness: http.StatusForbidden} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, console.SessionsPath, strings.NewReader(`{"sessions":[]}`))
		r.Header.Set("Content-Type", "application/json")
		r.TLS = &tls.ConnectionState{HandshakeComplete: true, PeerCertificates: []*x509.Certificate{client}}
		w := httptest.NewRecorder()
		if d.papers(t.TempDir()).ServeHTTP(w, r); w.Code != want {
			t.Errorf("%s: status %d, want %d: %s", client.Subject, w.Code, want, w.Body)
		}
	}
}
