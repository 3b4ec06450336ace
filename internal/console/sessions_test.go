package console

import (
	"bytes"
	"html"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"srr/internal/api/apitest"
	"srr/internal/base/routerid"
	"srr/internal/base/sockets"
	"srr/internal/console/backend"
	"srr/internal/identity"
	"srr/internal/identity/login"
	"srr/internal/pki/ca"
	"srr/internal/pki/pkitest"
	"srr/internal/transport/members"
)

// member is a node of a cluster with real certificates.
type member struct {
	*site
	store *identity.Store
	dir   string
}

// twoMembers are n1 and n2, which know each other.
func twoMembers(t *testing.T, p *pkitest.PKI) (n1, n2 *member) {
	t.Helper()
	open := func(name string, id routerid.ID) *member {
		m := &member{site: newSite(t), dir: p.Issue(ca.Node{Name: name, RouterID: id, DNS: []string{name + ".localhost"}}, time.Hour)}
		var err error
		m.store, err = identity.Open(identity.StoreOptions{Dir: m.dir, Cluster: p.Cluster, Node: name, RouterID: id})
		if err != nil {
			t.Fatal(err)
		}
		o := m.back
		o.Identity, o.Credentials = m.store, identity.NewConsole(m.store)
		m.begin(o)
		return m
	}
	n1, n2 = open("n1", apitest.N1), open("n2", apitest.N2)
	for i, m := range []*member{n1, n2} {
		snap := apitest.Shop()
		snap.Nodes = snap.Nodes[:2]
		for k, o := range []*member{n1, n2} {
			snap.Nodes[k].Self, snap.Nodes[k].State, snap.Nodes[k].Console = i == k, "up", strings.TrimPrefix(o.url, "https://")
		}
		snap.Node, snap.RouterID = snap.Nodes[i].Name, snap.Nodes[i].RouterID
		m.fake.SetSnapshot(snap)
	}
	for begun := time.Now(); !n1.server.names.known(apitest.N2).sure; time.Sleep(10 * time.Millisecond) {
		if time.Since(begun) > 30*time.Second {
			t.Fatal("n2 is not asked for its certificate")
		}
	}
	return n1, n2
}

// tell replicates this node's sessions to another, as srrd does.
func (m *member) tell(to *member, id routerid.ID) {
	m.Helper()
	e := members.Endpoint{RouterID: id, Addresses: []netip.AddrPort{netip.MustParseAddrPort(strings.TrimPrefix(to.url, "https://"))}}
	for _, p := range backend.New(m.back).Sessions(id) {
		resp, err := e.Request(m.Context(), sockets.Host{}, e.TLS(m.store), http.MethodPost, backend.SessionsPath, p)
		if err != nil {
			m.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			m.Fatal(resp.Status)
		}
	}
}

// logIn logs a user in with a token issued by an administrator with a certificate.
func (m *member) logIn(p *pkitest.PKI, by, role string) (cookie string) {
	m.Helper()
	d := entryPoints{site: m.site, T: m.T, pki: p}
	token := m.makeToken(d.client(p.User(by, identity.Administrator)), `{"name":"olga","role":"`+role+`","valid_seconds":60,"session_seconds":3600}`)
	got := m.send(m.browser(p), "POST", "/login", url.Values{"token": {token}})
	cookie, _, _ = strings.Cut(got.header.Get("Set-Cookie"), ";")
	if got.status != http.StatusSeeOther || cookie == "" {
		m.Fatalf("%d %s", got.status, got.body)
	}
	return cookie
}

// browser has no certificate.
func (m *member) browser(p *pkitest.PKI) *http.Client {
	config := p.Client()
	config.ServerName = m.fake.Snapshot().Node + ".localhost"
	tr := &http.Transport{TLSClientConfig: config}
	m.Cleanup(tr.CloseIdleConnections)
	return &http.Client{Transport: tr, Timeout: time.Minute, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

var toN2 = regexp.MustCompile(`href="https://n2\.localhost:\d+(/login\?[^"]*)"`)

// TestSessionOnAnotherNode: after the first node has failed, a link on an open page continues the session on another
// node, with at most the operator role. It lasts until the session is ended on any node, or a certificate that it
// depends on is revoked.
func TestSessionOnAnotherNode(t *testing.T) {
	for name, end := range map[string]func(*pkitest.PKI, *member, *member, string){
		"logged out there": func(p *pkitest.PKI, n1, n2 *member, cookie string) {
			token := tokenIn(n2.get(n2.browser(p), "/nodes", "Cookie", cookie).body)
			if got := n2.send(n2.browser(p), "POST", "/logout", url.Values{"token": {token}}, "Cookie", cookie); got.status != http.StatusSeeOther {
				t.Errorf("log out: %d %s", got.status, got.body)
			}
			n2.tell(n1, apitest.N1)
		},
		"its maker revoked":      func(p *pkitest.PKI, n1, n2 *member, _ string) { p.Revoke("user/ada", n1.dir, n2.dir) },
		"its first node revoked": func(p *pkitest.PKI, n1, n2 *member, _ string) { p.Revoke("node/n1", n1.dir, n2.dir) },
	} {
		t.Run(name, func(t *testing.T) {
			p := pkitest.New(t, "prod")
			n1, n2 := twoMembers(t, p)
			first := n1.logIn(p, "ada", "administrator")
			n1.tell(n2, apitest.N2)
			page := n1.get(n1.browser(p), "/nodes?x=1", "Cookie", first)
			link := toN2.FindStringSubmatch(page.body)
			if link == nil || strings.Contains(page.body, login.SessionKey(strings.SplitN(first, "=", 2)[1])) {
				t.Fatalf("no link to n2, or with a secret: %s", page.body)
			}
			c, path := n2.browser(p), html.UnescapeString(link[1])
			if got := n2.get(c, path, "Sec-Fetch-Site", "cross-site", "Sec-Fetch-Mode", "navigate", "Sec-Fetch-Dest", "document"); got.header.Get("Refresh") != "0" || got.header.Get("Set-Cookie") != "" {
				t.Errorf("from n1: %d %v", got.status, got.header)
			}
			asked := n2.get(c, path, "Sec-Fetch-Site", "same-origin")
			if !strings.Contains(asked.body, "Continue as olga?") {
				t.Fatalf("%d %s", asked.status, asked.body)
			}
			form := url.Values{"token": {tokenIn(asked.body)}, "to": {"/nodes?x=1"}}
			if got := n2.send(c, "POST", "/login", form, "Sec-Fetch-Site", "cross-site"); got.status != http.StatusForbidden {
				t.Errorf("another site goes on for them: %d", got.status)
			}
			got := n2.send(c, "POST", "/login", form)
			cookie, rest, _ := strings.Cut(got.header.Get("Set-Cookie"), ";")
			if got.status != http.StatusSeeOther || got.header.Get("Location") != "/nodes?x=1" || !strings.HasSuffix(rest, "HttpOnly; Secure; SameSite=Strict") {
				t.Fatalf("%d %v", got.status, got.header)
			}
			if got := n2.get(c, path, "Cookie", cookie); got.status != http.StatusSeeOther {
				t.Errorf("once more by the link: %d", got.status)
			}
			for path, want := range map[string]int{"/nodes": http.StatusOK, "/act?verb=drain&at=n2": http.StatusOK, "/configure": http.StatusForbidden, "/v1/logins": http.StatusForbidden} {
				for _, shown := range []string{cookie, first} { // of a host name that both nodes have
					if got := n2.get(c, path, "Cookie", shown); got.status != want {
						t.Errorf("%s: %d, want %d", path, got.status, want)
					}
				}
			}
			if got := n1.get(n1.browser(p), "/configure", "Cookie", cookie); got.status != http.StatusForbidden {
				t.Errorf("n2 could be an administrator on n1: %d", got.status)
			}
			end(p, n1, n2, cookie)
			for _, m := range []*member{n1, n2} {
				if err := m.store.Reload(); err != nil {
					t.Fatal(err)
				}
				for _, shown := range []string{cookie, first} {
					got := m.get(m.browser(p), "/nodes", "Cookie", shown)
					if own := m == n1 && name == "its first node revoked"; got.status != http.StatusUnauthorized && !own {
						t.Errorf("after that: %d", got.status)
					}
				}
			}
		})
	}
}

// TestOnlyNodesTellOfSessions; the body of any other client is not even read.
func TestOnlyNodesTellOfSessions(t *testing.T) {
	s := newSite(t)
	for _, role := range []string{"", "administrator"} {
		if got := s.sendJSON(s.as(role), backend.SessionsPath, `{"sessions":[]}`); got.status != http.StatusForbidden {
			t.Errorf("%q: %d", role, got.status)
		}
	}
	if got := s.sendJSON(s.as("node"), backend.SessionsPath, string(bytes.Repeat([]byte(" "), maxBodyBytes+1))); got.status != http.StatusBadRequest {
		t.Errorf("a long text: %d", got.status)
	}
}
