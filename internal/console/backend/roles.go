package backend

import (
	"net/http"

	"srr/internal/api"
	"srr/internal/api/apiserver"
	"srr/internal/identity"
	"srr/internal/pki/enrol"
)

// This file lists the routes that srrd serves to the console besides those of the API, with their roles.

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
		{"GET /v1/console/clusters", identity.Viewer, within(s.listClusters)},
		{"GET /v1/console/clusters/snapshot", identity.Viewer, s.relaySnapshot},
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
		if a.NeedsCertificate {
			handle = s.byCertificate(handle)
		}
		if a.NeedsEdit {
			handle = s.whenEditing(handle)
		}
		rs = append(rs, route{a.Pattern, a.Role, handle})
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
