//go:build lab && browser

package console

import (
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"srr/internal/api"
	"srr/internal/console/browsertest"
	"srr/internal/identity"
	"srr/lab"
)

// screenshots is the directory for screenshots.
const screenshots = "../../build/screenshots"

// browse opens a tab of a real browser. A proxy forwards its requests into the lab, with a user's certificate or
// without one, because browsers select certificates interactively.
func (f *fixture) browse(host string, role identity.Role) *browsertest.Tab {
	to, err := url.Parse(f.console(host))
	f.Must(err)
	proxy := httptest.NewTLSServer(&httputil.ReverseProxy{
		Transport: f.as("anna", role).Transport, FlushInterval: -1,
		Rewrite: func(p *httputil.ProxyRequest) { p.SetURL(to); p.Out.Host = p.In.Host },
	})
	f.Cleanup(proxy.Close)
	b := browsertest.Open(f, proxy.URL, screenshots)
	go func() {
		for m := range b.Heard {
			if f.Context().Err() != nil {
				return // The cleanup may stop srrd first, and an open page then reports that.
			}
			if m.IsException() || m.Type == "error" && !strings.Contains(m.Text, "ERR_") {
				f.Errorf("the browser says %s", m)
			}
		}
	}()
	return b
}

// TestBrowserOnARealCluster moves a group with the mouse and watches a failover.
func TestBrowserOnARealCluster(t *testing.T) {
	f := newFixtureFor(t, 8*time.Minute, "bfd200")
	f.browseOtherNodes()
	b := f.browse("n2", identity.Operator)
	b.Goto("/")
	b.Wait(`document.getElementById("live").dataset.state === "on"`)
	b.Picture("lab-overview")
	b.Goto("/services/web/n1") // forwarded to n1 on behalf of anna
	b.Wait(`document.querySelector("#status pre")?.textContent.includes("srr-lab-echo")`)
	b.Picture("lab-status-elsewhere")
	b.Goto("/services")
	b.Run(
		chromedp.Click(`section.unit a[href*="verb=move"][href*="shop"]`), chromedp.WaitVisible(`form[action="/act"]`),
		chromedp.Click(`input[name=node][value="10.0.0.2"]`), chromedp.Click(`form[action="/act"] button`), chromedp.WaitVisible(".done"),
	)
	f.Must(f.k.WaitOn(f.Ctx, "web", "n2"))
	b.Goto("/map?from=10.0.0.251&to=" + lab.ServiceAddr(0).String())
	b.Wait(`document.getElementById("way").textContent.includes("→ n2")`)
	b.Picture("lab-map")
	b.Goto("/lsdb")
	// Records that this node has replaced leave its database a minute later.
	b.Wait(`document.body.textContent.includes("being flushed")`)
	b.Picture("lab-lsdb")
	b.Goto("/services/web/n2")
	b.Picture("lab-instance")
	b.Goto("/")
	b.Wait(`document.getElementById("live").dataset.state === "on"`)
	b.Run(chromedp.Evaluate[chromedp.Void](`window.row = () => document.querySelector('#service-web [data-l="runs on"] .chip.ok')?.textContent;
		new MutationObserver(() => { if (!window.shown && row()?.includes("n1")) window.shown = Date.now(); })
			.observe(document.getElementById("main"), { subtree: true, childList: true, characterData: true, attributes: true }); undefined`))
	f.Must(f.k.Move(f.Ctx, "shop", "n1"))
	known := f.awaitReported("n2", "web", "n1")
	b.Wait(`window.shown > 0`)
	shown := browsertest.Do(b, chromedp.Evaluate[float64](`window.shown`))
	t.Logf("the browser showed it %s after n2 knew it", time.UnixMilli(int64(shown)).Sub(known))
	f.Must(f.Lab.PowerOff("n1"))
	b.Wait(`!document.querySelector('#service-web [data-l="runs on"]').textContent.includes("n1") && document.querySelector('#service-web .chip.ok') !== null`)
	b.Picture("lab-after-power-off")
	b.Goto("/events")
	b.Picture("lab-timeline")
}

// browseOtherNodes logs in without a certificate on n2, by keyboard, and opens pages for which n2 must query other
// nodes.
func (f *fixture) browseOtherNodes() {
	token, err := f.k.Client("n2").NewLogin(f.Ctx, api.LoginRequest{Name: "olga", Role: "viewer", ValidSeconds: 600, SessionSeconds: 600})
	f.Must(err)
	b := f.browse("n2", identity.Nobody)
	b.Run(chromedp.Navigate(b.URL+"/login?to=/past"), chromedp.WaitVisible("form"), chromedp.KeyEvent(token.Token+"\r"), chromedp.WaitVisible("footer"))
	b.Wait(`location.pathname === "/past" && document.body.textContent.includes("olga") && document.body.textContent.includes("3 of 3 nodes")`)
	b.Picture("lab-past")
	for path, want := range map[string]string{"/availability": " observed", "/nodes/n1/about": "a failure is detected after", "/services/web/n1?outputs=now": "started", "/services/web/n1": "refreshed while this page is open"} {
		b.Goto(path)
		b.Wait(`document.body.textContent.includes("` + want + `")`)
	}
	b.Picture("lab-outputs")
	b.Run(chromedp.Navigate("about:blank")) // an open page would keep polling, and be refused
	_, err = f.k.Client("n2").EndLogins(f.Ctx, api.LoginEnd{Name: "olga"})
	f.Must(err)
}
