package webconsole

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/api/apitest"
	"srr/internal/config"
	"srr/internal/console/backend"
	"srr/internal/daemon/pki"
	"srr/internal/daemon/subsystem/subsystemtest"
	"srr/internal/lease"
	"srr/internal/pki/pkitest"
)

// TestWhoIsToldOfSessions: each other node that is up, on its peer port or else at its console, and never on its vote port.
func TestWhoIsToldOfSessions(t *testing.T) {
	at := netip.MustParseAddrPort
	host, loop := subsystemtest.New(t, &config.Config{
		Name: "n1", Paths: config.Paths{PKI: t.TempDir()}, Peers: []config.Peer{{Name: "n2", ID: 2, Address: at("192.0.2.2:8446")}},
	})
	loop.SetSnapshot(&api.Snapshot{Nodes: []api.Node{
		{Name: "n1", RouterID: 1, State: api.NodeUp, Console: "192.0.2.1:8443", Self: true},
		{Name: "n2", RouterID: 2, State: api.NodeUp, Console: "192.0.2.2:8443", Incarnation: 20},
		{Name: "n3", RouterID: 3, State: api.NodeUp, Console: "192.0.2.3:8443", Incarnation: 30},
		{Name: "n4", RouterID: 4, State: api.NodeSuspect, Console: "192.0.2.4:8443"},
		{Name: "n5", RouterID: 5, State: api.NodeUp},
	}})
	voters := func() []lease.Member { return []lease.Member{{Node: "n5", Address: at("192.0.2.5:8444")}} }
	c := &Console{host: host, directory: pki.New(host, voters).Directory}
	got := ""
	for _, e := range c.reachableNodes() {
		got += fmt.Sprintln(e.Member, e.Addresses, e.Incarnation)
	}
	if want := "n2 [192.0.2.2:8446] 20\nn3 [192.0.2.3:8443] 30\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// TestSessionsOnPeerPort: nodes with peers send their sessions there, not to the console.
func TestSessionsOnPeerPort(t *testing.T) {
	p := pkitest.New(t, "main")
	log := slog.New(slog.DiscardHandler)
	host, _ := subsystemtest.New(t, &config.Config{Cluster: "main", Name: "n1", RouterID: 1, Paths: config.Paths{PKI: p.Node("n1", 1)}})
	mux := http.NewServeMux()
	New(host, Options{PKI: pki.New(host, nil), Backend: backend.Options{API: apiserver.New(apitest.NewFake(), nil, log)}}).Register(mux)
	node, _ := p.Store("n2", 2).Certificates()
	witness, _ := p.Store("pi", 0).Certificates()
	for client, want := range map[*x509.Certificate]int{node: http.StatusOK, witness: http.StatusForbidden} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, backend.SessionsPath, strings.NewReader(`{"sessions":[]}`))
		r.Header.Set("Content-Type", "application/json")
		r.TLS = &tls.ConnectionState{HandshakeComplete: true, PeerCertificates: []*x509.Certificate{client}}
		w := httptest.NewRecorder()
		mux.ServeHTTP(w, r)
		if w.Code != want {
			t.Errorf("%s: status %d, want %d: %s", client.Subject, w.Code, want, w.Body)
		}
	}
}
