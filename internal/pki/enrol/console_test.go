package enrol

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"

	"srr/internal/base/sockets"
	"srr/internal/identity"
	"srr/internal/pki/pkitest"
)

// A node gets a certificate for its own console, and for no other.
func TestConsoleIsCertified(t *testing.T) {
	p := pkitest.New(t, "main")
	n1, n2, n3 := p.Store("n1", 1), p.Store("n2", 2), p.Store("n3", 3)
	issuer := &ConsoleIssuer{Dir: t.TempDir() + "/none", Node: n1.Node, Log: slog.New(slog.DiscardHandler)}
	server := httptest.NewUnstartedServer(issuer)
	server.TLS = n1.ServerTLS()
	server.StartTLS()
	defer server.Close()
	at, own, other := endpointOf(1, server), identity.NewConsole(n1), identity.NewConsole(n2)
	for _, err := range []error{issuer.CertifyOwn(own), CertifyConsole(t.Context(), sockets.Host{}, n2, other, at)} {
		if !errors.Is(err, ErrNotCAHost) {
			t.Errorf("without a CA: %v", err)
		}
	}
	issuer.mu.Lock()
	issuer.Dir = p.Release()
	issuer.mu.Unlock()
	if err := errors.Join(issuer.CertifyOwn(own), own.Err(), CertifyConsole(t.Context(), sockets.Host{}, n2, other, at), other.Err()); err != nil {
		t.Fatal(err)
	}
	first := other.TrustBundle().Own[0]
	if err := CertifyConsole(t.Context(), sockets.Host{}, n2, other, at); err != nil || string(other.TrustBundle().Own[0]) != string(first) {
		t.Errorf("a repeated request makes another certificate: %v", err)
	}

	// The console of the CA's host can claim any client certificate, but cannot sign for it.
	q, _, err := other.Request()
	if err != nil {
		t.Fatal(err)
	}
	body, _ := json.Marshal(q)
	response, err := at.Request(t.Context(), sockets.Host{}, at.TLS(n3), http.MethodPost, identity.ConsolePath, body)
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	w, anonymous := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, identity.ConsolePath, nil)
	anonymous.TLS = &tls.ConnectionState{HandshakeComplete: true}
	issuer.ServeHTTP(w, anonymous)
	if response.StatusCode != http.StatusForbidden || w.Code != http.StatusForbidden {
		t.Errorf("another node's request: %s; without a certificate: %d", response.Status, w.Code)
	}
}
