//go:build lab

package networks

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/trial"
)

var (
	routed4 = lab.ServiceAddr(0)
	routed6 = lab.IPv6(routed4)
	// only4 is the address of a second service, which has no IPv6 address.
	only4 = lab.ServiceAddr(1)
)

// newRoutedBed starts web with a host route of each family, and old with one of IPv4.
func newRoutedBed(t *testing.T, topology string) *bed {
	b := newBedOn(t, topology, func(_ *bed, c *cluster.Config) {
		c.Services[0].Settings = []string{fmt.Sprintf(`addresses: [%s, "%s"]`, routed4, routed6)}
		c.Services = append(c.Services, cluster.Service{Name: "old", On: c.Services[0].On, Settings: []string{fmt.Sprintf("addresses: [%s]", only4)}})
	})
	b.served = b.routedTo
	return b
}

// routedTo waits until a host alone has both addresses of web, and the client reaches them.
func (b *bed) routedTo(host string) {
	b.Helper()
	b.EventuallyClear("routes to "+host, func() string {
		for _, a := range []netip.Addr{routed4, routed6} {
			for _, h := range b.Live() {
				if b.has(h, netip.PrefixFrom(a, a.BitLen())) != (h == host) {
					return fmt.Sprintf("%s is to be on %s; %s has:\n%s%s", a, host, h, b.run(h, "ip -br addr"), b.NodeSrrctl(h, "status"))
				}
			}
			if _, err := b.Lab.Exec(b.Ctx, "cl", "ping", "-c1", "-W1", a.String()); err != nil {
				return fmt.Sprintf("the client does not reach %s: %v\n%s", a, err, b.NodeSrrctl(host, "doctor"))
			}
		}
		return ""
	})
}

func (b *bed) vtysh(node string, commands ...string) string {
	b.Helper()
	out, err := b.Lab.Vtysh(b.Ctx, node, commands...)
	b.Must(err)
	return out
}

func (b *bed) configure(node string, lines ...string) {
	b.Helper()
	b.vtysh(node, append([]string{"configure terminal"}, lines...)...)
}

// applyDoctorAdvice runs the commands that doctor suggests for a finding.
func (b *bed) applyDoctorAdvice(host, finding string) {
	b.Helper()
	c := b.Client(host)
	defer c.Close()
	checks, err := c.Doctor(b.Ctx)
	b.Must(err)
	for _, check := range checks {
		if check.Name == finding && check.Fix != "" {
			b.vtysh(host, strings.Split(check.Fix, "\n")...)
			return
		}
	}
	b.Fatalf("the doctor has no lines for %s:\n%s", finding, b.NodeSrrctl(host, "doctor"))
}

// onlyWebLeaves: n1 cannot announce IPv6, and says why.
func (b *bed) onlyWebLeaves(why string) {
	b.Helper()
	b.served("n2")
	b.AwaitNodeSrrctl("n1", "status", why)
	b.AwaitNodeSrrctl("n3", "explain web", "cannot announce its addresses")
	b.Must(b.SettledWithFault(b.Ctx), b.WaitOn(b.Ctx, "old", "n1")) // it has no address of IPv6
}

// staysAway: a service does not fail back to a node only because that node no longer sees its address fail.
func (b *bed) staysAway(host string) {
	b.Helper()
	before := b.starts(host)
	<-time.After(8 * time.Second) // a node preempts after 5 s
	if now := b.starts(host); now != before {
		b.Errorf("%s has started web again", host)
	}
}

var powerOff = fault{"power off", func(b *bed) {
	b.Must(b.Lab.PowerOff("n1"))
	b.served("n2")
	b.Must(b.Lab.PowerOn("n1"))
}}

// withoutLoss checks that a client loses no probe while happen runs.
func (b *bed) withoutLoss(a netip.Addr, happen func()) {
	b.Helper()
	watch := trial.Trial{
		ICMP: []netip.Addr{a}, Grace: time.Second, Window: 2 * time.Second,
		Fault: func(context.Context) error { happen(); return nil },
	}
	seen, err := watch.Run(b.Ctx, b.Lab, 2*time.Minute)
	b.Must(err)
	if seen["icmp"].Lost > 0 {
		b.Errorf("%d probes of %s were lost", seen["icmp"].Lost, a)
	}
}

var restart = fault{"srrd is killed, and no probe is lost", func(b *bed) {
	b.withoutLoss(routed6, func() {
		b.Must(b.Lab.Signal("n1", "srrd", syscall.SIGKILL))
		b.AwaitNodeSrrctl("n1", "events --all", "taken over from the last srrd")
	})
}}

func TestBGP(t *testing.T) {
	t.Parallel() // it mostly waits
	const router, family6 = "router bgp 65001", "address-family ipv6 unicast"
	b := newRoutedBed(t, "bgp")
	b.awaitHealthy()
	b.AwaitNodeSrrctl("n3", "show web", routed6.String()+", announced by bgpd")
	b.play([]fault{
		{"a move loses nothing, and the new route has the better metric", func(b *bed) {
			metric := func() (m int) {
				_, rest, _ := strings.Cut(b.vtysh("r1", fmt.Sprintf("show bgp ipv4 unicast %s/32 bestpath json", routed4)), `"metric":`)
				_, err := fmt.Sscanf(rest, "%d", &m)
				b.Must(err)
				return m
			}
			before := metric()
			b.withoutLoss(routed4, func() { b.Must(b.MoveAndWait(b.Ctx, web, web, "n3")) })
			if now := metric(); now >= before {
				b.Errorf("the metric was %d, and is %d", before, now)
			}
			if left := b.vtysh("n1", "show running-config"); strings.Contains(left, routed6.String()) {
				b.Errorf("n1 keeps a line for web:\n%s", left)
			}
			b.run("n1", "ping -c1 -w30 "+routed6.String()) // no stale route leads to its own lo
			b.withoutLoss(routed6, func() { b.NodeSrrctl("n3", "unmove web"); b.Must(b.WaitOn(b.Ctx, web, "n1")) })
		}},
		powerOff,
		restart,
		{"srrd stays dead, and its routes end with its addresses", func(b *bed) {
			daemon, err := b.Lab.Daemon("n1")
			b.Must(err, b.Lab.KillDaemon("n1"))
			b.served("n2")
			if paths := b.vtysh("r1", fmt.Sprintf("show bgp ipv4 unicast %s/32", routed4)); strings.Contains(paths, "(10.0.0.1)") {
				b.Errorf("r1 still has a route to n1:\n%s", paths)
			}
			b.Must(b.Lab.StartDaemon("n1", daemon))
		}},
		{"bgpd dies", func(b *bed) {
			b.Must(b.Lab.Signal("n1", "bgpd", syscall.SIGKILL))
			b.served("n2")
			b.AwaitNodeSrrctl("n1", "doctor", "bgpd cannot be used")
			b.AwaitNodeSrrctl("n1", "status", "neither a peer nor the gateway answers")
			b.Must(b.Lab.Restart("n1", "bgpd"))
		}},
		{"the manual's routing.check sees the sessions", func(b *bed) {
			b.awaitSessionCheck("n3", "FRR, BGP", true)
			b.configure("n3", "router bgp", "bgp shutdown")
			b.awaitSessionCheck("n3", "FRR, BGP", false)
			b.configure("n3", "router bgp", "no bgp shutdown")
		}},
		{"our line is taken away", func(b *bed) {
			b.configure("n1", router, family6, fmt.Sprintf("no network %s/128", routed6))
		}},
		{"one family is lost", func(b *bed) {
			for _, neighbor := range []string{"10.71.1.251", "10.71.1.252", "10.71.11.251", "10.71.11.252"} {
				b.configure("n1", router, family6, "no neighbor "+neighbor+" activate")
			}
			b.onlyWebLeaves("no BGP session carries IPv6")
			b.applyDoctorAdvice("n1", "bgp-session IPv6")
		}},
		{"a filter keeps the address from going out", func(b *bed) {
			b.configure("n1", fmt.Sprintf("ipv6 prefix-list OUT seq 5 deny %s/128", routed6), "ipv6 prefix-list OUT seq 10 permit any")
			for _, neighbor := range []string{"10.71.1.251", "10.71.1.252", "10.71.11.251", "10.71.11.252"} {
				b.configure("n1", router, family6, "neighbor "+neighbor+" prefix-list OUT out")
			}
			b.onlyWebLeaves("bgpd does not advertise " + routed6.String())
			b.staysAway("n1")
			b.configure("n1", "no ipv6 prefix-list OUT seq 5")
		}},
		{"routes would outlive srrd", func(b *bed) {
			b.configure("n1", router, "no bgp network import-check")
			b.applyDoctorAdvice("n1", "bgp-import-check")
		}},
		{"a policy is required", func(b *bed) {
			b.configure("n3", router, "bgp ebgp-requires-policy")
			b.AwaitNodeSrrctl("n3", "doctor", "without a policy")
			b.applyDoctorAdvice("n3", "bgp-session IPv4")
			b.applyDoctorAdvice("n3", "bgp-session IPv6")
			b.vtysh("n3", "clear bgp *")
			b.AwaitNodeSrrctl("n3", "doctor", "established with")
			b.awaitHealthy()
			b.Must(b.Move(b.Ctx, web, "n3"))
			b.served("n3")
			b.NodeSrrctl("n3", "unmove web")
		}},
		{"the operator redistributes the address, too", func(b *bed) {
			b.configure("n1", router, "address-family ipv4 unicast", "redistribute connected")
			b.Must(b.Move(b.Ctx, web, "n2"))
			seen := "" // by the router, while it has both routes
			b.EventuallyClear("the routes", func() string {
				paths := b.vtysh("r1", fmt.Sprintf("show bgp ipv4 unicast %s/32", routed4))
				if strings.Contains(paths, "(10.0.0.1)") {
					seen += paths
					return "the old route stays:\n" + paths
				}
				return ""
			})
			if strings.Contains(seen, "Origin incomplete") {
				b.Errorf("the old route was not ours:\n%s", seen)
			}
			b.NodeSrrctl("n2", "unmove web")
		}},
	})

	// The last node goes on where its only session is unnumbered.
	r1, _ := b.Lab.Running("r1", "bgpd")
	b.run("n3", fmt.Sprint("ip link add up0 type veth peer name down3 netns ", r1.PID))
	b.run("n3", "ip link set up0 up")
	b.run("r1", "ip link set down3 up")
	b.configure("r1", "router bgp 65000", "neighbor down3 interface remote-as external", family6, "neighbor down3 activate")
	b.configure("n3", router, "no bgp ebgp-requires-policy", "neighbor up0 interface remote-as external", family6, "neighbor up0 activate")
	b.run("n3", "ip link set eth0 down")
	b.Must(b.Lab.PowerOff("n1"), b.Lab.PowerOff("n2"))
	b.served("n3")

	b.Must(b.Lab.StopDaemon("n3"))
	if left := b.vtysh("n3", "show running-config"); strings.Contains(left, "SRR") {
		t.Errorf("srrd has ended, and has left:\n%s", left)
	}
}

func TestOSPF6(t *testing.T) {
	t.Parallel() // it mostly waits
	b := newRoutedBed(t, "dual")
	b.awaitHealthy()
	b.AwaitNodeSrrctl("n1", "show web", routed4.String()+", owned and announced by ospfd")
	b.AwaitNodeSrrctl("n1", "show web", routed6.String()+", owned and announced by ospf6d")
	b.play([]fault{
		powerOff,
		restart,
		{"ospf6d dies", func(b *bed) {
			b.Must(b.Lab.Signal("n1", "ospf6d", syscall.SIGKILL))
			b.onlyWebLeaves("ospf6d cannot be used")
			b.Must(b.Lab.Restart("n1", "ospf6d"))
		}},
		{"our lines are taken away", func(b *bed) {
			b.configure("n1", "no route-map SRR6", "no ipv6 prefix-list SRR6")
		}},
		{"the operator redistributes other things", func(b *bed) {
			b.configure("n1", "route-map OPS deny 20", "exit", "router ospf6", "redistribute connected route-map OPS")
			b.onlyWebLeaves("match ipv6 address prefix-list SRR6")
			b.configure("n1", "route-map OPS permit 10", "match ipv6 address prefix-list SRR6")
		}},
	})
	b.Must(b.Lab.StopDaemon("n2"))
	if left := b.vtysh("n2", "show running-config"); strings.Contains(left, "SRR6") {
		t.Errorf("srrd has ended, and has left:\n%s", left)
	}
}
