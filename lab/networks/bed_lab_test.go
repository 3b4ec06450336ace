//go:build lab

// Package networks tests clusters beyond IPv4 with OSPF: on a plain LAN, with ospf6d, and with BGP.
package networks

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/labtest"
	"srr/lab/poll"
)

func TestMain(m *testing.M) { labtest.Main(m) }

const web = "web"

var (
	hosts  = []string{"n1", "n2", "n3"}
	v4, v6 = lab.OnPlain(80)
)

type bed struct {
	labtest.Fixture
	*cluster.Cluster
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

// newBareBed starts a topology without a cluster.
func newBareBed(t *testing.T, topology string) *bed {
	t.Helper()
	b := &bed{Fixture: labtest.Up(t, labtest.Options{
		Topology: topology, Timers: "hello", Timeout: 15*time.Minute + *busyFor,
		Poll: poll.Policy{Timeout: 90 * time.Second, Interval: 50 * time.Millisecond},
	})}
	b.Must(b.Lab.WaitReady(b.Ctx))
	return b
}

// newBedOn starts web, which prefers n1 and then n2.
func newBedOn(t *testing.T, topology string, change func(*bed, *cluster.Config)) *bed {
	t.Helper()
	b := newBareBed(t, topology)
	c := cluster.Config{Binary: labtest.Built("srrd"), Restart: 100 * time.Millisecond, Services: []cluster.Service{
		{Name: web, On: cluster.Preferences{"n1": 200, "n2": 150, "n3": 100}, Settings: []string{fmt.Sprintf(`addresses: [%s, "%s"]`, v4, v6)}},
	}}
	if change != nil {
		change(b, &c)
	}
	var err error
	if c.PKI == nil {
		c.PKI, err = cluster.Certify(b.Lab, hosts...)
		b.Must(err)
	}
	b.Cluster, err = cluster.Start(b.Lab, c)
	b.Must(err)
	return b
}

// run runs a command on a node, and returns its output.
func (b *bed) run(node, command string) string {
	b.Helper()
	return b.Exec(node, strings.Fields(command)...)
}

// listen opens a TCP port on a node, until the test ends.
func (b *bed) listen(node, address string) (l net.Listener) {
	b.Helper()
	b.Must(lab.InNamespace(b.Lab.NodeNamespace(node), func() (err error) {
		l, err = net.Listen("tcp4", address)
		return err
	}))
	b.Cleanup(func() { l.Close() })
	return l
}

// has reports whether an address is on an interface of a node.
func (b *bed) has(node string, a netip.Prefix) bool {
	return strings.Contains(b.run(node, "ip -o addr"), " "+a.String()+" ")
}

// onLAN implements served on a LAN, where the client knows a host by its MAC address.
func (b *bed) onLAN(host string) {
	b.Helper()
	b.onLANBeside(host, "")
}

// onLANBeside is onLAN while another host is isolated, and may keep the addresses.
func (b *bed) onLANBeside(host, isolated string) {
	b.Helper()
	mac := strings.Fields(b.run(host, "ip -br link show eth0"))[2]
	b.EventuallyClear("web on "+host, func() string {
		for _, a := range []netip.Prefix{v4, v6} {
			for _, h := range b.Live() {
				if h != isolated && b.has(h, a) != (h == host) {
					return fmt.Sprintf("%s is to be on %s; %s has:\n%s%s", a, host, h, b.run(h, "ip -br addr"), b.NodeSrrctl(h, "status"))
				}
			}
			_, err := b.Lab.Exec(b.Ctx, "cl", "ping", "-c1", "-W1", a.Addr().String())
			if known := b.run("cl", "ip neigh show "+a.Addr().String()); err != nil || !strings.Contains(known, mac) {
				return fmt.Sprintf("the client does not reach %s at %s: %v; it knows %s", a, mac, err, known)
			}
		}
		return ""
	})
}

// pinNeighborCache makes the client trust its neighbor cache for an hour, so that only an announcement tells it of a
// move.
func (b *bed) pinNeighborCache() {
	for _, family := range []string{"ipv4", "ipv6"} {
		b.run("cl", "sysctl net."+family+".neigh.eth0.base_reachable_time_ms=3600000")
	}
}

// awaitHealthy waits until there is no problem, and web is on its preferred host.
func (b *bed) awaitHealthy() {
	b.Helper()
	b.Must(b.Settled(b.Ctx))
	b.served("n1")
	for _, h := range hosts {
		b.AwaitNodeSrrctl(h, "status", "Nothing is wrong")
	}
}

// fault begins with web on n1, and leaves the network as it was.
type fault struct {
	name string
	play func(*bed)
}

// play runs faults until one fails, after which the state of the cluster is unknown.
func (b *bed) play(faults []fault) {
	whole := b.T
	defer func() { b.T = whole }()
	for _, f := range faults {
		passed := whole.Run(f.name, func(t *testing.T) {
			b.T = t
			f.play(b)
			b.awaitHealthy()
		})
		if !passed {
			whole.FailNow()
		}
	}
}

// starts is how often a host has started web.
func (b *bed) starts(host string) int {
	b.Helper()
	return strings.Count(b.NodeSrrctl(host, "events --all"), "web on "+host+"  starting -> started")
}
