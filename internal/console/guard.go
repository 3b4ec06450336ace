package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/console/backend"
	"srr/internal/identity"
	"srr/internal/service"
)

// visit is one request of an authenticated user.
type visit struct {
	ctx  context.Context
	r    *http.Request
	user identity.User
	snap api.Snapshot
	// as identifies the user to srrd; nil: the page is rendered for all its watchers.
	as http.Header
	// bearer identifies the user of a live page whose data comes from another node.
	bearer string
	// commandNodes is derived from snap on first use.
	commandNodes map[service.Unit]*api.Node
}

type visitKey struct{}

// visitOf returns the visit that guard or the live renderer has attached to a request.
func visitOf(r *http.Request) *visit {
	v := *r.Context().Value(visitKey{}).(*visit)
	v.ctx, v.r = r.Context(), r
	return &v
}

// guard admits users with at least the role. It wraps every route that needs one.
func (s *Server) guard(role identity.Role, next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		setHeaders(w.Header())
		if isAPI(r) {
			w.Header().Set("Content-Security-Policy", dataPolicy)
		}
		v := &visit{as: backend.BearerOf(r)}
		r = r.WithContext(context.WithValue(r.Context(), visitKey{}, v))
		user, err := s.admit(r, role)
		if err != nil {
			s.refuse(w, r, user, err)
			return
		}
		limit := cmp.Or(apiserver.Described()[r.Pattern].MaxBody, maxBodyBytes)
		r.Body = http.MaxBytesReader(w, r.Body, limit)
		v.user, v.snap = user, s.opt.Snapshot()
		next(w, r)
	}
}

var (
	errUnauthenticated = errors.New("your browser presented neither a valid certificate of this cluster nor a session")
	errCrossSite       = errors.New("the request comes from another site, or from a program without the header " + apiHeader + ": 1")
)

// admit authenticates and authorizes a request.
func (s *Server) admit(r *http.Request, role identity.Role) (identity.User, error) {
	user, err := s.authenticate(r)
	switch {
	case err != nil:
		return identity.User{}, fmt.Errorf("%w: %w", errUnauthenticated, err)
	case isCrossSite(r):
		return user, errCrossSite
	case role == identity.Nobody || user.Role < role:
		return user, &forbidden{user, role}
	}
	return user, nil
}

// authenticate returns the user of a request.
func (s *Server) authenticate(r *http.Request) (identity.User, error) {
	switch {
	case s.simulation != nil:
		return Visitor, nil
	case r.TLS == nil:
		return identity.User{}, errors.New("the connection has no TLS")
	}
	return s.auth.User(r)
}

// forbidden is the error for an authenticated user with an insufficient role.
type forbidden struct {
	user  identity.User
	needs identity.Role
}

func (f *forbidden) Error() string {
	return fmt.Sprintf("%s is %s, and this needs %s", f.user.Name, article(f.user.Role.String()), article(f.needs.String()))
}

// refuse sends and logs a refusal.
func (s *Server) refuse(w http.ResponseWriter, r *http.Request, user identity.User, err error) {
	if tell, untold := s.refusals.Take(time.Now()); tell {
		s.log.Warn("refused a request to the console", "from", r.RemoteAddr, "to", r.Method+" "+api.Truncate(r.URL.Path, 64), "why", api.Truncate(err.Error(), 300), "untold", untold)
	}
	status := http.StatusForbidden
	if errors.Is(err, errUnauthenticated) {
		status = http.StatusUnauthorized
		err = errUnauthenticated
	}
	switch {
	case isAPI(r):
		e := api.Error{Kind: api.KindForbidden, Text: err.Error()}
		if status == http.StatusUnauthorized {
			e.Text = "the request has neither a valid user certificate of this cluster nor a session"
		}
		if f, ok := errors.AsType[*forbidden](err); ok {
			e.Needs = f.needs.String()
		}
		writeAPIError(w, status, e)
	case status == http.StatusUnauthorized:
		s.sendLogin(w, status, loginData{To: returnPath(r), Stranger: true})
	default:
		s.errorPage(w, r, user, status, err)
	}
}
