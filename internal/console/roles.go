package console

import (
	"net/http"
	"strings"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/identity"
	"srr/internal/identity/enrol"
)

// This file is the complete list of the routes that srrd serves to the console, with their roles.

// Roles is the minimum role for each route of the API.
var Roles = map[string]identity.Role{
	"GET /v1/snapshot":     identity.Viewer,
	"GET /v1/watch":        identity.Viewer,
	"GET /v1/events":       identity.Viewer,
	"GET /v1/past":         identity.Viewer,
	"GET /v1/availability": identity.Viewer,
	"GET /v1/about":        identity.Viewer,
	"GET /v1/checks":       identity.Viewer,
	"GET /v1/explain":      identity.Viewer,
	"GET /v1/lsdb":         identity.Viewer,
	"GET /v1/doctor":       identity.Viewer,
	"GET /v1/outputs":      identity.Viewer,
	"GET /v1/status":       identity.Viewer,
	"GET /v1/quorum":       identity.Viewer,
	"POST /v1/commands":    identity.Operator,
	"POST /v1/what-if":     identity.Operator, // each occupies a CPU for a while
	"GET /v1/survives":     identity.Operator,

	"GET /v1/logins":      identity.Administrator,
	"POST /v1/logins":     identity.Administrator,
	"POST /v1/end-logins": identity.Administrator,
	"POST /v1/drafts":     identity.Administrator,
	"POST /v1/services":   identity.Administrator,
	"POST /v1/quorum":     identity.Administrator,
	"POST /v1/fence":      identity.Administrator,
	"POST /v1/mirrors":    identity.Administrator,

	// These also need console.edit.
	"GET /v1/shared/history":   identity.Administrator,
	"GET /v1/shared/documents": identity.Administrator,
	"GET /v1/shared/diff":      identity.Administrator,
	"GET /v1/shared/backup":    identity.Administrator,
	"POST /v1/shared/change":   identity.Administrator,
}

// route is a handler with its minimum role.
type route struct {
	pattern string
	role    identity.Role
	handle  http.HandlerFunc
}

// routes are the routes for authenticated users.
func (s *Server) routes() []route {
	within := func(answer func(*http.Request) (any, error)) http.HandlerFunc {
		return s.opt.API.Limit(s.limiter, answer)
	}
	rs := []route{
		{"GET /v1/console/user", identity.Viewer, s.user},
		{"POST /v1/console/logout", identity.Viewer, s.logOut},
		{"POST /v1/console/survey", identity.Viewer, within(s.survey)},
		{"GET " + forwardPath + "{node}/{path...}", identity.Viewer, s.forward},
		{"POST " + forwardPath + "{node}/{path...}", identity.Operator, s.forward},
		{"POST /v1/console/carried", identity.Operator, s.auditForwarded},
		{"POST /v1/console/show", identity.Operator, within(s.show)},
		{"POST /v1/console/set", identity.Administrator, within(s.set)},
		{"GET /v1/console/text", identity.Administrator, within(s.text)},
		{"GET /v1/console/versions", identity.Administrator, within(s.versions)},
	}
	for _, a := range s.opt.API.Routes() {
		handle := a.Handle
		if a.Pattern == "POST /v1/logins" {
			handle = s.byCertificate(handle)
		}
		if strings.Contains(a.Pattern, " /v1/shared/") {
			handle = s.whenEditing(handle)
		}
		rs = append(rs, route{a.Pattern, Roles[a.Pattern], handle})
	}
	return rs
}

// openRoutes need no role. They serve the console itself, and clients whose token or node certificate the handler
// checks.
func (s *Server) openRoutes() []apiserver.Route {
	return []apiserver.Route{
		{Pattern: "GET /v1/console/terms", Handle: s.streamSettings},
		{Pattern: "GET /v1/console/process", Handle: s.process},
		{Pattern: "POST /v1/console/sign", Handle: s.sign},
		{Pattern: "POST /v1/console/login", Handle: s.logIn},
		{Pattern: "POST " + enrol.Path, Handle: s.enrol},
		{Pattern: "GET " + identity.CRLPath, Handle: s.forNodes(s.opt.ServeCRLs)},
		{Pattern: "POST " + identity.CRLPath, Handle: s.forNodes(s.opt.ReceiveCRLs)},
		{Pattern: "POST " + identity.RenewPath, Handle: s.forNodes(s.opt.Renew)},
		{Pattern: "POST " + identity.ConsolePath, Handle: s.forNodes(s.opt.Certify)},
		{Pattern: "POST " + SessionsPath, Handle: s.forNodes(http.HandlerFunc(s.importSessions))},
	}
}

// handler answers the console.
func (s *Server) handler() http.Handler {
	mux := http.NewServeMux()
	for _, r := range s.routes() {
		mux.HandleFunc(r.pattern, s.guard(r.role, r.handle))
	}
	for _, r := range s.openRoutes() {
		mux.HandleFunc(r.Pattern, s.open(r.Handle))
	}
	mux.HandleFunc("/", s.opt.API.NotFound)
	return mux
}

// whenEditing refuses a request unless console.edit is set. Shared definitions contain passwords, and whoever changes
// them is root on every server.
func (s *Server) whenEditing(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if s.opt.Configurator == nil {
			s.opt.API.Respond(w, r, nil, apiserver.ErrNoEdit)
			return
		}
		next(w, r)
	}
}

// forNodes admits only nodes of the cluster.
func (s *Server) forNodes(next http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if next == nil {
			s.opt.API.NotFound(w, r)
			return
		}
		if _, ok := s.opt.Identity.Node(*r.TLS); !ok {
			s.opt.API.Respond(w, r, nil, forbidden("only nodes of the cluster may use this path"))
			return
		}
		next.ServeHTTP(w, r)
	}
}

func forbidden(text string) error { return &api.Error{Kind: api.KindForbidden, Text: text} }
