//go:build lab

package anycast

import (
	"fmt"
	"net/netip"
	"strings"
	"syscall"
	"testing"

	"srr/internal/api"
	"srr/lab"
	"srr/lab/cluster"
	"srr/lab/labtest"
)

func TestMain(m *testing.M) { labtest.Main(m) }

var serviceAddr6 = lab.IPv6(serviceAddr)

type bed struct {
	labtest.Fixture
	*cluster.Cluster
}

func newBed(t *testing.T, topology string) *bed {
	t.Helper()
	b := &bed{Fixture: labtest.Up(t, labtest.Options{Topology: topology, Timers: "hello", Poll: waiting})}
	b.Diagnose = func(f *labtest.Fixture) string { return f.NodeSrrctl("n1", "status") }
	b.Must(b.Lab.WaitReady(b.Ctx))
	return b
}

// start runs one service on all hosts.
func (b *bed) start(binary string, on cluster.Preferences, settings ...string) {
	b.Helper()
	c := cluster.Config{Binary: binary, Services: []cluster.Service{{Name: service, On: on, Settings: settings}}}
	var err error
	if b.Lab.Topology().BGP {
		c.PKI, err = cluster.Certify(b.Lab, hosts...)
		b.Must(err)
	}
	b.Cluster, err = cluster.Start(b.Lab, c)
	b.Must(err)
}

// addresses are those of the service.
func (b *bed) addresses() []netip.Addr {
	if b.Lab.Topology().IPv6 {
		return []netip.Addr{serviceAddr, serviceAddr6}
	}
	return []netip.Addr{serviceAddr}
}

// routedTo waits until the router's next hops are these hosts, in all address families.
func (b *bed) routedTo(want ...string) {
	b.Helper()
	b.Retry("the next hops of r1", func() error { return checkNextHops(b.Lab, want, b.addresses()...) })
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

// finding waits until doctor on a host has a finding with this result, whose name and text start with and contain the
// given ones.
func (b *bed) finding(host, name, result, text string) (found api.Check) {
	b.Helper()
	c := b.Client(host)
	defer c.Close()
	b.Retry(fmt.Sprintf("the finding %s %s %q on %s", result, name, text, host), func() error {
		checks, err := c.Doctor(b.Ctx)
		for _, found = range checks {
			if strings.HasPrefix(found.Name, name) && found.Result == result && strings.Contains(found.Found, text) {
				return nil
			}
		}
		return fmt.Errorf("%v\n%s", err, b.NodeSrrctl(host, "doctor"))
	})
	return found
}

// apply enters the commands of a finding in vtysh on a node.
func (b *bed) apply(node string, finding api.Check) {
	b.Helper()
	b.vtysh(node, strings.Split(strings.TrimPrefix(finding.Fix, "# in vtysh on each router:\n"), "\n")...)
}

// restart ends srrd on a host as an upgrade does, which leaves its services running, and starts a binary. It calls
// meanwhile in between.
func (b *bed) restart(host, binary string, meanwhile func()) {
	b.Helper()
	daemon, err := b.Lab.Daemon(host)
	b.Must(err)
	old, _ := b.Lab.DaemonProcess(host)
	b.Must(old.Signal(syscall.SIGQUIT))
	b.Eventually("the end of srrd on "+host, func() bool { return !old.Alive() })
	meanwhile()
	daemon.Argv = append([]string{binary}, daemon.Argv[1:]...)
	b.Must(b.Lab.StartDaemon(host, daemon))
	b.Retry("the gate of "+host, func() error {
		s, err := b.Snapshot(b.Ctx, host)
		if err == nil && s.Gate.State != api.GateOpen {
			err = fmt.Errorf("it is %s", s.Gate.State)
		}
		return err
	})
}
