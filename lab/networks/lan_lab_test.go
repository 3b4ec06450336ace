//go:build lab

package networks

import (
	"flag"
	"fmt"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/labtest"
)

var faults = []fault{
	powerOff,
	{"srrd is killed, and nothing moves", func(b *bed) {
		b.AwaitNodeSrrctl("n2", "survives", "survives 3 of 3")
		before := b.starts("n2")
		b.Must(b.Lab.Signal("n1", "srrd", syscall.SIGKILL))
		b.AwaitNodeSrrctl("n1", "events --all", "taken over from the last srrd")
		b.awaitHealthy()
		if now := b.starts("n2"); now != before || before == 0 {
			b.Errorf("n2 had started web %d times, and now %d", before, now)
		}
	}},
	{"srrd stays dead, and its addresses run out", func(b *bed) {
		daemon, err := b.Lab.Daemon("n1")
		b.Must(err, b.Lab.KillDaemon("n1"))
		b.AwaitNodeSrrctl("n2", "status", "srrd there is silent")
		b.served("n2")
		b.Must(b.Lab.StartDaemon("n1", daemon))
	}},
	{"cut off", func(b *bed) {
		b.Must(b.Lab.Drop("n1", "eth0", true))
		b.onLANBeside("n2", "n1")
		b.AwaitNodeSrrctl("n1", "status", "n1 is alone")
		b.Must(b.Lab.Drop("n1", "eth0", false))
	}},
	{"deaf", oneWay("ingress")},
	{"mute", oneWay("egress")},
	{"two nodes do not reach each other", func(b *bed) {
		before := b.starts("n2")
		b.run("n2", "ip route add blackhole 10.71.1.1")
		b.AwaitNodeSrrctl("n2", "doctor", "reachable only through another peer")
		if now := b.starts("n2"); now != before || before == 0 {
			b.Errorf("n2 had started web %d times, and now %d", before, now)
		}
		b.Must(b.Move(b.Ctx, web, "n2"))
		b.served("n2")
		b.run("n2", "ip route del blackhole 10.71.1.1")
		b.NodeSrrctl("n2", "unmove web")
	}},
	{"a firewall parts the nodes, and the addresses stay on one", func(b *bed) {
		for _, other := range []string{"10.71.1.2", "10.71.1.3"} {
			b.run("n1", "ip route add blackhole "+other)
		}
		b.AwaitNodeSrrctl("n2", "status", "answers for 10.71.1.80: this node takes over the address")
		b.served("n1")
		b.run("n1", "ip route flush type blackhole")
	}},
	{"a stranger takes an address", func(b *bed) {
		b.run("r1", fmt.Sprintf("ip addr add %s dev eth0", v4))
		b.run("r1", "ip neigh flush all")
		_, _ = b.Lab.Exec(b.Ctx, "r1", "ping", "-c1", "-W1", "-I", v4.Addr().String(), "10.71.1.10") // sends an ARP request from that address
		b.AwaitNodeSrrctl("n1", "status", "answers for 10.71.1.80, too")
		b.run("r1", fmt.Sprintf("ip addr del %s dev eth0", v4))
	}},
	{"the switch reboots", func(b *bed) {
		for _, up := range []bool{false, true} {
			for _, node := range []string{"n1", "n2", "n3", "r1", "cl"} {
				b.Must(b.Lab.SetLink(node, "eth0", up))
			}
			if !up {
				b.AwaitNodeSrrctl("n1", "status", "eth0 has no carrier")
			}
		}
	}},
	{"the switch filters multicast", func(b *bed) {
		// ARP is broadcast, and passes. Neighbor discovery does not.
		before := b.starts("n2")
		b.Must(b.Lab.DropMulticast("A", true))
		<-time.After(3 * time.Second)
		if now := b.starts("n2"); now != before {
			b.Errorf("n2 had started web %d times, and now %d", before, now)
		}
		b.Must(b.Lab.PowerOff("n1"), b.WaitOn(b.Ctx, web, "n2"))
		b.run("cl", "ping -c1 -w30 "+v4.Addr().String())
		b.Must(b.Lab.DropMulticast("A", false))
		b.served("n2") // by the announcements that are repeated
		b.Must(b.Lab.PowerOn("n1"))
	}},
	{"one family is lost", func(b *bed) {
		b.run("n1", "sysctl net.ipv6.conf.eth0.disable_ipv6=1")
		b.served("n2")
		b.AwaitNodeSrrctl("n1", "status", "no interface of this host has an address in fd71:1::/64")
		b.AwaitNodeSrrctl("n3", "status", "cannot announce all addresses of web")
		_, own := lab.OnPlain(1)
		b.run("n1", "sysctl net.ipv6.conf.eth0.disable_ipv6=0")
		b.run("n1", fmt.Sprintf("ip addr add %s dev eth0 nodad", own))
	}},
	{"the last node goes on", func(b *bed) {
		b.Must(b.Lab.PowerOff("n1"), b.Lab.PowerOff("n2"))
		b.served("n3")
		b.Must(b.Lab.PowerOn("n1"), b.Lab.PowerOn("n2"))
	}},
}

func oneWay(hook string) func(*bed) {
	return func(b *bed) {
		b.Must(b.Lab.Filter("n1", "eth0", hook, 100))
		b.onLANBeside("n2", "n1")
		b.Must(b.Lab.Filter("n1", "eth0", hook, 0))
	}
}

func TestFaults(t *testing.T) {
	t.Parallel() // it mostly waits
	b := newBed(t, nil)
	b.pinNeighborCache()
	b.awaitHealthy()
	b.play(faults)
}

var busyFor = flag.Duration("busy", 5*time.Second, "how long TestBusy keeps all processors busy")

// TestBusy: CPU saturation causes no false failure detection.
func TestBusy(t *testing.T) {
	b := newBed(t, nil)
	b.awaitHealthy()
	lost := func() (n int) {
		for _, h := range hosts {
			n += strings.Count(b.NodeSrrctl(h, "events --all"), "cannot be reached")
		}
		return n
	}
	before, started := lost(), b.starts("n2")
	for i := range 2 * runtime.NumCPU() {
		_, err := b.Lab.Start("n1", fmt.Sprint("busy", i), "sh", "-c", "while :; do :; done")
		b.Must(err)
	}
	<-time.After(*busyFor)
	if lost() != before || b.starts("n2") != started {
		t.Errorf("a node was lost:\n%s", b.NodeSrrctl("n2", "events --all"))
	}
	b.Must(b.Lab.PowerOff("n3"))
	b.AwaitNodeSrrctl("n2", "events --all", "cannot be reached") // proves that the counted text is the right one
}

// TestStrangerFirst: an address that is in use elsewhere is not taken, but the service's other address is.
func TestStrangerFirst(t *testing.T) {
	b := newBed(t, func(b *bed, _ *cluster.Config) { b.run("r1", fmt.Sprintf("ip addr add %s dev eth0 nodad", v6)) })
	b.AwaitNodeSrrctl("n1", "status", "answers for fd71:1::50: this node takes over the address as soon as")
	if b.has("n1", v6) || !b.has("n1", v4) {
		t.Errorf("n1 has %s", b.run("n1", "ip -br addr"))
	}
	b.run("r1", fmt.Sprintf("ip addr del %s dev eth0", v6))
	b.awaitHealthy()
}

// TestOwnedIsSilent: a node whose service still stops does not answer for its address.
func TestOwnedIsSilent(t *testing.T) {
	b := newBed(t, func(_ *bed, c *cluster.Config) {
		// Only on n1: another node may run the service first, and must be able to stop it for the failback.
		c.Services[0].Settings = append(c.Services[0].Settings, `run: [/bin/sh, -c, "[ $SRR_NODE != n1 ] || trap '' TERM; while sleep 1; do :; done"]`, "timeouts: {stop: 1h}")
	})
	b.awaitHealthy()
	b.Must(b.Move(b.Ctx, web, "n2"))
	b.served("n2")
	if routes := b.run("n1", "ip route show table local proto 222"); !strings.Contains(routes, v4.Addr().String()) {
		t.Errorf("n1 does not own it any more, so this shows nothing: %s", routes)
	}
}

// TestOtherInterface: services leave a node whose LAN is lost, though its peers hear it.
func TestOtherInterface(t *testing.T) {
	b := newBedOn(t, "uplink", func(_ *bed, c *cluster.Config) { c.Services[0].Settings = []string{"addresses: [10.71.7.7@eth1]"} })
	b.Must(b.Settled(b.Ctx), b.WaitOn(b.Ctx, web, "n1"))
	b.Must(b.Lab.SetLink("n1", "eth1", false))
	b.Must(b.WaitOn(b.Ctx, web, "n2"))
	b.Must(b.Lab.SetLink("n1", "eth1", true))
	b.Must(b.WaitOn(b.Ctx, web, "n1"))
}

// TestInit: the first node makes the certificates, and the others get theirs by the line that it prints.
func TestInit(t *testing.T) {
	b := newBed(t, func(b *bed, c *cluster.Config) {
		c.PKI = func(host string) string { return b.Lab.Path(host, "pki") }
	})
	b.AwaitNodeSrrctl("n1", "status", "this node has no certificate")
	init := func(host, line string) string {
		return b.run(host, labtest.Built()+"/"+line+" --config "+b.Lab.Path(host, "srr.yaml"))
	}
	const first = "srrd init --peers n1=10.71.1.1,n2=10.71.1.2,n3=10.71.1.3"
	lines := regexp.MustCompile(`(?m)^(n\d):\n  (.*)$`).FindAllStringSubmatch(init("n1", first), -1)
	if len(lines) != 2 {
		t.Fatalf("lines: %q", lines)
	}
	b.AwaitNodeSrrctl("n1", "status", "Medium peers is up")
	for _, line := range lines {
		init(line[1], line[2])
	}
	b.awaitHealthy()
	if again := init("n1", first); strings.Contains(again, "--join") {
		t.Errorf("all have certificates, and it says:\n%s", again)
	}

	// Without any console, a revocation reaches the revoked node, which leaves the cluster.
	b.NodeSrrctl("n1", "ca revoke node/n3 --dir "+b.Lab.Path("n1", "pki"))
	began := time.Now()
	b.AwaitNodeSrrctl("n3", "status", "was revoked")
	b.AwaitNodeSrrctl("n2", "status", "2 of 3 nodes up")
	t.Logf("n2 has lost n3 after %.1f s", time.Since(began).Seconds())
}
