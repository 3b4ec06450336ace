package console

import (
	"bytes"
	"io"
	"net/http"
	"strings"

	"srr/internal/api"
	"srr/internal/console/backend"
	"srr/internal/identity"
	"srr/internal/pki/enrol"
)

// This file is the complete list of the console's routes, with their roles. Those of the API are in package apiserver,
// and those of other requests to srrd in package backend.

// pageRoute is a page: its pattern, minimum role and handler.
type pageRoute struct {
	pattern string
	role    identity.Role
	make    func(*Server, *visit) (page, error)
}

// pageRoutes are all pages.
var pageRoutes = []pageRoute{
	{"GET /{$}", identity.Viewer, (*Server).overview},
	{"GET /services", identity.Viewer, (*Server).services},
	{"GET /services/{service}", identity.Viewer, (*Server).service},
	{"GET /services/{service}/{node}", identity.Viewer, (*Server).instance},
	{"GET /nodes", identity.Viewer, (*Server).machines},
	{"GET /nodes/{node}", identity.Viewer, (*Server).node},
	{"GET /nodes/{node}/about", identity.Viewer, (*Server).about},
	{"GET /map", identity.Viewer, (*Server).networkMap},
	{"GET /lsdb", identity.Viewer, (*Server).lsdb},
	{"GET /events", identity.Viewer, (*Server).timeLine},
	{"GET /past", identity.Viewer, (*Server).past},
	{"GET /availability", identity.Viewer, (*Server).availability},
	{"GET /configuration", identity.Viewer, (*Server).configuration},
	{"GET /configure", identity.Administrator, (*Server).configure},
	{"POST /configure", identity.Administrator, (*Server).configureSubmit},
	{"GET /change", identity.Administrator, changePage.show},
	{"POST /change", identity.Administrator, changePage.submit},
	{"GET /definitions", identity.Administrator, (*Server).definitions},
	{"GET /history", identity.Administrator, (*Server).history},
	{"GET /history/{id}", identity.Administrator, (*Server).revision},
	{"GET /members", identity.Viewer, (*Server).members},
	{"GET /clusters", identity.Viewer, (*Server).clusters},
	{"GET /information", identity.Viewer, (*Server).information},
	{"GET /routing", identity.Operator, (*Server).routing},
	{"POST /routing", identity.Operator, (*Server).routingSubmit},
	{"POST /routing/set", identity.Administrator, (*Server).routingSet},
	{"GET /what-if", identity.Operator, (*Server).future},
	{"POST /what-if", identity.Operator, (*Server).whatIfSubmit},
	{"GET /act", identity.Operator, verbPage.show},
	{"POST /act", identity.Operator, verbPage.submit},
	{"GET /admin", identity.Administrator, adminPage.show},
	{"POST /admin", identity.Administrator, adminPage.submit},
}

// route is a handler with its minimum role.
type route struct {
	pattern string
	role    identity.Role
	handle  http.HandlerFunc
}

// routes are the routes for authenticated users.
func (s *Server) routes() []route {
	rs := []route{
		{"GET /live", identity.Viewer, s.watching(s.serveLive)},
		{"GET /docs/{file...}", identity.Viewer, s.document},
		{"GET /metrics", identity.Viewer, s.metrics},
		{"GET /static/{file}", identity.Viewer, s.static},
		{"POST /logout", identity.Viewer, s.logOut},
	}
	on := s.watching(s.forward)
	rs = append(rs, route{"GET /v1/on/{node}/{path...}", identity.Viewer, on}, route{"POST /v1/on/{node}/{path...}", identity.Operator, on})
	for _, p := range pageRoutes {
		rs = append(rs, route{p.pattern, p.role, s.servePage(p)})
	}
	for _, a := range s.api.Routes() {
		handle := a.Handle
		if !localRoutes[a.Pattern] {
			handle = s.pass
		}
		if a.Pattern == "GET /v1/watch" || a.Pattern == "GET /v1/events" {
			handle = s.watching(handle)
		}
		rs = append(rs, route{a.Pattern, a.Role, handle})
	}
	return rs
}

// Routes returns the patterns of all routes.
func Routes() (all []string) {
	s := New(Options{})
	for _, r := range append(s.openRoutes(), s.routes()...) {
		all = append(all, r.pattern)
	}
	return all
}

// handler serves all requests from the network.
func (s *Server) handler() http.Handler {
	mux := http.NewServeMux()
	for _, r := range s.routes() {
		mux.HandleFunc(r.pattern, s.guard(r.role, r.handle))
	}
	for _, r := range s.openRoutes() {
		mux.HandleFunc(r.pattern, open(r.handle))
	}
	mux.HandleFunc("/", s.guard(identity.Viewer, s.noSuchPath))
	return mux
}

// openRoutes need no role: they serve the login, enrolment and requests between nodes.
func (s *Server) openRoutes() []route {
	return []route{
		{"GET /login", identity.Nobody, s.loginPage},
		{"POST /login", identity.Nobody, s.logIn},
		{"GET " + assetPath("srr.css"), identity.Nobody, serveAsset("srr.css")},
		{"GET " + assetPath("srr.svg"), identity.Nobody, serveAsset("srr.svg")},
		{"POST " + enrol.Path, identity.Nobody, s.limitAnonymous(maxOpenBody)},
		{"GET " + identity.CRLPath, identity.Nobody, s.limitAnonymous(maxOpenBody)},
		{"POST " + identity.CRLPath, identity.Nobody, s.limitAnonymous(maxOpenBody)},
		{"POST " + identity.RenewPath, identity.Nobody, s.limitAnonymous(maxOpenBody)},
		{"POST " + identity.ConsolePath, identity.Nobody, s.forNodes(s.limitAnonymous(maxOpenBody))},
		{"POST " + backend.SessionsPath, identity.Nobody, s.forNodes(s.limitAnonymous(maxBodyBytes))},
	}
}

// open admits clients without a certificate, and limits the request body. The handler checks their token.
func open(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		setHeaders(w.Header())
		if isCrossSite(r) {
			writeAPIError(w, http.StatusForbidden, api.Error{Kind: api.KindForbidden, Text: errCrossSite.Error()})
			return
		}
		r.Body = http.MaxBytesReader(w, r.Body, maxBodyBytes)
		next(w, r)
	}
}

// readBody buffers the body before any work is done for the client, or responds with an error.
func readBody(w http.ResponseWriter, r *http.Request) bool {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		writeAPIError(w, http.StatusBadRequest, api.Error{Kind: api.KindInvalid, Text: "read the request: " + err.Error()})
		return false
	}
	r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return true
}

// maxOpenBody bounds an enrolment request, which has about 1 kB.
const maxOpenBody = 4 << 10

// limitAnonymous passes requests of unauthenticated clients to srrd, a few at a time. A slow client holds no slot while it sends
// or reads.
func (s *Server) limitAnonymous(maxBody int64) http.HandlerFunc {
	srrd := queuedTransport{s.opt.Srrd, make(chan struct{}, maxSlowRequests)}
	return func(w http.ResponseWriter, r *http.Request) {
		r.Body = http.MaxBytesReader(w, r.Body, maxBody)
		if readBody(w, r) {
			s.passOpen(w, r, srrd)
		}
	}
}

// forNodes refuses other clients before their body is read. srrd checks again.
func (s *Server) forNodes(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !s.fromNode(r) {
			writeAPIError(w, http.StatusForbidden, api.Error{Kind: api.KindForbidden, Text: "only nodes of the cluster may use this path"})
			return
		}
		next(w, r)
	}
}

func (s *Server) noSuchPath(w http.ResponseWriter, r *http.Request) {
	if isAPI(r) {
		s.api.NotFound(w, r)
		return
	}
	s.failPage(w, r, errNoPage)
}

// isAPI reports whether a request is for the API rather than a page.
func isAPI(r *http.Request) bool { return strings.HasPrefix(r.URL.Path, "/"+api.Version+"/") }
