//go:build lab

package anycast

import (
	"fmt"
	"strings"
	"testing"

	"srr/internal/api"
	"srr/lab/cluster"
	"srr/lab/labtest"
)

// newECMPBed starts an anycast service with an address of each family, and takes it through the changes that must work
// with every protocol.
func newECMPBed(t *testing.T, topology string) *bed {
	b := newBed(t, topology)
	b.start(labtest.Built("srrd"), cluster.Equal(hosts...),
		fmt.Sprintf(`addresses: [%s, "%s"]`, serviceAddr, serviceAddr6), "anycast: {min: 2}", "run: [/bin/sleep, infinity]",
		`check: {command: [/usr/bin/test, "!", -e, /run/broken], interval: 300ms}`)
	b.routedTo(hosts...)
	for _, a := range b.addresses() {
		b.Exec("cl", "ping", "-c1", "-w30", a.String())
	}
	b.step("a failed check withdraws the routes until it recovers", func(b *bed) {
		b.Exec("n2", "touch", "/run/broken")
		b.routedTo(without("n2")...)
		b.Exec("n2", "rm", "/run/broken")
	})
	b.step("a drained node learns the routes of the others, and announces its own again", func(b *bed) {
		b.ExpectSrrctl("n1", 0, "", "drain")
		b.routedTo(without("n1")...)
		b.ExpectSrrctl("n1", 0, "", "undrain")
	})
	b.step("a restart of srrd withdraws nothing", func(b *bed) {
		_, err := b.Lab.Start("r1", "monitor", "ip", "monitor", "route")
		b.Must(err)
		b.restart("n3", labtest.Built("srrd"), func() {})
		b.Must(b.Settled(b.Ctx))
		changes := b.Exec("r1", "cat", b.Lab.Path("r1", "log", "monitor.out"))
		for _, a := range b.addresses() {
			if strings.Contains(changes, a.String()+" ") {
				b.Errorf("the route of r1 to %s has changed:\n%s", a, changes)
			}
		}
	})
	b.finding("n1", "anycast-routers", api.CheckUnknown, "maximum-paths and multipath hash")
	return b
}

// step runs a subtest, after which the router must use all hosts again. A failure ends the test.
func (b *bed) step(name string, test func(*bed)) {
	b.Helper()
	if !labtest.Run(b, name, func(b *bed) { test(b); b.routedTo(hosts...) }) {
		b.FailNow()
	}
}

// forwardsOnOnePath checks the findings about a node's own multipath settings, which lines restrict.
func (b *bed) forwardsOnOnePath(lines ...string) {
	b.configure("n1", append(lines, "maximum-paths 1")...)
	b.Exec("n1", "sysctl", "net.ipv4.ip_forward=1", "net.ipv4.fib_multipath_hash_policy=0")
	b.finding("n1", "anycast-hash ipv4", api.CheckAdvice, "ignores ports")
	b.apply("n1", b.finding("n1", "anycast-paths ipv4", api.CheckAdvice, "maximum-paths 1"))
	b.Exec("n1", "sysctl", "net.ipv4.fib_multipath_hash_policy=1")
	if out := b.NodeSrrctl("n1", "doctor"); strings.Contains(out, "this host forwards packets") {
		b.Errorf("the findings remain:\n%s", out)
	}
}

func TestAnycastOSPF(t *testing.T) {
	t.Parallel() // it mostly waits
	b := newECMPBed(t, "ecmp-dual")
	for _, a := range b.addresses() {
		b.finding("n1", "anycast-metric "+a.String(), api.CheckOK, "type 2, metric 1000 from n1, n2, n3, n4")
	}
	b.finding("n1", "anycast-cost", api.CheckOK, "lowest cost to n1, n2, n3, n4")
	b.step("a lowered metric of the previous srrd is reset", func(b *bed) {
		lowered := fmt.Sprintf("ip prefix-list SRR-999 seq 5 permit %s/32", serviceAddr)
		b.restart("n3", labtest.Built("srrd"), func() { b.configure("n3", lowered) })
		b.Eventually("the base metric", func() bool { return !strings.Contains(b.vtysh("n3", "show running-config ospfd"), lowered) })
	})
	b.step("doctor names unequal metrics", func(b *bed) {
		b.configure("n2", "router ospf", "redistribute connected metric 1000 metric-type 1 route-map SRR")
		b.configure("n2", "router ospf6", "redistribute connected metric 20 route-map SRR6")
		b.routedTo("n2")
		b.finding("n1", "anycast-metric "+serviceAddr.String(), api.CheckAdvice, "type 1, metric 1000 from n2; type 2, metric 1000 from n1, n3, n4")
		b.finding("n1", "anycast-metric "+serviceAddr6.String(), api.CheckAdvice, "type 2, metric 20 from n2")
		b.configure("n2", "router ospf", "redistribute connected metric 1000 metric-type 2 route-map SRR")
		b.configure("n2", "router ospf6", "no redistribute connected")
	})
	b.step("doctor names the settings of a node that forwards", func(b *bed) { b.forwardsOnOnePath("router ospf") })
	b.step("doctor names unequal path costs", func(b *bed) {
		router, _ := b.Lab.Running("r1", "ospfd")
		b.Exec("n4", "ip", "link", "add", "direct", "type", "veth", "peer", "name", "direct", "netns", fmt.Sprint(router.PID))
		for i, node := range []string{"r1", "n4"} {
			b.configure(node, "interface direct", fmt.Sprintf("ip address 10.71.4.%d/24", i+1), "ip ospf network point-to-point", "ip ospf cost 5",
				"ip ospf dead-interval minimal hello-multiplier 10", "ip ospf retransmit-interval 1", "no shutdown", "router ospf", "network 10.71.4.0/24 area 0")
		}
		b.Must(awaitNextHops(b.Ctx, b.Lab, []string{"n4"}, serviceAddr))
		b.finding("n1", "anycast-cost", api.CheckAdvice, "router 10.0.0.251 has cost 10 to n1 but 5 to n4")
		b.Exec("n4", "ip", "link", "del", "direct")
	})
	b.Must(b.Lab.PowerOff("n4"))
	b.routedTo(without("n4")...)
	b.finding("n1", "anycast-metric "+serviceAddr6.String(), api.CheckOK, "from n1, n2, n3")
}

func TestAnycastBGP(t *testing.T) {
	t.Parallel() // it mostly waits
	const router, neighbor = "router bgp 65001", "neighbor 10.71.1.251 "
	families := []string{"address-family ipv4 unicast", "address-family ipv6 unicast"}
	b := newECMPBed(t, "ecmp-bgp")
	b.finding("n1", "anycast-metric", api.CheckOK, "MED 1000000 and no prepended AS")
	b.step("doctor names an outbound route-map", func(b *bed) {
		b.configure("n2", "route-map OUT permit 1", "set metric 5", "set as-path prepend 65001")
		for _, family := range families {
			b.configure("n2", router, family, neighbor+"route-map OUT out")
		}
		b.routedTo(without("n2")...)
		b.finding("n2", fmt.Sprintf("anycast-metric %s, %s", serviceAddr, serviceAddr6), api.CheckAdvice, "10.71.1.251 receives MED 5 and the AS path prepended by 65001")
		for _, family := range families {
			b.configure("n2", router, family, "no "+neighbor+"route-map OUT out")
		}
	})
	b.step("doctor names the settings of a node that forwards", func(b *bed) { b.forwardsOnOnePath(router, families[0]) })
	b.step("doctor names different ASes", func(b *bed) {
		b.configure("r1", "router bgp 65000", "neighbor 10.71.1.4 remote-as 65004")
		b.configure("n4", "no "+router)
		b.configure("n4", "router bgp 65004", "bgp router-id 10.0.0.4", "no bgp ebgp-requires-policy", neighbor+"remote-as 65000", neighbor+"timers connect 1",
			families[0], "network 10.0.0.4/32", "exit-address-family", families[1], neighbor+"activate")
		advice := b.finding("n4", "anycast-as", api.CheckUnknown, "also announced from AS 65001")
		b.Eventually("the path of n4", func() bool {
			return strings.Contains(b.vtysh("r1", "show bgp ipv4 unicast "+serviceAddr.String()), "65004")
		})
		b.routedTo(without("n4")...)
		b.apply("r1", advice)
	})
	b.Must(b.Lab.PowerOff("n3"))
	b.routedTo(without("n3")...)
}
