//go:build lab

package networks

import (
	"net/netip"
	"strings"
	"testing"

	"srr/internal/health"
	"srr/lab"
)

// TestForgetRedirect: r1 redirects n1 to n2, which has an address. Afterwards n1 uses its own route again.
func TestForgetRedirect(t *testing.T) {
	b := newBareBed(t, "lan")
	b.run("r1", "sysctl net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 net.ipv4.conf.all.send_redirects=1")
	b.run("n1", "sysctl net.ipv4.ip_forward=0 net.ipv6.conf.all.forwarding=0 net.ipv4.conf.eth0.accept_redirects=1")
	for node, address := range map[string]string{"r1": "fe80::251/64", "n2": "fe80::2/64"} {
		b.run(node, "ip -6 addr flush dev eth0 scope link")
		b.run(node, "ip addr add "+address+" dev eth0 nodad")
	}
	for _, c := range []struct{ target, router, holder string }{
		{target: "203.0.113.1", router: "10.71.1.251", holder: "10.71.1.2"},
		{target: "2001:db8::1", router: "fe80::251", holder: "fe80::2"},
	} {
		b.run("n2", "ip addr add "+c.target+" dev lo")
		b.run("r1", "ip route add "+c.target+" dev eth0 via "+c.holder)
		b.run("n1", "ip route add "+c.target+" dev eth0 via "+c.router)
		leadsTo := func(hop string) bool { return strings.Contains(b.run("n1", "ip route get "+c.target), "via "+hop+" ") }
		b.Eventually("a redirect for "+c.target, func() bool {
			_, _ = b.Lab.Exec(b.Ctx, "n1", "ping", "-c1", "-W1", c.target) // only the redirect matters
			return leadsTo(c.holder)
		})
		for _, when := range []string{"with a redirect", "without one"} {
			b.Must(lab.InNamespace(b.Lab.NodeNamespace("n1"), func() error { return health.ForgetRedirect(netip.MustParseAddr(c.target)) }))
			if !leadsTo(c.router) {
				t.Errorf("%s: want a route to %s via %s afterwards", when, c.target, c.router)
			}
		}
	}
}
