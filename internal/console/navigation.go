package console

import (
	"net/url"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/console/backend"
	"srr/internal/identity"
	"srr/internal/identity/login"
)

// menuSection is an item of the main menu. It leads to the first of its pages, and the others are tabs there.
type menuSection struct {
	title string
	pages []menuPage
}

type menuPage struct {
	title, path string
	role        identity.Role
	shown       func(*visit) bool // nil: always
	below       []string          // first path segments of the pages that belong to it
}

var menu = []menuSection{
	{"Overview", []menuPage{{path: "/"}}},
	{"Services", []menuPage{
		{title: "Status", path: "/services"},
		{title: "Availability", path: "/availability"},
		{title: "Configuration", path: "/configuration", below: []string{"/configure", "/definitions", "/history"}},
	}},
	{"Machines", []menuPage{
		{title: "Status", path: "/nodes", below: []string{"/members"}},
		{title: "What if", path: "/what-if", role: identity.Operator},
	}},
	{"Network", []menuPage{
		{title: "Map", path: "/map", shown: withOSPF},
		{title: "LSDB", path: "/lsdb", shown: withOSPF},
		{title: "Routing daemons", path: "/routing", role: identity.Operator, shown: withOSPF},
	}},
	{"Timeline", []menuPage{{title: "Events", path: "/events"}, {title: "State at a past time", path: "/past"}}},
	{"Help", []menuPage{{title: "Console", path: "/information"}, {title: "Manual", path: "/docs/README.md", below: []string{"/docs"}}}},
}

// navigation returns the main menu, and the tabs of the current section if it has several pages.
func navigation(v *visit) (sections, tabs []navItem) {
	segment, _, _ := strings.Cut(strings.TrimPrefix(v.r.URL.Path, "/"), "/")
	here := "/" + segment
	for _, section := range menu {
		var pages []navItem
		for _, p := range section.pages {
			if v.user.Role >= p.role && (p.shown == nil || p.shown(v)) {
				pages = append(pages, navItem{p.title, p.path, p.path == here || slices.Contains(p.below, here)})
			}
		}
		if len(pages) == 0 {
			continue
		}
		current := slices.ContainsFunc(pages, func(p navItem) bool { return p.Here })
		sections = append(sections, navItem{section.title, pages[0].Path, current})
		if current && len(pages) > 1 {
			tabs = pages
		}
	}
	return sections, tabs
}

func hasOSPF(s *api.Snapshot) bool { return s.Medium.Kind != api.MediumPeers }

func withOSPF(v *visit) bool { return hasOSPF(&v.snap) }

// nodeLinks lead to the consoles of the other nodes.
func (s *Server) nodeLinks(v *visit) []nodeLink {
	here := v.r.URL.RequestURI()
	if v.r.Method != "GET" || v.r.URL.Path == verbPage.Path || v.r.URL.Path == adminPage.Path {
		here = "/"
	}
	var out []nodeLink
	for i := range v.snap.Nodes {
		n := &v.snap.Nodes[i]
		l := nodeLink{Title: api.Visible(n.Title()), Here: n.Self, State: n.State}
		if !n.Self && n.Console != "" {
			l.URL = s.pageOf(v, n, here)
		}
		out = append(out, l)
	}
	return out
}

// pageOf returns the URL of a page on another node. For a user with a login session it includes a ticket.
func (s *Server) pageOf(v *visit, n *api.Node, path string) string {
	if s.simulation != nil {
		return simulatedPageOf(n, path)
	}
	address, sure := s.names.page(n)
	c, err := v.r.Cookie(backend.SessionCookie)
	if err != nil || !sure || !v.user.Token {
		return address + path
	}
	q := url.Values{"ticket": {login.Ticket(c.Value, v.user.Name, n.RouterID.String())}, "to": {path}}
	return address + "/login?" + q.Encode()
}
