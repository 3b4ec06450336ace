//go:build browser

package console

import (
	"testing"

	"github.com/chromedp/chromedp"

	"srr/internal/api"
	"srr/internal/api/apitest"
)

// TestSharedClusterInABrowser adds a service while a server is down, adds and removes a member, and shows the other
// pages on a desk and on a phone.
func TestSharedClusterInABrowser(t *testing.T) {
	snap := sharedShop(healthy(shopNow()))
	snap.Shared.Members[2].State, snap.Shared.Members[2].Detail = api.MemberUnreachable, "connection refused"
	s := newStage(t, snap)
	s.shared.Amend = func(c api.SharedChange, r *api.SharedResult) error {
		switch {
		case c.Do == api.SharedApply && c.Down == nil:
			return &api.Refusal{Rule: "majority", Text: "this change needs n3", List: []string{"n3: connection refused"}, Down: []string{"n3"}}
		case c.Do == api.SharedAddNode && !c.DryRun:
			r.Join = "srrctl join 10.0.0.1:7946 " + apitest.ShopShared().Revision.ID + apitest.ShopShared().Revision.ID
		case c.Do == api.SharedRemoveNode:
			r.Pending = c.Base != ""
		}
		r.Absent = []string{"n3"}
		return nil
	}
	s.Goto("/configure")
	s.Run(chromedp.SendKeys(`input[name=service]`, "mail"), chromedp.Click(`input[name=nodes][value=n2]`), chromedp.SendKeys(`input[name=preference-n2]`, "200"))
	s.Wait(`document.getElementById("text").value.includes("nodes: [n2]\n    per-node:\n      n2: {preference: 200}")`)
	s.Run(chromedp.Click("#dry-run"), chromedp.Click(`input[name=down]`), chromedp.Click("#dry-run"), chromedp.WaitVisible("#preview"))
	s.look("shared-preview")
	s.Run(chromedp.Click(`button[name=save]`), chromedp.WaitVisible(".done"))

	s.Goto(changePath(api.SharedAddNode, ""))
	s.Run(chromedp.SendKeys(`input[name=name]`, "n4"), chromedp.SendKeys(`input[name=address]`, "10.0.0.4\r"), chromedp.WaitVisible("#preview"))
	s.look("shared-add-node")
	s.Run(chromedp.Click(`button[name=save]`), chromedp.WaitVisible("#join"))
	s.look("shared-join")

	s.Goto(changePath(api.SharedRemoveNode, "n3"))
	s.Run(chromedp.Click("#dry-run"), chromedp.Click(`button[name=save]`))
	s.Wait(`document.querySelector(".done") !== null`) // The pending result is repeated without a click.

	for name, width := range map[string]int64{"desk": 1360, "phone": 390} {
		s.Run(chromedp.EmulateViewport(width, 700))
		for view, path := range map[string]string{
			"members": "/members", "history": "/history", "revision": "/history/" + snap.Shared.Revision.ID, "definitions": "/definitions",
			"configuration": "/configuration", "editor": "/configure?service=dns", "rollback": changePath(api.SharedRollback, "2"),
		} {
			s.Goto(path)
			s.look("shared-" + view + "-" + name)
		}
	}
	s.quiet("the shared pages")
}
