package backend

import (
	"io"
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

// TestEveryQuestionIsJudged: srrd enforces the role of every route, whatever the console has decided. The console
// itself is a viewer, and no role can be claimed.
func TestEveryQuestionIsJudged(t *testing.T) {
	p := pkitest.New(t, "prod")
	fake, log := apitest.NewFake(), slog.New(slog.DiscardHandler)
	a := apiserver.New(fake, fake, log)
	a.SetSimulator(fake)
	s := New(Options{API: a, Snapshot: fake.Snapshot, Identity: p.Store("n1", 1), Sessions: new(login.SessionStore), Log: log})
	shows := func(role identity.Role) http.Header {
		return http.Header{peerHeader: {"192.0.2.7:4711"}, shownHeader: {ChainOf(mustParse(t, p.User("anna", role).Certificate[:1]))}}
	}
	claims := http.Header{peerHeader: {"192.0.2.7:4711"}, LoginHeader: {"administrator anna session"}, "Cookie": {SessionCookie + "=x"}}
	for name, who := range map[string]struct {
		http.Header
		identity.Role
	}{
		"a viewer": {shows(identity.Viewer), identity.Viewer}, "an operator": {shows(identity.Operator), identity.Operator},
		"an administrator": {shows(identity.Administrator), identity.Administrator},
		"the console":      {http.Header{}, identity.Viewer}, "a stranger": {claims, identity.Nobody},
	} {
		for _, r := range s.routes() {
			method, path, _ := strings.Cut(r.pattern, " ")
			may := r.role != identity.Nobody && who.Role >= r.role
			if may && path == "/v1/watch" {
				continue // it never ends
			}
			if r.role == identity.Nobody {
				t.Errorf("%s is for nobody", r.pattern)
			}
			q := httptest.NewRequestWithContext(t.Context(), method, path, http.NoBody)
			q.Header = who.Clone()
			w := httptest.NewRecorder()
			s.handler().ServeHTTP(w, q)
			if refused := w.Code == http.StatusForbidden; refused == may {
				text, _ := io.ReadAll(w.Body)
				t.Errorf("%s, %s: %d %s", name, r.pattern, w.Code, text)
			}
		}
	}
}
