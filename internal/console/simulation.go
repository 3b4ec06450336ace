package console

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/identity"
)

// The console of a simulated cluster, for srrd demo. It has the pages of a real one, and on each a switchboard. It has no
// TLS and no login, and opens no connection.

// Simulation is a simulated cluster. Its methods may be called from any goroutine.
type Simulation interface {
	// Switches returns the power switches of the machines, and those of the links.
	Switches() (power, links []Switch)
	// Flip sets a switch.
	Flip(name string, on bool) error
	// Visit selects the node whose console is shown.
	Visit(node string) error
	// Outage returns an error while no node can serve a console.
	Outage() error
	// Route returns the router ID and the address between which the map shows the path by default.
	Route() (from, to string)
}

// Switch is the power of a simulated machine, or a simulated link.
type Switch struct {
	Name string
	On   bool
}

// Visitor is the only user of a simulated cluster.
var Visitor = identity.User{Name: "visitor", Role: identity.Operator, Via: "simulation"}

// NotSimulated is the refusal of whatever a simulated cluster lacks.
var NotSimulated = &api.Refusal{
	Rule: "not-simulated", Text: "this is not part of the simulation", Advice: "try it on a real cluster, such as one from the tutorials in the manual",
}

// NoServer is the refusal of every page while no simulated server runs.
var NoServer = &api.Refusal{
	Rule: "outage", Text: "srrd runs on no server, so there is no console", Advice: "restore the power of a server, or cut and restore it",
}

// simulatedTitles are the titles of the error pages that only a simulated cluster has, by rule.
var simulatedTitles = map[string]string{NotSimulated.Rule: "Not simulated", NoServer.Rule: "No server is running"}

// unsimulatedRoutes are the routes within the visitor's role that need a real host.
var unsimulatedRoutes = map[string]bool{"GET /routing": true, "POST /routing": true, "GET /lsdb": true, "POST /logout": true}

// Simulate returns the handler of a simulated node's console, and keeps its pages live until ctx ends. It is used instead of
// Serve. The handler admits everybody, so the caller must restrict who can reach it.
func (s *Server) Simulate(ctx context.Context, sim Simulation) http.Handler {
	s.simulation = sim
	go s.live.run(ctx)
	go s.api.Run(ctx)
	go s.latestEvents.follow(ctx, s.srrd)
	mux := http.NewServeMux()
	for _, r := range s.routes() {
		switch {
		case r.role > Visitor.Role || unsimulatedRoutes[r.pattern]:
			r.handle = func(w http.ResponseWriter, r *http.Request) { s.failSimulated(w, r, NotSimulated) }
		case r.pattern == "GET /map":
			r.handle = s.withRoute(r.handle)
		}
		if !strings.HasPrefix(r.pattern, "GET /static/") {
			r.handle = s.unlessOutage(r.handle)
		}
		mux.HandleFunc(r.pattern, s.guard(Visitor.Role, r.handle))
	}
	mux.HandleFunc("POST /simulation/switch", s.guard(Visitor.Role, s.flip))
	mux.HandleFunc("GET /simulation/console", s.guard(Visitor.Role, s.visitNode))
	mux.HandleFunc("/", s.guard(Visitor.Role, s.noSuchPath))
	return mux
}

// unlessOutage keeps the last state of a dead cluster from being shown as its current one.
func (s *Server) unlessOutage(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if err := s.simulation.Outage(); err != nil {
			s.failSimulated(w, r, err)
			return
		}
		next(w, r)
	}
}

func (s *Server) failSimulated(w http.ResponseWriter, r *http.Request, err error) {
	if isAPI(r) {
		s.api.Respond(w, r, nil, err)
		return
	}
	s.failPage(w, r, err)
}

// withRoute opens the map with a path selected.
func (s *Server) withRoute(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.RawQuery != "" {
			next(w, r)
			return
		}
		from, to := s.simulation.Route()
		http.Redirect(w, r, "/map?"+url.Values{"from": {from}, "to": {to}}.Encode(), http.StatusSeeOther)
	}
}

// switchboard is the notice and the switches above every page of a simulated cluster.
type switchboard struct {
	Power, Links []Switch
	Token, Back  string
	Outage       bool // no server runs
}

func (s *Server) switchboard(v *visit) *switchboard {
	if s.simulation == nil {
		return nil
	}
	b := &switchboard{Token: s.token(Visitor), Back: "/", Outage: s.simulation.Outage() != nil}
	b.Power, b.Links = s.simulation.Switches()
	if v.r.Method == http.MethodGet {
		b.Back = v.r.URL.RequestURI()
	}
	return b
}

// simulatedTabs removes the tabs that need a real host. A single tab is not shown.
func simulatedTabs(tabs []navItem) []navItem {
	tabs = slices.DeleteFunc(tabs, func(t navItem) bool { return unsimulatedRoutes["GET "+t.Path] })
	if len(tabs) < 2 {
		return nil
	}
	return tabs
}

// flip handles a button of the switchboard.
func (s *Server) flip(w http.ResponseWriter, r *http.Request) {
	err := s.readForm(visitOf(r))
	if err == nil {
		cut := r.FormValue("cut")
		err = s.simulation.Flip(cmp.Or(cut, r.FormValue("restore")), cut == "")
	}
	s.goBack(w, r, err)
}

// simulatedPageOf returns the URL of a page on another simulated node.
func simulatedPageOf(n *api.Node, path string) string {
	return "/simulation/console?" + url.Values{"node": {n.Name}, "to": {path}}.Encode()
}

func (s *Server) visitNode(w http.ResponseWriter, r *http.Request) {
	s.goBack(w, r, s.simulation.Visit(r.FormValue("node")))
}

// goBack shows an error, or returns to the page that the request names.
func (s *Server) goBack(w http.ResponseWriter, r *http.Request, err error) {
	if err != nil {
		s.failPage(w, r, err)
		return
	}
	http.Redirect(w, r, local(r.FormValue("to")), http.StatusSeeOther)
}
