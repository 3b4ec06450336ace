//go:build lab

// Package networks tests clusters where IPv4 by OSPF is not all: on a plain LAN, with ospf6d, and with BGP.
package networks

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"srr/lab"
	"srr/lab/cluster"
)

func TestMain(m *testing.M) {
	lab.RunHelper()
	os.Exit(m.Run())
}

const web = "web"

var (
	hosts  = []string{"n1", "n2", "n3"}
	v4, v6 = lab.OnPlain(80)
)

type bed struct {
	*testing.T
	*cluster.Cluster
	lab *lab.Lab
	ctx context.Context
	bin string
	// served waits until a host alone has the addresses of web, and the client reaches them there.
	served func(host string)
}

// newBed starts web on the plain LAN, with an address of each family. change may be nil.
func newBed(t *testing.T, change func(*bed, *cluster.Config)) *bed {
	t.Helper()
	b := newBedOn(t, "lan", change)
	b.served = b.onLAN
	return b
}

// newBedOn starts web, which prefers n1 and then n2.
func newBedOn(t *testing.T, topology string, change func(*bed, *cluster.Config)) *bed {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Fatal("this test makes network namespaces: run it as root, or by `make lab`")
	}
	bin, err := filepath.Abs("../../build")
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Minute+*busyFor)
	t.Cleanup(cancel)
	b := &bed{T: t, bin: bin, ctx: ctx}
	b.must(err)
	b.lab, err = lab.Up(ctx, lab.Options{Topology: topology, Timers: "hello"})
	b.must(err)
	t.Cleanup(func() {
		if t.Failed() {
			_ = b.lab.SaveLogs(filepath.Join(bin, "failed-networks-test", t.Name()))
		}
		_ = b.lab.Close()
	})
	b.must(b.lab.WaitReady(ctx))
	c := cluster.Config{Binary: filepath.Join(bin, "srrd"), Restart: 100 * time.Millisecond, Services: []cluster.Service{
		{Name: web, On: cluster.Preferences{"n1": 200, "n2": 150, "n3": 100}, Settings: []string{fmt.Sprintf(`addresses: [%s, "%s"]`, v4, v6)}},
	}}
	if change != nil {
		change(b, &c)
	}
	if c.PKI == nil {
		c.PKI, err = cluster.Certify(b.lab, hosts...)
		b.must(err)
	}
	b.Cluster, err = cluster.Start(b.lab, c)
	b.must(err)
	return b
}

func (b *bed) must(errs ...error) {
	b.Helper()
	if err := errors.Join(errs...); err != nil {
		b.Fatal(err)
	}
}

// run runs a command on a node, and returns what it has printed.
func (b *bed) run(node, command string) string {
	b.Helper()
	out, err := b.lab.Exec(b.ctx, node, strings.Fields(command)...)
	b.must(err)
	return out
}

// srrctl returns what it prints on a host, whatever its exit code.
func (b *bed) srrctl(host, command string) string {
	b.Helper()
	cmd, err := b.lab.Command(b.ctx, host, append([]string{filepath.Join(b.bin, "srrctl")}, strings.Fields(command)...)...)
	b.must(err)
	out, _ := cmd.CombinedOutput()
	return string(out)
}

// eventually waits until nothing is wrong any more.
func (b *bed) eventually(wrong func() string) {
	b.Helper()
	for end := time.Now().Add(90 * time.Second); ; <-time.After(50 * time.Millisecond) {
		what := wrong()
		if what == "" {
			return
		}
		if time.Now().After(end) {
			b.Fatal(what)
		}
	}
}

// says waits until srrctl on a host prints something.
func (b *bed) says(host, command, want string) {
	b.Helper()
	b.eventually(func() string {
		if out := b.srrctl(host, command); !strings.Contains(out, want) {
			return fmt.Sprintf("srrctl %s on %s does not say %q:\n%s", command, host, want, out)
		}
		return ""
	})
}

// has reports whether an address is on an interface of a node.
func (b *bed) has(node string, a netip.Prefix) bool {
	return strings.Contains(b.run(node, "ip -o addr"), " "+a.String()+" ")
}

// onLAN is served where the client knows a host by its MAC address.
func (b *bed) onLAN(host string) {
	b.Helper()
	mac := strings.Fields(b.run(host, "ip -br link show eth0"))[2]
	b.eventually(func() string {
		for _, a := range []netip.Prefix{v4, v6} {
			for _, h := range b.Live() {
				if b.has(h, a) != (h == host) {
					return fmt.Sprintf("%s is to be on %s; %s has:\n%s%s", a, host, h, b.run(h, "ip -br addr"), b.srrctl(h, "status"))
				}
			}
			_, err := b.lab.Exec(b.ctx, "cl", "ping", "-c1", "-W1", a.Addr().String())
			if known := b.run("cl", "ip neigh show "+a.Addr().String()); err != nil || !strings.Contains(known, mac) {
				return fmt.Sprintf("the client does not reach %s at %s: %v; it knows %s", a, mac, err, known)
			}
		}
		return ""
	})
}

// told has the client trust its cache for an hour: then only an announcement tells it of a move.
func (b *bed) told() {
	for _, family := range []string{"ipv4", "ipv6"} {
		b.run("cl", "sysctl net."+family+".neigh.eth0.base_reachable_time_ms=3600000")
	}
}

// whole waits until nothing is wrong, and web is where it prefers to be.
func (b *bed) whole() {
	b.Helper()
	b.must(b.Settled(b.ctx))
	b.served("n1")
	for _, h := range hosts {
		b.says(h, "status", "Nothing is wrong")
	}
}

// fault begins with web on n1, and leaves the network as it was.
type fault struct {
	name string
	play func(*bed)
}

// play plays faults until one fails: nothing is known of the cluster then.
func (b *bed) play(faults []fault) {
	whole := b.T
	defer func() { b.T = whole }()
	for _, f := range faults {
		passed := whole.Run(f.name, func(t *testing.T) {
			b.T = t
			f.play(b)
			b.whole()
		})
		if !passed {
			whole.FailNow()
		}
	}
}

// starts is how often a host has started web.
func (b *bed) starts(host string) int {
	b.Helper()
	return strings.Count(b.srrctl(host, "events"), "web on "+host+"  starting -> started")
}
