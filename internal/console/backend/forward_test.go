package backend

import (
	"crypto/x509"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"srr/internal/api/apiserver"
	"srr/internal/api/apitest"
	"srr/internal/identity"
	"srr/internal/identity/login"
	"srr/internal/pki/pkitest"
)

// srrd uses the node's client certificate only for users' API requests, whatever the console asks for.
func TestOnlyUsersRequestsAreForwarded(t *testing.T) {
	p := pkitest.New(t, "prod")
	n1, n2 := p.Store("n1", apitest.N1), p.Store("n2", apitest.N2)
	arrived := make(chan *http.Request, 1)
	other := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { arrived <- r }))
	other.TLS = n2.ServerTLS()
	other.StartTLS()
	defer other.Close()
	fake, log, snap := apitest.NewFake(), slog.New(slog.DiscardHandler), apitest.Shop()
	snap.Nodes = snap.Nodes[:2]
	snap.Nodes[0].Console, snap.Nodes[1].Console = "", other.Listener.Addr().String()
	fake.SetSnapshot(snap)
	s := New(Options{API: apiserver.New(fake, fake, log), Snapshot: fake.Snapshot, Identity: n1, Sessions: new(login.SessionStore), Log: log})
	admin := ChainOf([]*x509.Certificate{p.User("ada", identity.Administrator).Leaf})
	viewer := ChainOf([]*x509.Certificate{p.User("vera", identity.Viewer).Leaf})
	node := ChainOf(mustParse(t, n1.TrustBundle().Own[:1]))
	for _, c := range []struct {
		shown, request string
		forwarded      bool
	}{
		{admin, "POST 10.0.0.2/commands", true},
		{viewer, "GET 10.0.0.2/snapshot", true},
		{viewer, "POST 10.0.0.2/commands", false},
		{admin, "POST 10.0.0.2/quorum", false},
		{admin, "POST 10.0.0.2" + identity.RenewPath, false},
		{admin, "POST 10.0.0.2/%2e%2e" + identity.RenewPath, false},
		{admin, "GET 10.0.0.2/%2e%2e" + identity.CRLPath, false},
		{admin, "GET 10.0.0.1/snapshot", false},
		{node, "GET 10.0.0.2/snapshot", false},
		{"", "GET 10.0.0.2/snapshot", false},
	} {
		method, path, _ := strings.Cut(c.request, " ")
		q := httptest.NewRequestWithContext(t.Context(), method, forwardPath+path, http.NoBody)
		q.Header.Set(LoginHeader, "operator nobody made up")
		if c.shown != "" {
			q.Header.Set(peerHeader, "192.0.2.7:4711")
			q.Header.Set(shownHeader, c.shown)
		}
		w := httptest.NewRecorder()
		s.handler().ServeHTTP(w, q)
		select {
		case r := <-arrived:
			name, _ := n2.Node(*r.TLS)
			if !c.forwarded || name != "n1" || r.Header.Get(UserHeader) != c.shown || r.Header.Get(LoginHeader) != "" {
				t.Errorf("%s arrived from %q with %v", c.request, name, r.Header)
			}
		default:
			if c.forwarded {
				t.Errorf("%s: %d %s", c.request, w.Code, w.Body)
			}
		}
	}

	s.forwarding = apiserver.NewLimiter(0)
	q, w := httptest.NewRequestWithContext(t.Context(), http.MethodGet, forwardPath+"10.0.0.2/snapshot", http.NoBody), httptest.NewRecorder()
	q.Header.Set(peerHeader, "192.0.2.7:4711")
	q.Header.Set(shownHeader, viewer)
	s.handler().ServeHTTP(w, q)
	if w.Code != http.StatusServiceUnavailable || !strings.Contains(w.Body.String(), "too many requests") {
		t.Errorf("above the limit: %d %s", w.Code, w.Body)
	}
}
