// Package daemontest is the virtual cluster: real servers and witnesses, started from configuration files and driven by
// srrctl, on the hosts of package platformtest. Under Run they share one virtual clock.
//
// A seed fixes the faults of a Schedule, but not the interleaving of goroutines.
package daemontest

import (
	"net/netip"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"srr/internal/platform/platformtest"
)

// testTimeout ends a test that waits for ever, while the timers of its daemons keep the clock running.
const testTimeout = time.Hour

// Run runs a test on virtual time, in parallel with other tests.
func Run(t *testing.T, test func(*testing.T)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		// The clock stops when the test has ended, so goroutines that wait for a timeout must end before.
		t.Cleanup(func() { time.Sleep(5 * time.Minute) })
		defer time.AfterFunc(testTimeout, func() { panic(t.Name() + " has not ended in " + testTimeout.String() + " of virtual time") }).Stop()
		test(t)
	})
}

// Network is a switch with a /24, in which the router has the host number 254.
type Network struct {
	*platformtest.Switch
	// Gateway is the router's link.
	Gateway *platformtest.Link
	prefix  netip.Addr
}

const routerNumber = 254

// Address returns the address with a host number.
func (n Network) Address(number byte) netip.Addr {
	a := n.prefix.As4()
	a[3] = number
	return netip.AddrFrom4(a)
}

// Prefix is Address with the prefix length.
func (n Network) Prefix(number byte) netip.Prefix { return netip.PrefixFrom(n.Address(number), 24) }

// Router returns the router's address.
func (n Network) Router() netip.Addr { return n.Address(routerNumber) }

// Connect plugs a host in.
func (n Network) Connect(h *platformtest.Host, number byte) *platformtest.Link {
	return h.Connect(n.Switch, n.Prefix(number))
}

// Cluster is a router with a LAN for the nodes, and a client beyond it.
type Cluster struct {
	// T has its temporary directories in memory, where that is possible.
	T      testing.TB
	World  *platformtest.World
	Router *platformtest.Host
	Client *platformtest.Host
	LAN    Network // 192.0.2.0/24

	clientAddress netip.Addr
	nodes         []*Node
}

// New returns a cluster without nodes. All hosts lose power at the end of the test.
func New(t testing.TB) *Cluster {
	c := &Cluster{T: inMemory(t), World: platformtest.NewWorld()}
	c.Router = c.World.AddRouter("router")
	c.LAN = c.AddNetwork("192.0.2.0")
	clients := c.AddNetwork("10.99.0.0")
	c.Client = c.World.AddHost("client")
	clients.Connect(c.Client, 1)
	c.clientAddress = clients.Address(1)
	c.Client.SetGateway(clients.Router())
	t.Cleanup(func() {
		for _, h := range c.World.Hosts() {
			h.PowerOff()
		}
		for _, n := range c.nodes {
			n.awaitExit()
		}
	})
	return c
}

// AddNetwork connects another /24 to the router.
func (c *Cluster) AddNetwork(prefix string) Network {
	n := Network{Switch: &platformtest.Switch{}, prefix: netip.MustParseAddr(prefix)}
	n.Gateway = n.Connect(c.Router, routerNumber)
	return n
}

// memoryTB keeps temporary directories on tmpfs. Virtual time stands still while a real disk syncs.
type memoryTB struct {
	testing.TB
	root string
}

func inMemory(t testing.TB) testing.TB {
	root, err := os.MkdirTemp("/dev/shm", "srr-test")
	if err != nil {
		return memoryTB{TB: t, root: t.TempDir()}
	}
	t.Cleanup(func() { os.RemoveAll(root) })
	return memoryTB{TB: t, root: root}
}

func (t memoryTB) TempDir() string {
	dir, err := os.MkdirTemp(t.root, "")
	if err != nil {
		t.Fatal(err)
	}
	return dir
}
