//go:build lab

package console

import (
	"context"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/identity"
	"srr/internal/identity/identitytest"
	"srr/lab"
	"srr/lab/cluster"
)

// TestConsolesOfPeers: on a LAN whose CA is on n1, every console gets its own certificate without a
// command. Requests are forwarded, and a session by token holds and ends on all nodes.
func TestConsolesOfPeers(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	f := &fixture{T: t, ctx: ctx, pki: identitytest.New(t, "lab"), dirs: map[string]string{}}
	var err error
	f.l, err = lab.Up(ctx, lab.Options{Topology: "lan", Timers: "hello"})
	f.must(err)
	t.Cleanup(func() {
		if t.Failed() {
			_ = f.l.SaveLogs(filepath.Join(filepath.Dir(binary(t)), "failed-console-test"))
		}
		_ = f.l.Close()
	})
	f.must(f.l.WaitReady(ctx))
	for _, n := range f.l.Topology().Hosts() {
		f.dirs[n.Name] = f.pki.Node(n.Name, routerid.FromAddr(n.RouterID))
	}
	anna := f.as("anna", identity.Viewer)
	f.must(os.Rename(f.pki.Release(), filepath.Join(f.dirs["n1"], identity.DirCA)))
	f.k, err = cluster.Start(f.l, cluster.Config{
		Binary: binary(t), ConsolePort: port, PKI: func(host string) string { return f.dirs[host] },
		Services: []cluster.Service{{Name: "vip", On: cluster.Equal("n1", "n2", "n3"), Settings: []string{"addresses: [10.71.1.80/24]"}}},
	})
	f.must(err)
	t.Cleanup(func() { _ = f.k.Stop() })
	f.must(f.k.Settled(ctx))

	for host := range f.dirs {
		f.eventually("the console of "+host+" shows its own certificate", func() bool {
			anna.CloseIdleConnections()
			resp, err := anna.Get(f.console(host) + "/v1/about")
			if err != nil {
				return false // it is starting
			}
			resp.Body.Close()
			h, err := identity.HolderOf("lab", resp.TLS.PeerCertificates[0].URIs)
			f.must(err)
			return h.Kind == identity.KindConsole && h.Name == host
		})
	}
	checks, err := f.k.Client("n2").Doctor(ctx)
	f.must(err)
	if !slices.ContainsFunc(checks, func(c api.Check) bool { return c.Found == "the console has its own certificate" }) {
		t.Errorf("doctor: %+v", checks)
	}
	if code, text := f.get(anna, f.console("n2")+"/v1/on/n3/snapshot"); code != http.StatusOK || !strings.Contains(text, `"node":"n3"`) {
		t.Errorf("a forwarded request: %d %s", code, text)
	}

	token, err := f.k.Client("n1").NewLogin(ctx, api.LoginRequest{Name: "olga", Role: "operator", ValidSeconds: 600, SessionSeconds: 600})
	f.must(err)
	olga := f.withCookies()
	resp, err := olga.PostForm(f.console("n1")+"/login", url.Values{"token": {token.Token}})
	f.must(err)
	resp.Body.Close()
	for host := range f.dirs {
		at, err := url.Parse(f.console(host))
		f.must(err)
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
	f.eventually("the session holds on all nodes", everywhere(http.StatusOK))
	_, err = f.k.Client("n2").EndLogins(ctx, api.LoginEnd{Name: "olga"})
	f.must(err)
	f.eventually("the session ends on all nodes", everywhere(http.StatusUnauthorized))
}
