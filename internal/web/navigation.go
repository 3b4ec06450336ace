package web

import (
	"net/url"

	"srr/internal/api"
	"srr/internal/console"
	"srr/internal/identity"
	"srr/internal/identity/login"
)

// navigation returns the items of the main menu.
func navigation(v *visit) []navItem {
	items := []struct {
		title, path string
		role        identity.Role
	}{
		{"Overview", "/", identity.Viewer},
		{"Services", "/services", identity.Viewer},
		{"Nodes", "/nodes", identity.Viewer},
		{"Members", "/members", identity.Viewer},
		{"Map", "/map", identity.Viewer},
		{"Timeline", "/events", identity.Viewer},
		{"Configuration", "/configuration", identity.Viewer},
		{"LSDB", "/lsdb", identity.Viewer},
		{"What if", "/what-if", identity.Operator},
		{"Routing", "/routing", identity.Operator},
		{"Help", "/information", identity.Viewer},
	}
	var out []navItem
	for _, i := range items {
		if v.user.Role >= i.role && (hasOSPF(&v.snap) || !needOSPF[i.path]) && (v.snap.Shared != nil || i.path != "/members") {
			out = append(out, navItem{i.title, i.path, i.path == v.r.URL.Path || i.path == below[v.r.URL.Path]})
		}
	}
	return out
}

func hasOSPF(s *api.Snapshot) bool { return s.Medium.Kind != api.MediumPeers }

// needOSPF are the pages that are empty when nodes use direct peering.
var needOSPF = map[string]bool{"/map": true, "/lsdb": true, "/routing": true}

// below maps subpages to their menu item.
var below = map[string]string{"/past": "/events", "/availability": "/events", "/history": "/configuration", "/definitions": "/configuration"}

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
	c, err := v.r.Cookie(console.SessionCookie)
	if err != nil || !sure || !v.user.Token {
		return address + path
	}
	q := url.Values{"ticket": {login.Ticket(c.Value, v.user.Name, n.RouterID.String())}, "to": {path}}
	return address + "/login?" + q.Encode()
}
