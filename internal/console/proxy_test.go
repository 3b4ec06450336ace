package console

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/api/apitest"
	"srr/internal/console/backend"
)

// pair are the consoles of n1 and n2 of one cluster, each with a certificate of
// its own from one CA.
func pair(t *testing.T) (n1, n2 *site) {
	ca := newAuthority(t)
	second := &authority{cert: ca.cert, key: ca.key, revoked: ca.revoked, serial: 1000}
	second.own = second.issue(t, "n2", "node")
	n1, n2 = newSiteOf(t, ca), newSiteOf(t, second)
	snap := apitest.Shop()
	snap.Nodes[1].Console = strings.TrimPrefix(n2.url, "https://")
	n1.fake.SetSnapshot(snap)
	theirs := apitest.Shop()
	theirs.Node, theirs.RouterID = "n2", apitest.N2
	theirs.Nodes[0].Self, theirs.Nodes[1].Self = false, true
	n2.fake.SetSnapshot(theirs)
	return n1, n2
}

// TestVerbIsCarriedToTheNode that it concerns, on the user's behalf, and both nodes audit it.
func TestVerbIsCarriedToTheNode(t *testing.T) {
	n1, n2 := pair(t)
	c := n1.as("operator")
	ask := n1.get(c, "/act?verb=undrain&at=10.0.0.2")
	form := url.Values{"token": {tokenIn(ask.body)}, "verb": {"undrain"}, "at": {"10.0.0.2"}}
	if !strings.Contains(ask.body, "on the command line of n2: <code>srrctl undrain") {
		t.Errorf("typed here, it would be about n1: %s", ask.body)
	}
	if got := n1.send(c, "POST", "/act", form); got.status != http.StatusOK || !strings.Contains(got.body, "Accepted") {
		t.Fatalf("%d %s", got.status, got.body)
	}
	if len(n1.fake.Commands()) != 0 || len(n2.fake.Commands()) != 1 || n2.fake.Commands()[0].Author != "anna" {
		t.Errorf("here %v, there %v", n1.fake.Commands(), n2.fake.Commands())
	}
	if !strings.Contains(n1.deeds.String(), "anna (operator, certificate ") || !strings.Contains(n1.deeds.String(), "on n2: undrain: accepted: done") {
		t.Errorf("here: %s", n1.deeds)
	}
	if !strings.Contains(n2.deeds.String(), "anna (operator, node n1, certificate ") || !strings.Contains(n2.deeds.String(), ", which says 127.0.0.1:") {
		t.Errorf("there: %s", n2.deeds)
	}
	n2.fake.DoErr = &api.Refusal{Rule: "x", Text: "there is a reason", Advice: "wait"}
	if got := n1.send(c, "POST", "/act", form); got.status != http.StatusConflict || !strings.Contains(got.body, "there is a reason") {
		t.Errorf("a refusal there: %d %s", got.status, got.body)
	}
}

// TestRoleIsJudgedThere: the other node applies its own rules, regardless of the user's role here.
func TestRoleIsJudgedThere(t *testing.T) {
	n1, n2 := pair(t)
	c := n1.as("operator")
	form := url.Values{"token": {tokenIn(n1.get(c, "/act?verb=undrain&at=10.0.0.2").body)}, "verb": {"undrain"}, "at": {"10.0.0.2"}}
	n2.ca.mu.Lock()
	n2.ca.revoked = map[string]bool{"anna": true}
	n2.ca.mu.Unlock()
	if got := n1.send(c, "POST", "/act", form); got.status == http.StatusOK || len(n2.fake.Commands()) != 0 {
		t.Errorf("somebody who was revoked there: %d, %v", got.status, n2.fake.Commands())
	}
}

// TestAPIOfAnotherNode: any path of the API, streams too, but no more than the user may.
func TestAPIOfAnotherNode(t *testing.T) {
	n1, n2 := pair(t)
	viewer := n1.as("viewer")
	if got := n1.get(viewer, "/v1/on/n2/snapshot"); got.status != http.StatusOK || !strings.Contains(got.body, `"node":"n2"`) {
		t.Errorf("%d %s", got.status, got.body)
	}
	for _, path := range []string{"/v1/on/n2/nothing", "/v1/on/n9/snapshot", "/v1/on/n3/snapshot", "/v1/on/n2/on/n1/snapshot", "/v1/on/n2/../../metrics", "/v1/on/n2/%2e%2e/metrics"} {
		if got := n1.get(viewer, path); got.status == http.StatusOK {
			t.Errorf("%s: %d", path, got.status)
		}
	}
	if got := n1.send(viewer, "POST", "/v1/on/n2/commands", nil, apiHeader, "1"); got.status != http.StatusForbidden {
		t.Errorf("a viewer's command: %d", got.status)
	}
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, n1.url+"/v1/on/n2/events?follow=true&after=5", nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := viewer.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	n2.fake.Append(api.Event{Node: "n2", Reason: "news"})
	if line, err := bufio.NewReader(resp.Body).ReadString('\n'); err != nil || !strings.Contains(line, `"reason":"news"`) {
		t.Errorf("the stream of another node: %q %v", line, err)
	}
}

// TestSessionIsCarried on its user's behalf, with at most the operator role: the other node trusts the asserted
// identity.
func TestSessionIsCarried(t *testing.T) {
	n1, n2 := pair(t)
	c := n1.loggedIn("administrator")
	form := url.Values{"token": {tokenIn(n1.get(c, "/act?verb=undrain&at=10.0.0.2").body)}, "verb": {"undrain"}, "at": {"10.0.0.2"}}
	if got := n1.send(c, "POST", "/act", form); got.status != http.StatusOK || len(n2.fake.Commands()) != 1 || n2.fake.Commands()[0].Author != "anna" {
		t.Fatalf("%d %v %s", got.status, n2.fake.Commands(), got.body)
	}
	if !strings.Contains(n2.deeds.String(), "anna (operator, node n1, which says session ") || !strings.Contains(n2.deeds.String(), "token by root) from 127.0.0.1:") {
		t.Errorf("there: %s", n2.deeds)
	}
	if got := n1.get(c, "/v1/on/n2/snapshot"); got.status != http.StatusOK || !strings.Contains(got.body, `"node":"n2"`) {
		t.Errorf("%d %s", got.status, got.body)
	}
	if got := n1.get(c, "/v1/on/n2/logins"); got.status != http.StatusForbidden {
		t.Errorf("what is for administrators: %d %s", got.status, got.body)
	}
	viewer := n1.loggedIn("viewer")
	if got := n1.send(viewer, "POST", "/v1/on/n2/commands", nil, apiHeader, "1"); got.status != http.StatusForbidden {
		t.Errorf("a viewer's command: %d", got.status)
	}
}

// TestKeyOfANodeMakesNoAdministrator: a compromised node has seen administrators' certificates, which are public, and
// gets at most the operator role with them.
func TestKeyOfANodeMakesNoAdministrator(t *testing.T) {
	n1, n2 := pair(t)
	seen := backend.ChainOf([]*x509.Certificate{mustParse(t, n1.ca.issue(t, "anna", "administrator").Certificate[0])})
	thief := &http.Client{Transport: &http.Transport{TLSClientConfig: n2.ca.ClientTLS(apitest.N1)}}
	for path, body := range map[string]string{
		"/v1/logins":     `{"name":"anna","role":"administrator","valid_seconds":60,"session_seconds":60}`,
		"/v1/end-logins": `{"name":"anna"}`,
		"/v1/drafts":     `{"service":"dns","text":"services: {dns: {}}"}`,
		"/v1/services":   `{"service":"dns","text":"services: {dns: {}}"}`,
	} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, n1.url+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Content-Type", "application/json")
		r.Header.Set(apiHeader, "1")
		r.Header.Set(backend.UserHeader, seen)
		if got := n1.ask(thief, r); got.status != http.StatusForbidden {
			t.Errorf("%s: %d %s", path, got.status, got.body)
		}
	}
	if got := n1.get(thief, "/v1/survives", backend.UserHeader, seen); got.status != http.StatusOK {
		t.Errorf("what operators may: %d %s", got.status, got.body)
	}
	if got := n1.get(n1.as("administrator"), "/v1/on/n2/logins"); got.status != http.StatusForbidden || !strings.Contains(got.body, "use that node's console") {
		t.Errorf("an administrator's question for n2: %d %s", got.status, got.body)
	}
}

// TestNodeUnderAnothersName: a node may advertise any name, and another node's address. A command meant for it reaches
// no other node.
func TestNodeUnderAnothersName(t *testing.T) {
	n1, n2 := pair(t)
	snap := apitest.Shop()
	snap.Nodes[1].Console = strings.TrimPrefix(n2.url, "https://")
	liar := snap.Nodes[1]
	liar.RouterID = 0x0a000063
	snap.Nodes = append(snap.Nodes, liar)
	n1.fake.SetSnapshot(snap)
	c := n1.as("operator")
	form := url.Values{"token": {tokenIn(n1.get(c, "/act?verb=drain&at=10.0.0.99").body)}, "verb": {"drain"}, "at": {"10.0.0.99"}}
	if got := n1.send(c, "POST", "/act", form); got.status == http.StatusOK || len(n2.fake.Commands()) != 0 {
		t.Errorf("%d; n2 was told %v", got.status, n2.fake.Commands())
	}
}

// TestAnswerOfAnotherNodeIsData: a compromised node cannot serve pages, scripts or cookies under this console's origin.
func TestAnswerOfAnotherNodeIsData(t *testing.T) {
	n1, n2 := pair(t)
	hostile := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Set-Cookie", backend.SessionCookie+"=CHOSEN; Path=/; Secure; HttpOnly")
		h.Set("Content-Security-Policy", "default-src *")
		h.Set("Content-Type", map[string]string{"/v1/checks": "text/javascript", "/v1/about": "application/json; charset=utf-8"}[r.URL.Path])
		_, _ = w.Write([]byte(`{"x": "<script src=/v1/on/n2/checks></script>"}`))
	}))
	hostile.TLS = n2.ca.ServerTLS()
	hostile.StartTLS()
	defer hostile.Close()
	snap := apitest.Shop()
	snap.Nodes[1].Console = hostile.Listener.Addr().String()
	n1.fake.SetSnapshot(snap)
	c := n1.as("administrator")
	for path, want := range map[string]int{"/v1/on/n2/checks": http.StatusBadGateway, "/v1/on/n2/snapshot": http.StatusBadGateway, "/v1/on/n2/about": http.StatusOK} {
		got := n1.get(c, path)
		policy := got.header.Values("Content-Security-Policy")
		if got.status != want || got.header.Get("Set-Cookie") != "" || got.header.Get("Content-Type") != "application/json" || len(policy) != 1 || !strings.HasSuffix(policy[0], "sandbox") {
			t.Errorf("%s: %d %v", path, got.status, got.header)
		}
	}
}

// TestOnlyNodesVouch: an asserted identity is accepted only from a node of the cluster, and only if it is complete.
func TestOnlyNodesVouch(t *testing.T) {
	s := newSite(t)
	node := &http.Client{Transport: &http.Transport{TLSClientConfig: s.ca.ClientTLS(apitest.N1)}}
	for said, want := range map[string]int{
		"viewer anna session 1": http.StatusOK, "viewer anna": http.StatusOK, "nobody anna x": http.StatusUnauthorized, "viewer": http.StatusUnauthorized,
		"viewer <anna> x": http.StatusUnauthorized, "administrator": http.StatusUnauthorized, " viewer anna": http.StatusOK, // HTTP trims
	} {
		if got := s.get(node, "/v1/snapshot", backend.LoginHeader, said); got.status != want {
			t.Errorf("%q: %d", said, got.status)
		}
		for _, role := range []string{"", "viewer"} {
			if got := s.get(s.as(role), "/v1/survives", backend.LoginHeader, strings.Replace(said, "viewer", "operator", 1)); got.status == http.StatusOK {
				t.Errorf("%q from %q", said, role)
			}
		}
	}
	if got := s.get(node, "/", backend.LoginHeader, "viewer anna x"); got.status != http.StatusUnauthorized {
		t.Errorf("a page: %d", got.status)
	}
}

// TestNodesAreNoUsers: a node's certificate alone grants no access, and forwarded users are verified.
func TestNodesAreNoUsers(t *testing.T) {
	s := newSite(t)
	node := &http.Client{Transport: &http.Transport{TLSClientConfig: s.ca.ClientTLS(apitest.N1)}}
	chain := func(role string) string {
		c := s.ca.issue(t, "anna", role)
		state := tls.ConnectionState{PeerCertificates: nil}
		for _, der := range c.Certificate {
			state.PeerCertificates = append(state.PeerCertificates, mustParse(t, der))
		}
		return backend.ChainOf(state.PeerCertificates)
	}
	for name, c := range map[string]struct {
		path, user string
		want       int
	}{
		"without a user":    {"/v1/snapshot", "", http.StatusUnauthorized},
		"with a viewer":     {"/v1/snapshot", chain("viewer"), http.StatusOK},
		"with garbage":      {"/v1/snapshot", "AAAA", http.StatusUnauthorized},
		"with another node": {"/v1/snapshot", chain("node"), http.StatusUnauthorized},
		"for a page":        {"/", chain("administrator"), http.StatusUnauthorized},
		"with far too many": {"/v1/snapshot", strings.Repeat(chain("viewer")+",", 5), http.StatusUnauthorized},
	} {
		var header []string
		if c.user != "" {
			header = []string{backend.UserHeader, c.user}
		}
		if got := s.get(node, c.path, header...); got.status != c.want {
			t.Errorf("%s: %d, want %d", name, got.status, c.want)
		}
	}
	// A client that is not a node can forward neither a user nor an address.
	undrain, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.url+"/v1/commands", strings.NewReader(`{"verb":"undrain"}`))
	if err != nil {
		t.Fatal(err)
	}
	for k, v := range map[string]string{"Content-Type": "application/json", apiHeader: "1", backend.UserHeader: "x", backend.FromHeader: "10.1.1.1:44"} {
		undrain.Header.Set(k, v)
	}
	if got := s.ask(s.as("operator"), undrain); got.status != http.StatusOK || strings.Contains(s.deeds.String(), "10.1.1.1") {
		t.Errorf("an operator who says where they are: %d %s", got.status, s.deeds)
	}
	if got := s.get(s.as("viewer"), "/routing", backend.UserHeader, chain("administrator")); got.status != http.StatusForbidden {
		t.Errorf("a viewer who brings an administrator: %d", got.status)
	}
}

// deadlines is a response writer that records its read and write deadlines.
type deadlines struct {
	*httptest.ResponseRecorder
	read, write time.Time
	during      time.Time // write, while something is written
	wrote       func()
}

func (d *deadlines) SetReadDeadline(t time.Time) error {
	d.read = t
	return nil
}

func (d *deadlines) SetWriteDeadline(t time.Time) error {
	d.write = t
	return nil
}

func (d *deadlines) Write(b []byte) (int, error) {
	d.during = d.write
	d.wrote()
	return len(b), nil
}

// TestCarriedStreamGoesOn: a forwarded stream outlasts the one-minute timeout of other responses.
func TestCarriedStreamGoesOn(t *testing.T) {
	n1, _ := pair(t)
	user := n1.ca.issue(t, "anna", "viewer")
	leaf, err := x509.ParseCertificate(user.Certificate[0])
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r := httptest.NewRequestWithContext(ctx, http.MethodGet, "/v1/on/n2/snapshot", nil) // as a stream is
	r.TLS = &tls.ConnectionState{HandshakeComplete: true, PeerCertificates: []*x509.Certificate{leaf}}
	at := time.Now()
	d := &deadlines{ResponseRecorder: httptest.NewRecorder(), read: at, write: at, wrote: cancel}
	func() {
		defer func() { _ = recover() }() // how a ReverseProxy ends when its client has gone
		n1.server.handler().ServeHTTP(d, r)
	}()
	if d.Code != http.StatusOK || d.during.IsZero() || !d.read.IsZero() || !d.write.IsZero() {
		t.Errorf("%d; time to read until %v, to write until %v, %v while it is written", d.Code, d.read, d.write, d.during)
	}
}

// TestRefusalOfAnotherNodeIsHeard: the page and the API report why another node rejects this node's certificate,
// whenever the TLS alert arrives.
func TestRefusalOfAnotherNodeIsHeard(t *testing.T) {
	n1, n2 := pair(t)
	c := n1.as("operator")
	form := url.Values{"token": {tokenIn(n1.get(c, "/act?verb=undrain&at=10.0.0.2").body)}, "verb": {"undrain"}, "at": {"10.0.0.2"}}
	n2.ca.refuse.Store(true)
	const want = "the other side rejects the certificate (tls: bad certificate)"
	for range 10 {
		if got := n1.send(c, "POST", "/act", form); !strings.Contains(got.body, want) {
			t.Fatalf("%d %s", got.status, got.body)
		}
		if got := n1.get(c, "/v1/on/n2/snapshot"); !strings.Contains(got.body, want) {
			t.Fatalf("%d %s", got.status, got.body)
		}
	}
}

// TestOnlyTheFinalAnswerIsCarried: another node cannot pass headers in interim responses or trailers, remove ours, or
// hijack the user's connection.
func TestOnlyTheFinalAnswerIsCarried(t *testing.T) {
	n1, n2 := pair(t)
	other := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Type", "application/json")
		switch r.URL.Path {
		case "/v1/about":
			h.Set("Link", "</v1/on/n2/checks>; rel=preload")
			w.WriteHeader(http.StatusEarlyHints)
		case "/v1/checks":
			h.Set(http.TrailerPrefix+"Set-Cookie", "a=b")
		case "/v1/doctor":
			h.Set("Connection", "Upgrade")
			h.Set("Upgrade", "other")
			w.WriteHeader(http.StatusSwitchingProtocols)
		}
		_, _ = w.Write([]byte("{}"))
	}))
	other.TLS = n2.ca.ServerTLS()
	other.StartTLS()
	defer other.Close()
	snap := apitest.Shop()
	snap.Nodes[1].Console = other.Listener.Addr().String()
	n1.fake.SetSnapshot(snap)
	for path, want := range map[string]int{"about": http.StatusOK, "checks": http.StatusOK, "doctor": http.StatusBadGateway} {
		c := n1.raw("viewer")
		fmt.Fprintf(c, "GET /v1/on/n2/%s HTTP/1.1\r\nHost: x\r\n\r\n", path)
		got, err := http.ReadResponse(bufio.NewReader(c), nil)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.Copy(io.Discard, got.Body)
		if got.StatusCode != want || got.Header.Get("Content-Security-Policy") != dataPolicy || got.Header.Get("Link") != "" || len(got.Trailer) > 0 {
			t.Errorf("%s: %s %v, then %v", path, got.Status, got.Header, got.Trailer)
		}
	}
}

// TestCarriedReloadMayWait: the console does not give up on a reload that waits for a deactivation.
func TestCarriedReloadMayWait(t *testing.T) {
	if got := commandTimeout(api.ReloadConfig); got <= api.DeactivationWait {
		t.Errorf("the console waits for %v, the other node for up to %v", got, api.DeactivationWait)
	}
}
