//go:build lab && browser

package console

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"srr/internal/api"
	"srr/internal/identity"
	"srr/lab/cluster"
)

// TestBrowserFromADeadServerToGreen loses the only standby of a service for good. After the power cut, the administrator
// only clicks.
func TestBrowserFromADeadServerToGreen(t *testing.T) {
	f := newLab(t, "lan", "hello", 4*time.Minute)
	f.Must(f.Lab.WaitReady(f.Ctx))
	b := f.browse("n1", identity.Administrator)
	f.Must(os.Rename(f.pki.Release(), filepath.Join(f.dirs["n1"], identity.DirCA)))
	f.start(cluster.Config{
		Shared:   true,
		Services: []cluster.Service{{Name: "vip", On: cluster.Equal("n1", "n2", "n3"), Settings: []string{"addresses: [10.71.1.80/24]"}}},
	})
	web := api.SharedFile{Name: "web.yaml", Text: "services:\n  web: {addresses: [10.71.1.81/24], nodes: [n1, n3]}\n"}
	for _, c := range []api.SharedChange{{Do: api.SharedEnable}, {Do: api.SharedApply, Files: []api.SharedFile{web}}} {
		_, err := f.k.Client("n1").ChangeShared(f.Ctx, c)
		f.Must(err)
	}
	const green = `document.querySelector("h1")?.textContent === "Nothing is wrong"`
	b.Goto("/")
	b.Wait(green + ` && document.getElementById("service-web") !== null`)

	f.Must(f.Lab.PowerOff("n3"))
	b.Wait(`document.querySelectorAll(".problems > li").length === 1 &&
		/^node n3 cannot be reached/.test(document.querySelector(".problems > li").textContent) &&
		/web not protected/.test(document.querySelector(".problems .consequences")?.textContent)`)
	b.Picture("lab-dead-server")
	b.Run(chromedp.EmulateViewport(390, 800))
	b.Picture("lab-dead-server-phone")

	b.Run(chromedp.Click(`.problems a.button[href*="do=remove-node"]`), chromedp.WaitVisible("#dry-run"), chromedp.Click("#dry-run"))
	b.Wait(`document.readyState === "complete" && document.querySelector("input[name=down]")?.checked === false`)
	b.Run(chromedp.Click("input[name=down]"), chromedp.Click("#dry-run"), chromedp.Click("button[name=save]"))
	b.Wait(`document.readyState === "complete" && /^(Committed|Done)/.test(document.querySelector(".ask h1")?.textContent)`)
	b.Run(chromedp.Click("a.brand"))
	b.Wait(green)
	b.Picture("lab-green-again")
}

// TestBrowserWithTwoDeadServers shows the loss of the quorum, of a strict service and of a standby as one problem.
func TestBrowserWithTwoDeadServers(t *testing.T) {
	f := newLab(t, "lan", "hello", 4*time.Minute)
	f.Must(f.Lab.WaitReady(f.Ctx))
	all := cluster.Equal("n1", "n2", "n3")
	f.start(cluster.Config{
		Quorum: "{voters: {n1: 10.71.1.1, n2: 10.71.1.2, n3: 10.71.1.3}}",
		Services: []cluster.Service{
			{Name: "db", On: all, Settings: []string{"addresses: [10.71.1.80/24]", "exclusion: strict"}},
			{Name: "web", On: all, Settings: []string{"addresses: [10.71.1.81/24]"}},
		},
	})
	b := f.browse("n1", identity.Administrator)
	b.Goto("/")
	f.Must(f.Lab.PowerOff("n2"))
	f.Must(f.Lab.PowerOff("n3"))
	b.Wait(`document.querySelectorAll(".problems > li").length === 1 &&
		/^nodes n2, n3 cannot be reached/.test(document.querySelector(".problems > li.bad")?.textContent) &&
		["no quorum", "db not known", "web not protected"].every(
			text => document.querySelector(".consequences").textContent.includes(text))`)
	b.Picture("lab-two-dead-servers")
}
