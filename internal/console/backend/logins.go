package backend

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"
	"net/netip"
	"time"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/identity"
	"srr/internal/identity/login"
)

// A user without a certificate logs in with a one-time token (srrctl login new) and gets a session cookie. Tokens and
// sessions are kept in srrd, so that they survive a restart of the console process.

// LogIn is the body of a login request.
type LogIn struct {
	Token string `json:"token"`
}

// Session is the response to a login: the cookie's value and lifetime.
type Session struct {
	Secret string        `json:"secret"`
	Lasts  time.Duration `json:"lasts"`
}

// logIn exchanges a token for a session, and ends the browser's previous session.
func (s *Server) logIn(w http.ResponseWriter, r *http.Request) {
	var in LogIn
	if err := apiserver.ReadJSON(maxLogIn, w, r, &in); err != nil {
		s.opt.API.Respond(w, r, nil, err)
		return
	}
	secret, pass, err := s.redeem(r.RemoteAddr, in.Token)
	if err != nil {
		kind := api.KindForbidden
		if errors.Is(err, login.ErrTooOften) {
			kind = api.KindBusy
		}
		s.opt.API.Respond(w, r, nil, &api.Error{Kind: kind, Text: err.Error()})
		return
	}
	if c, err := r.Cookie(SessionCookie); err == nil && login.SessionKey(c.Value) != login.SessionKey(secret) {
		s.opt.Sessions.End(c.Value)
	}
	ctx := apiserver.WithCaller(r.Context(), CallerOf(pass.User(), r.RemoteAddr))
	s.opt.API.Record(ctx, apiserver.AuditEntry{What: "log in", Result: "accepted: until " + pass.Expires.UTC().Format(time.RFC3339)})
	s.opt.API.Respond(w, r, Session{secret, time.Until(pass.Expires).Round(time.Second)}, nil)
}

// redeem takes a token, or a ticket from a page of another node.
func (s *Server) redeem(from, token string) (secret string, pass login.Pass, err error) {
	if login.TicketOf(token) != "" {
		return s.opt.Sessions.Enter(time.Now(), Origin(from), s.opt.Snapshot().RouterID.String(), token)
	}
	return s.opt.Sessions.Redeem(time.Now(), Origin(from), from, token)
}

const maxLogIn = 16 << 10

// logOut ends the session of the bearer.
func (s *Server) logOut(w http.ResponseWriter, r *http.Request) {
	if c, err := r.Cookie(SessionCookie); err == nil {
		s.opt.Sessions.End(c.Value)
	}
	s.opt.API.Record(r.Context(), apiserver.AuditEntry{What: "log out", Result: "accepted: the session has ended"})
	s.opt.API.Respond(w, r, struct{}{}, nil)
}

// byCertificate refuses users who have logged in with a token: they could extend their access indefinitely.
func (s *Server) byCertificate(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if requesterOf(r.Context()).Token {
			s.opt.API.Respond(w, r, nil, forbidden("a user who logged in with a token cannot create tokens: that requires a certificate, or root on the node"))
			return
		}
		next(w, r)
	}
}

// granter adapts the session store to the API.
type granter struct{ s *Server }

// Grant implements apiserver.SessionStore.
func (g granter) Grant(ctx context.Context, by string, r api.LoginRequest) (api.LoginToken, error) {
	role, err := identity.ParseRole(r.Role)
	if err != nil {
		return api.LoginToken{}, &api.Refusal{Rule: "login", Text: err.Error()}
	}
	maker := ""
	if a := requesterOf(ctx); a != nil { // nil for root on the Unix socket
		maker = ChainOf(a.shown.PeerCertificates)
	}
	token, expires, err := g.s.opt.Sessions.Issue(time.Now(), login.Grant{
		Name: r.Name, Role: role, By: by, Valid: span(r.ValidSeconds), Lasts: span(r.SessionSeconds), Maker: maker,
		StillValid: func() bool { return g.s.mayGrant(maker) },
	})
	if err != nil {
		return api.LoginToken{}, &api.Refusal{Rule: "login", Text: err.Error()}
	}
	t := api.LoginToken{Token: token, Expires: expires}
	snap := g.s.opt.Snapshot()
	for i := range snap.Nodes {
		if n := &snap.Nodes[i]; n.Self && n.Console != "" {
			t.Page = "https://" + g.s.reachable(n.Console) + "/login"
		}
	}
	return t, nil
}

// reachable returns the address at which browsers reach this console.
func (s *Server) reachable(at string) string {
	if s.opt.Credentials == nil {
		return at
	}
	p := s.opt.Credentials.TrustBundle()
	return p.Reachable(at)
}

// mayGrant reports whether the issuer of a token is still an administrator.
func (s *Server) mayGrant(maker string) bool {
	if maker == "" {
		return true
	}
	chain, err := readChain(maker)
	if err != nil {
		return false
	}
	u, err := s.opt.Identity.User(tls.ConnectionState{HandshakeComplete: true, PeerCertificates: chain})
	return err == nil && u.Role >= identity.Administrator
}

// span converts seconds to a duration. An implausible value yields 0, which a grant rejects.
func span(seconds float64) time.Duration {
	if seconds > 0 && seconds < 1e6 {
		return time.Duration(seconds * float64(time.Second))
	}
	return 0
}

// Logins implements apiserver.SessionStore.
func (g granter) Logins() []api.Login {
	var out []api.Login
	for _, p := range g.s.opt.Sessions.Passes(time.Now()) {
		out = append(out, api.Login{Name: p.Name, Role: p.Role.String(), By: p.By, Session: p.ID, Node: p.Node, From: p.From, Since: p.Since, Expires: p.Expires})
	}
	return out
}

// EndLogins implements apiserver.SessionStore.
func (g granter) EndLogins(name string) int { return g.s.opt.Sessions.Revoke(time.Now(), name) }

// Origin returns the rate-limiting key of an address and port: the address, or for IPv6 its /64. All unparsable
// addresses share one key.
func Origin(address string) netip.Prefix {
	at, err := netip.ParseAddrPort(address)
	if err != nil {
		return netip.Prefix{}
	}
	addr, bits := at.Addr().Unmap().WithZone(""), 32
	if addr.Is6() {
		bits = 64
	}
	p, _ := addr.Prefix(bits)
	return p
}
