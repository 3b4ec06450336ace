//go:build browser

package console

import (
	"testing"

	"github.com/chromedp/chromedp"

	"srr/internal/api/apitest"
	"srr/internal/console/browsertest"
	"srr/internal/pki/pkitest"
)

// TestNodesInABrowser: a user with a session moves from node to node by the menu, and confirms once per node.
func TestNodesInABrowser(t *testing.T) {
	p := pkitest.New(t, "prod")
	n1, n2 := twoMembers(t, p)
	admin := (&entryPoints{site: n1.site, T: t, pki: p}).client(p.User("ada", 3))
	token := n1.makeToken(admin, `{"name":"olga","role":"administrator","valid_seconds":60,"session_seconds":3600}`)
	at1, _ := n2.server.names.page(&n1.fake.Snapshot().Nodes[0])
	s := &stage{Tab: browsertest.Open(t, at1, screenshots)}
	s.Run(chromedp.Navigate(at1+"/login?to=/services"), chromedp.WaitVisible("form"), chromedp.KeyEvent(token+"\r"), chromedp.WaitVisible("footer"))
	n1.tell(n2, apitest.N2)
	over := func() {
		s.Run(chromedp.Click(".menu summary"), chromedp.WaitVisible(`form[action="/logout"]`), chromedp.Click(`.menu li a`))
	}
	arrived := func(node, role string) {
		s.Run(chromedp.WaitVisible(`//summary/b[text()="` + node + `"]`))
		if !s.Is(`location.hostname === "` + node + `.localhost" && location.pathname + location.search === "/services" && document.body.textContent.includes("olga, ` + role + `")`) {
			t.Fatalf("at %s: %s", node, do(s, chromedp.Text("body")))
		}
	}
	over()
	s.Run(chromedp.WaitVisible(`//h1[text()="Continue as olga?"]`))
	s.Picture("go-on")
	s.Run(chromedp.KeyEvent("\r"))
	for range 2 {
		arrived("n2", "operator")
		over()
		arrived("n1", "administrator")
		over()
	}
	arrived("n2", "operator")
}
