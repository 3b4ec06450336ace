package console

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/netip"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/internal/api/apiserver"
	"srr/internal/console/backend"
	"srr/internal/identity"
	"srr/internal/identity/login"
	"srr/internal/pki/enrol"
	"srr/internal/pki/pkitest"
)

// TestKeyOfOneNode tries all routes of the CA host n1 with the key of n2 and any helpful headers. As docs/security.md
// says, it gets only an operator's part of the API, and a renewal of n2's own certificate.
func TestKeyOfOneNode(t *testing.T) {
	p := pkitest.New(t, "prod")
	dirs := map[string]string{"n1": p.Node("n1", 1), "n2": p.Node("n2", 2)}
	admin := backend.ChainOf([]*x509.Certificate{p.User("ada", identity.Administrator).Leaf})
	store, err := identity.Open(identity.StoreOptions{Dir: dirs["n1"], Cluster: "prod", Node: "n1", RouterID: 1})
	if err != nil {
		t.Fatal(err)
	}
	s, ca := newSite(t), p.Release()
	o := s.back
	o.Identity, o.Credentials = store, identity.NewConsole(store)
	o.Enrol, o.Renew = &enrol.Handler{Dir: ca, Log: o.Log}, &enrol.Renewer{Dir: ca, Node: store.Node, Log: o.Log}
	s.begin(o)
	stolen, err := tls.LoadX509KeyPair(filepath.Join(dirs["n2"], identity.FileNode), filepath.Join(dirs["n2"], identity.FileNodeKey))
	if err != nil {
		t.Fatal(err)
	}
	d := entryPoints{site: s, T: t, pki: p}
	thief := d.client(stolen)
	for _, c := range []struct {
		how    string
		brings bool // a user
		header http.Header
	}{
		{"as a node", false, http.Header{}},
		{"for an administrator whose certificate it saw", true, http.Header{backend.UserHeader: {admin}}},
		{"for an administrator that it made up", true, http.Header{backend.LoginHeader: {"administrator ada session"}}},
		{"as the console speaks with srrd", false, http.Header{"Srr-Shown": {admin}, "Srr-Peer": {"127.0.0.1:1"}, "Cookie": {backend.SessionCookie + "=x"}}},
	} {
		for _, r := range s.server.routes() {
			_, api := apiserver.Described()[r.pattern]
			opens := c.brings && api && r.role <= identity.Operator
			if strings.HasSuffix(r.pattern, " /v1/on/{node}/{path...}") || opens && endless[r.pattern] {
				continue // a forwarded request is not forwarded again: TestAPIOfAnotherNode
			}
			method, path := example(r.pattern)
			status := d.ask(thief, method, path, func(r *http.Request) { maps.Copy(r.Header, c.header) })
			if refused := status == http.StatusUnauthorized || status == http.StatusForbidden; refused == opens {
				t.Errorf("%s, %s: %d", c.how, r.pattern, status)
			}
		}
	}
	d.madeUpSession(thief)
	var got struct{ TLS []byte }
	answer := s.send(thief, http.MethodPost, identity.RenewPath, nil, "Srr-Request", "1", backend.UserHeader, admin)
	if err := json.Unmarshal([]byte(answer.body), &got); err != nil {
		t.Fatal(answer.status, answer.body, err)
	}
	block, _ := pem.Decode(got.TLS)
	c := mustParse(t, block.Bytes)
	if !bytes.Equal(c.RawSubjectPublicKeyInfo, stolen.Leaf.RawSubjectPublicKeyInfo) || fmt.Sprint(c.URIs) != fmt.Sprint(stolen.Leaf.URIs) || c.IsCA {
		t.Errorf("a certificate of %s", c.URIs)
	}
}

// madeUpSession replicates a forged session with the stolen key, and uses it in a browser. It has the operator role,
// whatever was claimed.
func (d *entryPoints) madeUpSession(thief *http.Client) {
	d.Helper()
	desk, out := new(login.SessionStore), login.Grant{Name: "ada", Role: identity.Administrator, Valid: time.Minute, Lasts: time.Hour}
	token, _, err := desk.Issue(time.Now(), out)
	if err != nil {
		d.Fatal(err)
	}
	secret, _, err := desk.Redeem(time.Now(), netip.Prefix{}, "", token)
	if err != nil {
		d.Fatal(err)
	}
	o := d.site.back
	o.Sessions = desk
	for _, part := range backend.New(o).Sessions(1) {
		if got := d.site.sendJSON(thief, backend.SessionsPath, string(part)); got.status != http.StatusOK {
			d.Fatal(got.status, got.body)
		}
	}
	browser := &http.Client{Transport: d.client(tls.Certificate{}).Transport, CheckRedirect: thief.CheckRedirect}
	u, err := url.Parse(d.site.url)
	if err != nil {
		d.Fatal(err)
	}
	browser.Jar, err = cookiejar.New(nil)
	if err != nil {
		d.Fatal(err)
	}
	browser.Jar.SetCookies(u, []*http.Cookie{{Name: backend.SessionCookie, Value: secret, Secure: true, Path: "/"}})
	d.site.walk(identity.Operator, browser)
}
