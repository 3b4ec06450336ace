package console

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/api/client"
	"srr/internal/console/backend"
	"srr/internal/identity/login"
)

// A user without a certificate logs in with a one-time token (srrctl login new) and gets a session cookie. The same
// CSRF protection applies (csrf.go). srrd keeps the session.

// maxLoginBytes bounds the form of an unauthenticated client.
const maxLoginBytes = 4 << 10

// loginData is the login page. It reveals nothing about the cluster.
type loginData struct {
	To       string // the path to return to
	Ticket   string // from a page of another node, where the user is logged in
	Name     string // the user name in the ticket
	Stranger bool   // the page replaces one that needs authentication
	Out      bool   // the user has just logged out
	Refused  string
	Style    string
}

func (s *Server) loginPage(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	d := loginData{To: local(q.Get("to")), Out: q.Get("out") != "", Ticket: q.Get("ticket")}
	d.Name = login.TicketOf(d.Ticket)
	if d.Name != "" {
		s.handleTicket(w, r, d)
		return
	}
	s.sendLogin(w, http.StatusOK, d)
}

// handleTicket handles a link with a ticket from another node's page. Browsers withhold our cookie on cross-site navigation,
// so the page is reloaded first. An existing session continues. Otherwise the user must confirm, so that following a
// link never logs a user in under another name.
func (s *Server) handleTicket(w http.ResponseWriter, r *http.Request, d loginData) {
	switch r.Header.Get("Sec-Fetch-Site") {
	case "cross-site", "same-site":
		w.Header().Set("Refresh", "0")
	default:
		ctx := context.WithValue(r.Context(), visitKey{}, &visit{as: backend.BearerOf(r)})
		if _, err := s.auth.User(r.WithContext(ctx)); err == nil {
			http.Redirect(w, r, d.To, http.StatusSeeOther)
			return
		}
	}
	s.sendLogin(w, http.StatusOK, d)
}

func (s *Server) sendLogin(w http.ResponseWriter, status int, d loginData) {
	d.Style = assetPath("srr.css")
	s.sendTemplate(w, status, "login", d)
}

// logIn exchanges a token for a session, and ends the browser's previous session.
func (s *Server) logIn(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, maxLoginBytes)
	if err := r.ParseForm(); err != nil {
		s.sendLogin(w, http.StatusBadRequest, loginData{Refused: "the form cannot be read"})
		return
	}
	to := local(r.PostForm.Get("to"))
	ctx := context.WithValue(r.Context(), visitKey{}, &visit{as: backend.BearerOf(r)})
	session, err := client.Post[backend.Session](ctx, s.srrd, "console/login", backend.LogIn{Token: r.PostForm.Get("token")})
	if err != nil {
		s.refuseLogin(w, r, to, err)
		return
	}
	setSession(w, session.Secret, int(session.Lasts/time.Second))
	http.Redirect(w, r, to, http.StatusSeeOther)
}

func (s *Server) refuseLogin(w http.ResponseWriter, r *http.Request, to string, err error) {
	if tell, untold := s.refusals.Take(time.Now()); tell {
		s.log.Warn("refused a login to the console", "from", r.RemoteAddr, "why", err, "untold", untold)
	}
	status := http.StatusForbidden
	if known, ok := errors.AsType[*api.Error](err); !ok {
		status = http.StatusBadGateway
	} else if known.Kind == api.KindBusy {
		status = http.StatusTooManyRequests
	}
	s.sendLogin(w, status, loginData{To: to, Refused: err.Error()})
}

// logOut ends the session of a browser.
func (s *Server) logOut(w http.ResponseWriter, r *http.Request) {
	v := visitOf(r)
	if err := s.readForm(v); err != nil {
		s.failPage(w, r, err)
		return
	}
	if _, err := client.Post[struct{}](v.ctx, s.srrd, "console/logout", struct{}{}); err != nil {
		s.failPage(w, r, err)
		return
	}
	setSession(w, "", -1)
	http.Redirect(w, r, "/login?out=1", http.StatusSeeOther)
}

func setSession(w http.ResponseWriter, secret string, maxAge int) {
	http.SetCookie(w, &http.Cookie{
		Name: backend.SessionCookie, Value: secret, Path: "/", MaxAge: maxAge,
		Secure: true, HttpOnly: true, SameSite: http.SameSiteStrictMode,
	})
}

// returnPath returns the path to redirect to after the login.
func returnPath(r *http.Request) string {
	if r.Method != http.MethodGet {
		return "/"
	}
	return local(r.URL.RequestURI())
}

// local sanitizes a redirect target to a path of this console.
func local(to string) string {
	u, err := url.Parse(to)
	if err == nil && strings.HasPrefix(path.Clean(u.Path)+"/", "/"+api.Version+"/") {
		return "/" // API responses are not for browsers, and those of another node are untrusted
	}
	if err != nil || len(to) > maxView || u.Scheme != "" || u.Host != "" || !strings.HasPrefix(to, "/") ||
		strings.HasPrefix(to, "//") || strings.ContainsAny(to, "\\\r\n\t") || u.Path == "/login" || u.Path == "/logout" {
		return "/"
	}
	return to
}
