//go:build lab

package console

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/identity"
	"srr/lab/cluster"
)

// TestConsolesOfPeers: on a LAN whose CA is on n1, every console gets its own certificate without a
// command. Requests are forwarded, and a session by token holds and ends on all nodes.
func TestConsolesOfPeers(t *testing.T) {
	f := newLab(t, "lan", "hello", 3*time.Minute)
	f.Must(f.Lab.WaitReady(f.Ctx))
	anna := f.as("anna", identity.Viewer)
	f.Must(os.Rename(f.pki.Release(), filepath.Join(f.dirs["n1"], identity.DirCA)))
	f.start(cluster.Config{
		Services: []cluster.Service{{Name: "vip", On: cluster.Equal("n1", "n2", "n3"), Settings: []string{"addresses: [10.71.1.80/24]"}}},
	})

	for host := range f.dirs {
		f.Eventually("the console of "+host+" shows its own certificate", func() bool {
			anna.CloseIdleConnections()
			resp, err := anna.Get(f.console(host) + "/v1/about")
			if err != nil {
				return false // it is starting
			}
			resp.Body.Close()
			h, err := identity.HolderOf("lab", resp.TLS.PeerCertificates[0].URIs)
			f.Must(err)
			return h.Kind == identity.KindConsole && h.Name == host
		})
	}
	checks, err := f.k.Client("n2").Doctor(f.Ctx)
	f.Must(err)
	if !slices.ContainsFunc(checks, func(c api.Check) bool { return c.Found == "the console has its own certificate" }) {
		t.Errorf("doctor: %+v", checks)
	}
	if code, text := f.get(anna, f.console("n2")+"/v1/on/n3/snapshot"); code != http.StatusOK || !strings.Contains(text, `"node":"n3"`) {
		t.Errorf("a forwarded request: %d %s", code, text)
	}

	token, err := f.k.Client("n1").NewLogin(f.Ctx, api.LoginRequest{Name: "olga", Role: "operator", ValidSeconds: 600, SessionSeconds: 600})
	f.Must(err)
	olga := f.withCookies()
	resp, err := olga.PostForm(f.console("n1")+"/login", url.Values{"token": {token.Token}})
	f.Must(err)
	resp.Body.Close()
	for host := range f.dirs {
		at, err := url.Parse(f.console(host))
		f.Must(err)
		olga.Jar.SetCookies(at, olga.Jar.Cookies(resp.Request.URL))
	}
	everywhere := func(want int) func() bool {
		return func() bool {
			for host := range f.dirs {
				if code, _ := f.get(olga, f.console(host)+"/v1/about"); code != want {
					time.Sleep(100 * time.Millisecond)
					return false
				}
			}
			return true
		}
	}
	f.Eventually("the session holds on all nodes", everywhere(http.StatusOK))
	_, err = f.k.Client("n2").EndLogins(f.Ctx, api.LoginEnd{Name: "olga"})
	f.Must(err)
	f.Eventually("the session ends on all nodes", everywhere(http.StatusUnauthorized))
}
