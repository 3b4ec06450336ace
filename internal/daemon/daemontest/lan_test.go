package daemontest

import (
	"fmt"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"srr/internal/platform/platformtest"
)

// lanFailover is the time in which a service must have left a dead link.
const lanFailover = 4 * time.Second

// lanPair is two servers with a management network, of which n1 is preferred.
type lanPair struct {
	*site
	n1, n2 *member
	starts atomic.Int32 // of programs, since the cluster has settled
}

func newLANPair(t *testing.T) *lanPair {
	s := newSite(t, Features{Redundant: true, Preferred: true})
	return &lanPair{site: s, n1: s.servers[0], n2: s.servers[1]}
}

func (p *lanPair) start() {
	p.setUp()
	time.Sleep(533 * time.Millisecond) // between two ticks of srrd
	p.World.Observe(func(e platformtest.Event) {
		if e.Kind == platformtest.Started {
			p.starts.Add(1)
		}
	})
}

// startWithRack starts the pair with one server in a rack, beside a host that both servers know.
func (p *lanPair) startWithRack(m *member) *platformtest.Rack {
	neighbor := p.World.AddHost("neighbor")
	rack := p.World.AddRack(m.Uplink, p.LAN.Connect(neighbor, 50))
	p.start()
	neighbor.Reach(m.addresses[0])
	return rack
}

func (p *lanPair) expectServer(after time.Duration, want *member) {
	p.T.Helper()
	time.Sleep(after)
	if p.Client.Reach(p.services[0].address) != want.Host {
		p.T.Fatalf("the client does not reach web on %s, want that within %v", want.name, after)
	}
}

func (p *lanPair) expectStarts(want int) {
	p.T.Helper()
	if got := int(p.starts.Load()); got != want {
		p.T.Fatalf("%d programs have started, want %d", got, want)
	}
}

func TestHolderRackLosesUplink(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := newLANPair(t)
		rack := p.startWithRack(p.n1)
		rack.SetUplink(false)
		p.expectServer(lanFailover, p.n2)

		p.n1.Kill()
		p.must(p.n1.Start())
		p.expectServer(30*time.Second, p.n2)
		for range 4 {
			rack.SetUplink(true)
			time.Sleep(2 * time.Second)
			rack.SetUplink(false)
			time.Sleep(4 * time.Second)
		}
		p.expectStarts(1)

		rack.SetUplink(true)
		p.expectServer(10*time.Second, p.n1)
	})
}

func TestStandbyRackLosesUplink(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := newLANPair(t)
		p.startWithRack(p.n2).SetUplink(false)
		p.expectServer(20*time.Second, p.n1)
		p.expectStarts(0)
		const want = "the gateway 192.0.2.254 does not respond on eth0"
		if status, _ := p.n2.status(); !strings.Contains(status, want) {
			t.Errorf("the status of n2 is\n%s\nwant %q in it", status, want)
		}
	})
}

func TestGatewayDeadForAll(t *testing.T) {
	Run(t, func(t *testing.T) {
		p := newLANPair(t)
		p.startWithRack(p.n1)
		for length := 700 * time.Millisecond; length < 8*time.Second; length += 730 * time.Millisecond {
			p.Router.PowerOff()
			time.Sleep(length)
			p.Router.PowerOn()
			time.Sleep(length)
		}
		p.Router.PowerOff()
		time.Sleep(10 * time.Second)
		p.expectStarts(0)

		p.n1.Uplink.SetState(platformtest.DeadPort) // the neighbor still shows a dead port
		time.Sleep(lanFailover)
		p.expectStarts(1)
	})
}

// startWithVLANs starts the pair with one service in each VLAN, and returns the links of n1.
func (p *lanPair) startWithVLANs(count int) (trunk []*platformtest.Link) {
	p.services = nil
	for vlan := range byte(count) {
		n := p.AddNetwork(netip.AddrFrom4([4]byte{10, 9, vlan, 0}).String())
		trunk = append(trunk, n.Connect(p.n1.Host, 1))
		n.Connect(p.n2.Host, 2)
		p.n1.Host.Reach(n.Router())
		name := fmt.Sprint("s", vlan)
		p.services = append(p.services, &service{id: name, address: n.Address(80), definition: definition{name: name, program: programs[0]}})
	}
	for _, m := range p.servers {
		p.write(m.ConfigPath(), p.mainFile(m))
	}
	p.start()
	return trunk
}

func TestVLANsFail(t *testing.T) {
	for _, c := range []struct {
		vlans, dead int
		within      time.Duration
	}{
		{vlans: 1, dead: 1, within: lanFailover},
		{vlans: 3, dead: 3, within: lanFailover},
		{vlans: 100, dead: 100, within: lanFailover},
		{vlans: 30, dead: 1, within: 7 * time.Second},
		{vlans: 20, dead: 10, within: 30 * time.Second},
	} {
		t.Run(fmt.Sprint(c.dead, " of ", c.vlans), func(t *testing.T) {
			Run(t, func(t *testing.T) {
				p := newLANPair(t)
				for _, l := range p.startWithVLANs(c.vlans)[:c.dead] {
					l.SetState(platformtest.DeadPort)
				}
				began := time.Now()
				for _, svc := range p.services[:c.dead] {
					for !p.n2.Host.Announces(svc.address) {
						if time.Since(began) > c.within {
							t.Fatalf("%s is not on n2, want that within %v", svc.name, c.within)
						}
						time.Sleep(50 * time.Millisecond)
					}
				}
				t.Log("the failover took", time.Since(began))
				time.Sleep(5 * time.Second)
				p.expectStarts(c.dead)
			})
		})
	}
}

// Without a gateway, the node that the clients have found first keeps them.
func TestStandbyWhosePortReturnsFirstKeepsTheService(t *testing.T) {
	for _, outage := range []time.Duration{6 * time.Second, 7 * time.Second} {
		runCase(t, outage.String(), func(t *testing.T) {
			s := newSite(t, Features{NoGateway: true, Tolerance: 3 * time.Second})
			client := s.World.AddHost("neighbor")
			s.LAN.Connect(client, 50)
			s.setUp()
			address := s.services[0].address
			client.Reach(address)
			time.Sleep(10 * time.Second)
			holder, standby := s.servers[0], s.servers[1]
			if standby.Host.Announces(address) {
				holder, standby = standby, holder
			}
			holder.Uplink.SetState(platformtest.DeadPort)
			standby.Uplink.SetState(platformtest.DeadPort)
			time.Sleep(outage)
			standby.Uplink.SetState(platformtest.LinkUp)
			time.Sleep(3 * time.Second)
			holder.Uplink.SetState(platformtest.LinkUp)
			time.Sleep(10 * time.Second)
			if !standby.Host.Announces(address) {
				t.Errorf("%s has lost the address, want it to keep it", standby.name)
			}
		})
	}
}
