//go:build lab && browser

package console

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"srr/internal/base/routerid"
	"srr/internal/identity"
	"srr/internal/pki/pkitest"
	"srr/lab/cluster"
	"srr/lab/labtest"
)

// TestBrowserShowsTwoClusters: the console of n1, a cluster of its own, lists the cluster of n2 and n3, which has
// another CA. That cluster is degraded when its first node loses power, and unknown when both have.
func TestBrowserShowsTwoClusters(t *testing.T) {
	f := newLab(t, "lan", "hello", 5*time.Minute)
	f.Must(f.Lab.WaitReady(f.Ctx))
	shop := pkitest.New(t, "lab")
	dirs, consoles := map[string]string{}, []string{}
	for _, host := range []string{"n2", "n3"} {
		n, err := f.Lab.Topology().Node(host)
		f.Must(err)
		dirs[host] = shop.Node(host, routerid.FromAddr(n.RouterID))
		consoles = append(consoles, strings.TrimPrefix(f.console(host), "https://"))
	}
	other, err := cluster.Start(f.Lab, cluster.Config{
		Apart: true, Binary: labtest.Built("srrd"), ConsolePort: port, PKI: func(host string) string { return dirs[host] },
		Services: []cluster.Service{{Name: "web", On: cluster.Equal("n2", "n3"), Settings: []string{"addresses: [10.71.1.81/24]"}}},
	})
	f.Must(err)
	f.Cleanup(func() { _ = other.Stop() })
	f.start(cluster.Config{
		Apart: true,
		Clusters: f.file("clusters.yaml", fmt.Appendf(nil, "clusters:\n  shop:\n    consoles: [%s]\n    ca: %s\n    cert: %s\n", strings.Join(consoles, ", "),
			f.file("ca.crt", identity.EncodeCertificates(shop.CA.Certificate)), f.file("fleet.pem", shop.PEM(shop.User("fleet", identity.Viewer))))),
		Services: []cluster.Service{{Name: "vip", On: cluster.Equal("n1"), Settings: []string{"addresses: [10.71.1.80/24]"}}},
	})

	b := f.browse("n1", identity.Viewer)
	b.Goto("/")
	b.Run(chromedp.Click(`nav a[href="/clusters"]`))
	shows := func(picture, condition string) {
		b.Wait(`(row => ` + condition + `)(document.getElementById("cluster-shop"))`)
		for _, width := range []int64{390, 1360} {
			b.Run(chromedp.EmulateViewport(width, 500))
			if b.Is("document.documentElement.scrollWidth > innerWidth") {
				t.Errorf("%s is wider than %d", picture, width)
			}
			b.Picture(fmt.Sprintf("lab-clusters-%s-%d", picture, width))
		}
	}
	shows("healthy", `row.classList.contains("ok") && row.textContent.includes("2 of 2") && document.getElementById("this-cluster").textContent.includes("1 of 1")`)
	f.Must(f.Lab.PowerOff("n2"))
	shows("degraded", `!row.classList.contains("ok") && row.textContent.includes("1 of 2") && row.querySelector("a").href === "`+f.console("n3")+`/"`)
	f.Must(f.Lab.PowerOff("n3"))
	shows("unknown", `row.querySelector(".word").textContent === "unknown" && row.textContent.includes("last answer")`)
}
