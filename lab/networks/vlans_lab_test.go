//go:build lab

package networks

import (
	"fmt"
	"strings"
	"testing"

	"srr/lab/cluster"
)

// onVLAN starts web on n1 and n2 only, with addresses in the second network. Its client is r2.
func onVLAN(t *testing.T, settings ...string) *bed {
	t.Helper()
	t.Parallel() // it mostly waits
	return newBedOn(t, "vlans", func(_ *bed, c *cluster.Config) {
		delete(c.Services[0].On, "n3")
		c.Services[0].Settings = settings
	})
}

// reaches waits until r2 reaches an address on a host.
func (b *bed) reaches(address, host string) {
	b.Helper()
	mac := strings.Fields(b.run(host, "ip -br link show eth1"))[2]
	b.EventuallyClear(address+" on "+host, func() string {
		_, err := b.Lab.Exec(b.Ctx, "r2", "ping", "-c1", "-W1", "-I", "eth0", address)
		if known := b.run("r2", "ip neigh show "+address); err != nil || !strings.Contains(known, mac) {
			return fmt.Sprintf("%v; r2 knows %s\n%s", err, known, b.NodeSrrctl(host, "status"))
		}
		return ""
	})
}

// awaitProbe waits until n2 has probed n1. A standby takes a holder that has never responded for one behind a switch that
// isolates its ports. The first request may have been one of the search for neighbors, so it waits for two.
func (b *bed) awaitProbe() {
	b.Helper()
	for range 2 {
		b.run("n1", "ip neigh flush dev eth1")
		b.EventuallyClear("a probe of n2", func() string {
			if known := b.run("n1", "ip neigh show dev eth1"); !strings.Contains(known, "10.71.2.2 lladdr") {
				return "n1 knows " + known
			}
			return ""
		})
	}
}

// TestDeadPort: a port keeps its carrier, and only its node knows the client.
func TestDeadPort(t *testing.T) {
	for name, c := range map[string]struct{ configured, address string }{
		"IPv4":       {"10.71.2.80/24", "10.71.2.80"},
		"link-local": {"fe80::1/64@eth1", "fe80::1"},
	} {
		t.Run(name, func(t *testing.T) {
			b := onVLAN(t, fmt.Sprintf(`addresses: ["%s"]`, c.configured), `run: [/bin/sleep, "3600"]`)
			b.reaches(c.address, "n1")
			for _, fault := range []func(on bool) error{
				func(on bool) error { return b.Lab.Drop("n1", "eth1", on) },
				func(on bool) error { return b.Lab.Filter("n1", "eth1", "egress", map[bool]int{true: 100}[on]) },
			} {
				b.Must(fault(true))
				b.reaches(c.address, "n2")
				b.AwaitNodeSrrctl("n1", "status", "eth1 has carrier, but hosts on its LAN respond to other nodes and not to this one")
				b.Must(fault(false))
				b.reaches(c.address, "n1")
				b.AwaitNodeSrrctl("n1", "status", "1 served, 1 protected")
			}
		})
	}
}

// TestSplitLAN: the client is silent while the holder's port dies, so no third host shows whose port that is.
func TestSplitLAN(t *testing.T) {
	b := onVLAN(t, "addresses: [10.71.2.80/24]")
	b.reaches("10.71.2.80", "n1")
	b.AwaitNodeSrrctl("n2", "status", "1 served, 1 protected")
	b.awaitProbe()
	b.run("r2", "sysctl net.ipv4.conf.eth0.arp_ignore=8")
	b.run("r2", "sysctl net.ipv4.neigh.eth0.base_reachable_time_ms=3600000")
	b.run("n2", "ip neigh replace 10.71.2.252 dev eth1 lladdr "+strings.Fields(b.run("r2", "ip -br link show eth0"))[2])
	before := b.starts("n2")

	b.Must(b.Lab.Drop("n1", "eth1", true))
	b.reaches("10.71.2.80", "n2")
	for _, host := range []string{"n1", "n2"} {
		b.AwaitNodeSrrctl(host, "status", "no third host shows whose port is dead, so both nodes announce it")
	}
	b.Must(b.Lab.Drop("n1", "eth1", false))
	b.reaches("10.71.2.80", "n1")
	b.AwaitNodeSrrctl("n2", "status", "1 served, 1 protected")
	if b.starts("n2") != before {
		t.Errorf("the service has moved:\n%s", b.NodeSrrctl("n2", "events --all"))
	}
}

// TestManagementSwitchFails: all nodes lose their peers and the gateway.
func TestManagementSwitchFails(t *testing.T) {
	b := onVLAN(t, "addresses: [10.71.2.80/24]", "announce-every: 1s")
	b.reaches("10.71.2.80", "n1")
	b.AwaitNodeSrrctl("n1", "status", "1 served, 1 protected")
	for _, host := range hosts {
		b.Must(b.Lab.SetLink(host, "eth0", false))
	}
	b.AwaitNodeSrrctl("n2", "status", "answers for 10.71.2.80: this node takes over the address")
	b.run("r2", "ip neigh flush all")
	b.reaches("10.71.2.80", "n1")
}
