//go:build lab

package networks

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"srr/lab/cluster"
	"srr/lab/echo"
)

// newStar starts web with one host route. change may set more.
func newStar(t *testing.T, topology string, change func(*bed, *cluster.Config)) *bed {
	t.Parallel() // it mostly waits
	b := newBedOn(t, topology, func(b *bed, c *cluster.Config) {
		c.Services[0].Settings = []string{fmt.Sprintf("addresses: [%s]", routed4)}
		change(b, c)
	})
	b.served = func(host string) {
		b.Helper()
		b.EventuallyClear("the route to "+host, func() string {
			for _, h := range b.Live() {
				if b.has(h, netip.PrefixFrom(routed4, 32)) != (h == host) {
					return b.NodeSrrctl(h, "status")
				}
			}
			if _, err := b.Lab.Exec(b.Ctx, "cl", "ping", "-c1", "-W1", routed4.String()); err != nil {
				return fmt.Sprintf("%v; r1 has:\n%s", err, b.run("r1", "ip route"))
			}
			return ""
		})
	}
	return b
}

func TestRouterWithoutOpaqueLSAs(t *testing.T) {
	b := newStar(t, "star-no-opaque", func(_ *bed, c *cluster.Config) { c.Peers = true })
	b.served("n1")
	b.AwaitNodeSrrctl("n2", "status", "the state of n1 arrives only over the peer link: a router does not forward opaque LSAs")
	// A standby that joins before n1 starts web, and hands it over. None may join without the records of the others.
	for _, host := range hosts {
		events := b.NodeSrrctl(host, "events --all")
		joining, _, _ := strings.Cut(events, "joined after")
		if got, want := strings.Count(joining, "runs srrd"), len(hosts)-1; got != want {
			t.Errorf("%s has joined with the records of %d other nodes, want %d:\n%s", host, got, want, events)
		}
	}
	before := b.starts("n3")
	b.Must(b.Lab.PowerOff("n1"))
	b.served("n2")
	b.Must(b.Lab.PowerOn("n1"))
	b.served("n1")
	if b.starts("n3") != before {
		t.Errorf("n3 has started web, want only n2 to:\n%s", b.NodeSrrctl("n3", "events --all"))
	}
}

func TestStubAreaWithOneRange(t *testing.T) {
	b := newStar(t, "star-stub", func(b *bed, c *cluster.Config) {
		c.Peers, c.Connected = true, true
		for _, host := range hosts {
			b.configure(host, "router ospf", "network 10.71.100.0/24 area 1")
		}
		b.configure("r1", "router ospf", "area 1 range 10.71.100.0/24")
	})
	b.awaitHealthy()
	b.Must(b.Lab.PowerOff("n1"))
	b.served("n2")
	if routes := b.run("cl", "ip route show root 10.71.100.0/24"); !strings.HasPrefix(routes, "10.71.100.0/24 ") || strings.Count(routes, "\n") > 1 {
		t.Errorf("the backbone has these routes:\n%s", routes)
	}
	b.awaitSessionCheck("n3", "FRR, OSPF", true)
	b.Must(b.Lab.Drop("n3", "eth0", true))
	b.awaitSessionCheck("n3", "FRR, OSPF", false)
}

func TestProbeResults(t *testing.T) {
	b := newStar(t, "star", func(b *bed, c *cluster.Config) {
		c.Peers = true
		c.Services[0].Settings = append(c.Services[0].Settings,
			fmt.Sprintf("run: [%q, %q]", b.Lab.EchoProgram(), routed4), fmt.Sprintf("check: {tcp: %d, timeout: 500ms}", echo.HTTPPort))
	})
	b.awaitHealthy()
	b.AwaitNodeSrrctl("n1", "status -o json", `"outside": "answers"`)
	filter := func(host string) {
		b.Exec(host, "nft", fmt.Sprintf("add table inet fw; add chain inet fw in { type filter hook input priority 10; }; "+
			"add rule inet fw in iifname != lo tcp dport %d drop", echo.HTTPPort))
	}
	allSay := func(text string) {
		for _, host := range hosts {
			b.AwaitNodeSrrctl(host, "status", text)
		}
	}
	b.play([]fault{
		{"a filter on the port", func(b *bed) {
			filter("n1")
			allSay("not served: it runs on n1, but its address does not respond to probes")
			b.run("n1", "nft delete table inet fw")
		}},
		{"the router has no route", func(b *bed) {
			b.run("r1", fmt.Sprintf("ip rule add to %s unreachable", routed4))
			allSay("not served: it runs on n1, but its address does not respond to probes")
			b.run("r1", fmt.Sprintf("ip rule del to %s unreachable", routed4))
		}},
		{"a fire drill fails, and the service returns", func(b *bed) {
			filter("n2")
			if out := b.NodeSrrctl("n2", "move web n2 --or-back"); !strings.Contains(out, "does not respond to probes") || !strings.Contains(out, "moved back to n1") {
				b.Errorf("move says:\n%s", out)
			}
			b.run("n2", "nft delete table inet fw")
			b.NodeSrrctl("n2", "clear web")
			b.NodeSrrctl("n2", "unmove web")
		}},
		{"a foreign router", func(b *bed) {
			b.Must(b.Lab.AddAddress("r1", routed4, true))
			b.configure("r1", "router ospf", "redistribute connected")
			allSay("router 10.0.0.251 announces 10.71.100.1, and is not a member of this cluster")
			allSay("not served: router 10.0.0.251 announces its address")
			b.Must(b.Lab.AddAddress("r1", routed4, false))
		}},
	})
}
