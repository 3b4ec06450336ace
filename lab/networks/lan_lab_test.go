//go:build lab

package lan

import (
	"fmt"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"srr/lab/cluster"
)

// faults begin with web on n1, and leave the network as it was.
var faults = []struct {
	name string
	play func(*bed)
}{
	{"power off", func(b *bed) {
		b.must(b.lab.PowerOff("n1"))
		b.served("n2")
		b.must(b.lab.PowerOn("n1"))
	}},
	{"srrd is killed, and nothing moves", func(b *bed) {
		before := b.starts("n2")
		b.must(b.lab.Signal("n1", "srrd", syscall.SIGKILL))
		b.says("n1", "events", "taken over from the last srrd")
		b.whole()
		if now := b.starts("n2"); now != before || before == 0 {
			b.Errorf("n2 had started web %d times, and now %d", before, now)
		}
	}},
	{"srrd stays dead, and its addresses run out", func(b *bed) {
		daemon, err := b.lab.Daemon("n1")
		b.must(err, b.lab.KillDaemon("n1"))
		b.says("n2", "status", "srrd there is silent")
		b.served("n2")
		b.must(b.lab.StartDaemon("n1", daemon))
	}},
	{"cut off", func(b *bed) {
		b.must(b.lab.Drop("n1", "eth0", true))
		b.served("n2")
		b.says("n1", "status", "neither a peer nor the gateway answers")
		b.must(b.lab.Drop("n1", "eth0", false))
	}},
	{"deaf", oneWay("ingress")},
	{"mute", oneWay("egress")},
	{"two nodes do not reach each other", func(b *bed) {
		before := b.starts("n2")
		b.run("n2", "ip route add blackhole 10.71.1.1")
		b.says("n2", "doctor", "heard only through another peer")
		if now := b.starts("n2"); now != before || before == 0 {
			b.Errorf("n2 had started web %d times, and now %d", before, now)
		}
		b.must(b.Move(b.ctx, web, "n2"))
		b.served("n2")
		b.run("n2", "ip route del blackhole 10.71.1.1")
		b.srrctl("n2", "unmove web")
	}},
	{"a firewall parts the nodes, and the addresses stay on one", func(b *bed) {
		for _, other := range []string{"10.71.1.2", "10.71.1.3"} {
			b.run("n1", "ip route add blackhole "+other)
		}
		b.says("n2", "status", "answers for 10.71.1.80: this node takes it over")
		b.served("n1")
		b.run("n1", "ip route flush type blackhole")
	}},
	{"a stranger takes an address", func(b *bed) {
		b.run("r1", fmt.Sprintf("ip addr add %s dev eth0", v4))
		b.run("r1", "ip neigh flush all")
		_, _ = b.lab.Exec(b.ctx, "r1", "ping", "-c1", "-W1", "-I", v4.Addr().String(), "10.71.1.10") // it asks for the client in that name
		b.says("n1", "status", "answers for 10.71.1.80, too")
		b.run("r1", fmt.Sprintf("ip addr del %s dev eth0", v4))
	}},
	{"the switch reboots", func(b *bed) {
		for _, up := range []bool{false, true} {
			for _, node := range []string{"n1", "n2", "n3", "r1", "cl"} {
				b.must(b.lab.SetLink(node, "eth0", up))
			}
			if !up {
				b.says("n1", "status", "eth0 has no carrier")
			}
		}
	}},
	{"the last node goes on", func(b *bed) {
		b.must(b.lab.PowerOff("n1"), b.lab.PowerOff("n2"))
		b.served("n3")
		b.must(b.lab.PowerOn("n1"), b.lab.PowerOn("n2"))
	}},
}

func oneWay(hook string) func(*bed) {
	return func(b *bed) {
		b.must(b.lab.Filter("n1", "eth0", hook, 100))
		b.served("n2")
		b.must(b.lab.Filter("n1", "eth0", hook, 0))
	}
}

func TestFaults(t *testing.T) {
	b := newBed(t, nil)
	b.told()
	b.whole()
	for _, f := range faults {
		whole := t.Run(f.name, func(t *testing.T) {
			b := *b
			b.T = t
			f.play(&b)
			b.whole()
		})
		if !whole {
			return
		}
	}
}

// TestStrangerFirst: an address that somebody has is not taken, and the other one of the service is.
func TestStrangerFirst(t *testing.T) {
	b := newBed(t, func(b *bed, _ *cluster.Config) { b.run("r1", fmt.Sprintf("ip addr add %s dev eth0 nodad", v6)) })
	b.says("n1", "status", "answers for fd71:1::50: this node takes it over as soon as")
	if b.has("n1", v6) || !b.has("n1", v4) {
		t.Errorf("n1 has %s", b.run("n1", "ip -br addr"))
	}
	b.run("r1", fmt.Sprintf("ip addr del %s dev eth0", v6))
	b.whole()
}

// TestOwnedIsSilent: a node whose service still stops does not answer for its address.
func TestOwnedIsSilent(t *testing.T) {
	b := newBed(t, func(_ *bed, c *cluster.Config) {
		c.Services[0].Settings = append(c.Services[0].Settings, `run: [/bin/sh, -c, "trap '' TERM; while sleep 1; do :; done"]`, "timeouts: {stop: 1h}")
	})
	b.whole()
	b.must(b.Move(b.ctx, web, "n2"))
	b.served("n2")
	if routes := b.run("n1", "ip route show table local proto 222"); !strings.Contains(routes, v4.Addr().String()) {
		t.Errorf("n1 does not own it any more, so this shows nothing: %s", routes)
	}
}

// TestOtherInterface: services leave a node whose LAN is lost, though its peers hear it.
func TestOtherInterface(t *testing.T) {
	b := newBed(t, func(b *bed, c *cluster.Config) {
		for _, h := range hosts {
			b.run(h, "ip link add front type veth peer name switch")
			b.run(h, "ip link set front up")
			b.run(h, "ip link set switch up")
		}
		c.Services[0].Settings = []string{"addresses: [10.71.7.7@front]"}
	})
	b.must(b.Settled(b.ctx), b.WaitOn(b.ctx, web, "n1"))
	b.run("n1", "ip link set switch down")
	b.must(b.WaitOn(b.ctx, web, "n2"))
	b.run("n1", "ip link set switch up")
	b.must(b.WaitOn(b.ctx, web, "n1"))
}

// TestInit: the first node makes the certificates, and the others get theirs by the line that it prints.
func TestInit(t *testing.T) {
	b := newBed(t, func(b *bed, c *cluster.Config) {
		c.PKI = func(host string) string { return b.lab.Path(host, "pki") }
	})
	b.says("n1", "status", "this node has no certificate")
	init := func(host, line string) string {
		return b.run(host, b.bin+"/"+line+" --config "+b.lab.Path(host, "srr.yaml"))
	}
	const first = "srrd init --peers n1=10.71.1.1,n2=10.71.1.2,n3=10.71.1.3"
	lines := regexp.MustCompile(`(?m)^(n\d):\n  (.*)$`).FindAllStringSubmatch(init("n1", first), -1)
	if len(lines) != 2 {
		t.Fatalf("lines: %q", lines)
	}
	b.says("n1", "status", "Medium peers is up")
	for _, line := range lines {
		init(line[1], line[2])
	}
	b.whole()
	if again := init("n1", first); strings.Contains(again, "--join") {
		t.Errorf("all have certificates, and it says:\n%s", again)
	}

	// Without any console, a revocation reaches the others.
	b.srrctl("n1", "ca revoke node/n3 --dir "+b.lab.Path("n1", "pki"))
	began := time.Now()
	b.says("n2", "status", "nothing is heard of n3")
	t.Logf("n2 refuses n3 after %.1f s", time.Since(began).Seconds())
}
