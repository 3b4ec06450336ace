package apiserver

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"srr/internal/api"
)

// SessionStore manages the tokens and sessions of users who log in without a certificate.
type SessionStore interface {
	// Grant issues a token with by as its creator; ctx is that of the request. The error is an *api.Refusal.
	Grant(ctx context.Context, by string, r api.LoginRequest) (api.LoginToken, error)
	// Logins returns the unused tokens and the sessions, oldest first.
	Logins() []api.Login
	// EndLogins revokes all tokens and sessions of a user and returns their number.
	EndLogins(name string) (n int)
}

// SetSessionStore enables token logins. Call it before Serve.
func (s *Server) SetSessionStore(d SessionStore) { s.sessions = d }

var errNoConsole = &api.Refusal{Rule: "no-console", Text: "this node has no console to log in to", Advice: "set console.listen in srr.yaml, or use another node"}

func (s *Server) grant(w http.ResponseWriter, r *http.Request) {
	var req api.LoginRequest
	if err := readJSON(w, r, &req); err != nil {
		s.fail(w, r, err)
		return
	}
	t, err := s.grantTo(r.Context(), &req)
	s.Respond(w, r, t, err)
}

func (s *Server) grantTo(ctx context.Context, req *api.LoginRequest) (t api.LoginToken, err error) {
	err = errNoConsole
	if s.sessions != nil {
		t, err = s.sessions.Grant(ctx, callerOf(ctx).author(req.OnBehalf), *req)
	}
	what := fmt.Sprintf("login new %s --role %s --valid %.0fs --session %.0fs", api.Truncate(req.Name, api.MaxReason), api.Truncate(req.Role, api.MaxReason), req.ValidSeconds, req.SessionSeconds)
	s.auditChange(ctx, what, req.OnBehalf, "a token until "+t.Expires.UTC().Format(time.RFC3339), err)
	return t, err
}

func (s *Server) logins(w http.ResponseWriter, r *http.Request) {
	if _, err := query(r); err != nil {
		s.fail(w, r, err)
		return
	}
	list := []api.Login{}
	if s.sessions != nil {
		list = append(list, s.sessions.Logins()...)
	}
	s.respond(w, http.StatusOK, list)
}

func (s *Server) endLogins(w http.ResponseWriter, r *http.Request) {
	var req api.LoginEnd
	if err := readJSON(w, r, &req); err != nil {
		s.fail(w, r, err)
		return
	}
	n := 0
	if s.sessions != nil {
		n = s.sessions.EndLogins(req.Name)
	}
	text, err := fmt.Sprintf("%d tokens and sessions of %s have ended", n, api.Truncate(req.Name, api.MaxReason)), error(nil)
	if n == 0 {
		err = fmt.Errorf("no token and no session of %q: %w", api.Truncate(req.Name, api.MaxReason), api.ErrNotFound)
	}
	s.auditChange(r.Context(), "login end "+api.Truncate(req.Name, api.MaxReason), req.OnBehalf, text, err)
	s.Respond(w, r, api.Reply{Text: text}, err)
}
