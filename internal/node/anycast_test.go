package node_test

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// anycastCluster is one core, and the instance records of its peers. All nodes serve all services.
type anycastCluster struct {
	*node.Node
	now   node.Now
	specs []service.Spec
	peers []medium.Record
}

func newAnycastCluster(nodes, services int) *anycastCluster {
	c := &anycastCluster{now: node.Now{Boot: time.Hour, Wall: wallStart}}
	var set medium.Node
	for k := range services {
		s := testSpec(fmt.Sprint("s", k))
		s.Addresses, s.Primitives = []netip.Addr{netip.AddrFrom4([4]byte{10, 71, byte(k >> 8), byte(k)})}, [service.NumPrimitives]bool{}
		s.Anycast, s.HasCheck, s.CheckInterval = 1, true, time.Second
		c.specs = append(c.specs, s)
		set.Instances, set.InstanceSet = set.Instances+1, medium.AddToSet(set.InstanceSet, s.Name)
	}
	c.Node = node.New(c.now, node.Options{Name: "n1", RouterID: crowdSelf, Seed: 1, Services: c.specs})
	inputs := []node.Input{node.Medium{Event: medium.Links{Full: []routerid.ID{crowdRouter}}}, node.Medium{Event: crowd{others: nodes - 1}.reach(true)}}
	for k := range nodes - 1 {
		r := medium.Record{Author: crowdVictim + routerid.ID(k), Nonce: 7, Version: medium.Version{Incarnation: 1, Counter: 1}}
		r.Node = &medium.Node{Name: fmt.Sprint("m", k), Flags: medium.Settled, Instances: set.Instances, InstanceSet: set.InstanceSet}
		inputs = append(inputs, node.Medium{Event: medium.Seen{Record: r}})
		for _, s := range c.specs {
			r.Node, r.Instance = nil, &medium.Instance{
				Service: s.Name, Addresses: s.Addresses, State: service.Started, Flags: medium.Announced, Health: service.Up,
				CheckInterval: time.Second, DeadAfter: 7 * time.Second, Anycast: medium.Anycast{Min: 1},
			}
			c.peers, inputs = append(c.peers, r), append(inputs, node.Medium{Event: medium.Seen{Record: r}})
		}
	}
	c.Step(c.now, append(inputs, node.Medium{Event: medium.Up{}})...)
	for range 12 {
		c.now.Boot += time.Second
		c.Step(c.now, append(c.feedback(), c.checks(service.Up)...)...)
	}
	return c
}

// feedback returns the echoes and routing results for the current output.
func (c *anycastCluster) feedback() (inputs []node.Input) {
	o := c.Output()
	for _, r := range o.Records {
		inputs = append(inputs, node.Medium{Event: medium.Seen{Record: r}})
	}
	for name, w := range o.Routes {
		inputs = append(inputs, node.Routed{Service: name, Route: node.Route{Owned: true, Announced: w.Announce}})
	}
	return inputs
}

func (c *anycastCluster) checks(h service.Health) (inputs []node.Input) {
	for _, s := range c.specs {
		inputs = append(inputs, node.Checked{Service: s.Name, Health: h, Last: h})
	}
	return inputs
}

// TestAnycastEchoInBatch: the echo of a drain counts even if it arrives with an input that leaves the record as it is,
// and so causes no further echo.
func TestAnycastEchoInBatch(t *testing.T) {
	c := newAnycastCluster(3, 1)
	if _, err := c.Command(c.now, node.Command{Verb: node.Drain}); err != nil {
		t.Fatal(err)
	}
	c.Step(c.now, append(c.feedback(), node.Routed{Service: "s0", Route: node.Route{Owned: true, Announced: true, Err: "not renewed"}})...)
	c.Output()
	c.now.Boot += time.Second
	c.Step(c.now, node.Tick{})
	if state, _ := c.State("s0"); state != service.Stopping {
		t.Errorf("the drained instance is %s", state)
	}
}

// BenchmarkAnycastChecksFail is the time for one node to process the failure of 300 services on all of 32 nodes, if
// each record arrives in a step of its own.
func BenchmarkAnycastChecksFail(b *testing.B) {
	for b.Loop() {
		b.StopTimer()
		c := newAnycastCluster(32, 300)
		b.StartTimer()
		c.Step(c.now, c.checks(service.Down)...)
		c.Step(c.now, c.feedback()...)
		for _, r := range c.peers {
			failing := *r.Instance
			failing.Health, failing.Anycast.Yield = service.Down, medium.YieldUnhealthy
			r.Instance, r.Version.Counter = &failing, 2
			c.Step(c.now, node.Medium{Event: medium.Seen{Record: r}})
			c.Output()
		}
	}
}
