//go:build lab

package console

import (
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"

	"srr/internal/api"
	"srr/internal/identity"
)

// withCookies returns a client without a certificate, which can log in.
func (f *fixture) withCookies() *http.Client {
	f.Helper()
	c := f.as("", identity.Nobody)
	var err error
	c.Jar, err = cookiejar.New(nil)
	f.Must(err)
	return c
}

// testLogin logs in a user without a certificate, by a token that root created on n1, and has n2 execute their request.
func (f *fixture) testLogin() {
	token, err := f.k.Client("n1").NewLogin(f.Ctx, api.LoginRequest{Name: "olga", Role: "operator", ValidSeconds: 600, SessionSeconds: 600})
	f.Must(err)
	if token.Page != f.console("n1")+"/login" {
		f.Error(token.Page)
	}
	c := f.withCookies()
	login := url.Values{"token": {token.Token}, "to": {"/nodes"}}
	resp, err := c.PostForm(f.console("n1")+"/login", login)
	f.Must(err)
	resp.Body.Close()
	if resp.StatusCode != http.StatusOK || resp.Request.URL.Path != "/nodes" {
		f.Fatalf("%s at %s", resp.Status, resp.Request.URL)
	}
	_, page := f.get(c, f.console("n1")+"/act?verb=maintenance&at=n2&on=true")
	if code, text := f.form(c, "n1", "/act", page, url.Values{"verb": {"maintenance"}, "at": {"n2"}, "on": {"true"}}); code != http.StatusOK || !strings.Contains(text, "Accepted") {
		f.Fatalf("%d %s", code, text)
	}
	if code, text := f.command(c, f.console("n1")+"/v1/on/n2/commands", api.Request{Verb: api.Maintenance}); code != http.StatusOK {
		f.Errorf("the end of maintenance: %d %s", code, text)
	}
	if _, text := f.get(f.as("anna", identity.Viewer), f.console("n2")+"/events?cause=command"); !strings.Contains(text, "olga (operator, node n1, which says session ") || !strings.Contains(text, "token by root") {
		f.Errorf("n2 has not written down who it was: %s", text)
	}
	first, err := url.Parse(f.console("n1"))
	f.Must(err)
	other := f.withCookies()
	onN2 := func() int {
		r, err := http.NewRequestWithContext(f.Ctx, http.MethodGet, f.console("n2")+"/nodes", nil)
		f.Must(err)
		r.AddCookie(c.Jar.Cookies(first)[0])
		resp, err := other.Do(r)
		f.Must(err)
		resp.Body.Close()
		return resp.StatusCode
	}
	f.Eventually("the session holds on n2", func() bool { return onN2() == http.StatusOK })
	_, err = f.k.Client("n1").EndLogins(f.Ctx, api.LoginEnd{Name: "olga"})
	f.Must(err)
	if code, _ := f.get(c, f.console("n1")+"/nodes"); code != http.StatusUnauthorized {
		f.Errorf("after its end: %d", code)
	}
	f.Eventually("it ends on n2", func() bool { return onN2() == http.StatusUnauthorized })
}
