package node_test

import (
	"fmt"
	"net/netip"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// crowd is a large cluster in which three nodes offer each service: the first runs it, the
// second is next. The node under test offers the first services, and is next to the node that
// will be lost for the first of those.
type crowd struct {
	others   int // nodes beside the one under test
	services int // in the cluster
	offered  int // by the node under test
	lost     int // that run on the node that is lost
}

const (
	crowdSelf   routerid.ID = 0x0a000001
	crowdVictim routerid.ID = 0x0a010000 // the others follow
	crowdRouter routerid.ID = 0x0a0000fe
)

// nodesOf are the three that offer a service, best first.
func (c crowd) nodesOf(k int) (ids [3]routerid.ID) {
	for place := range ids {
		ids[place] = crowdVictim + 1 + routerid.ID((k+place)%(c.others-1))
	}
	switch {
	case k < c.lost:
		ids[0], ids[1] = crowdVictim, crowdSelf
	case k < c.offered:
		ids[k%3] = crowdSelf
	}
	return ids
}

// reach has all routers, or all but the one that is lost.
func (c crowd) reach(withVictim bool) medium.Reachable {
	m := reach(crowdRouter)
	for k := range c.others {
		m[crowdVictim+routerid.ID(k)] = m[crowdRouter]
	}
	if !withVictim {
		delete(m, crowdVictim)
	}
	return medium.Reachable{Routers: m}
}

// said returns the services of the node under test, and the records that its peers flood.
func (c crowd) said() (specs []service.Spec, records []medium.Record) {
	say := func(id routerid.ID, r medium.Record) {
		r.Author, r.Nonce, r.Version = id, 7, medium.Version{Incarnation: 1, Counter: uint64(len(records) + 1)}
		records = append(records, r)
	}
	for k := range c.others {
		say(crowdVictim+routerid.ID(k), medium.Record{Node: &medium.Node{Name: fmt.Sprintf("m%d", k), Flags: medium.Settled}})
	}
	for k := range c.services {
		for place, id := range c.nodesOf(k) {
			// Each record has a name and addresses of its own, as it has when it was decoded.
			name, addresses := fmt.Sprintf("s%d", k), []netip.Addr{netip.AddrFrom4([4]byte{10, 71, byte(k >> 8), byte(k)})}
			preference := 300 - 100*place
			if id == crowdSelf {
				s := testSpec(name)
				s.Addresses, s.Preference, s.Primitives = addresses, preference, [service.NumPrimitives]bool{}
				specs = append(specs, s)
				continue
			}
			b := &medium.Instance{Service: name, Addresses: addresses, State: service.Stopped, Preference: preference, DeadAfter: 7 * time.Second}
			if place == 0 {
				b.State, b.Flags, b.Claim = service.Started, medium.Announced, 1
			}
			records[id-crowdVictim].Node.Instances++
			records[id-crowdVictim].Node.InstanceSet = medium.AddToSet(records[id-crowdVictim].Node.InstanceSet, name)
			say(id, medium.Record{Instance: b})
		}
	}
	return specs, records
}

// join returns the node under test in steady state: joined, and running its share.
func (c crowd) join() (*node.Node, node.Now) {
	now := node.Now{Boot: time.Hour, Wall: wallStart}
	specs, records := c.said()
	n := node.New(now, node.Options{Name: "n1", RouterID: crowdSelf, Seed: 1, Services: specs})
	facts := []node.Input{node.Medium{Event: medium.Links{Full: []routerid.ID{crowdRouter}}}, node.Medium{Event: c.reach(true)}}
	for _, r := range records {
		facts = append(facts, node.Medium{Event: medium.Seen{Record: r}})
	}
	n.Step(now, append(facts, node.Medium{Event: medium.Up{}})...)
	for range 12 {
		now.Boot += time.Second
		facts = facts[:0]
		o := n.Output()
		for _, r := range o.Records {
			facts = append(facts, node.Medium{Event: medium.Seen{Record: r}})
		}
		for name, w := range o.Routes {
			facts = append(facts, node.Routed{Service: name, Route: node.Route{Owned: true, Announced: w.Announce}})
		}
		n.Step(now, facts...)
		n.TakeSaves()
		n.TakeEvents()
	}
	n.Output()
	return n, now
}

// inState counts the services that an output reports in a state.
func inState(o node.Output, s service.State) (count int) {
	for _, r := range o.Records {
		if r.Instance != nil && r.Instance.State == s {
			count++
		}
	}
	return count
}

// threadTime is the processor time of the calling thread.
func threadTime(tb testing.TB) time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &t); err != nil {
		tb.Fatal(err)
	}
	return time.Duration(t.Nano())
}

// BenchmarkNodeLossInCrowd is the time to decide after the loss of one of 200 other nodes, with 10,000
// services in the cluster: from the fact to the output that wants here all that it ran. An even share
// is to offer 150 services and to run 50. Unlike ns/op, cpu-ms/op does not count what else the
// machine does. Each round makes its cluster anew, so give it -benchtime 20x.
func BenchmarkNodeLossInCrowd(b *testing.B) {
	for _, c := range []crowd{
		{200, 10_000, 150, 50},
		{200, 10_000, 1000, 50},
		{200, 10_000, medium.MaxInstances, 50},
		{200, 10_000, 1000, 1000},
		{200, 10_000, medium.MaxInstances, medium.MaxInstances},
	} {
		b.Run(fmt.Sprintf("offers=%d/takes=%d", c.offered, c.lost), func(b *testing.B) {
			runtime.LockOSThread()
			defer runtime.UnlockOSThread()
			var took time.Duration
			for b.Loop() {
				b.StopTimer()
				n, now := c.join()
				loss := node.Medium{Event: c.reach(false)}
				runtime.GC() // collect the garbage of the setup
				b.StartTimer()
				began := threadTime(b)
				o := decideLoss(n, now, loss)
				took += threadTime(b) - began
				if got := inState(o, service.Starting); got != c.lost {
					b.Fatalf("%d services are starting, want %d", got, c.lost)
				}
			}
			b.ReportMetric(took.Seconds()*1000/float64(b.N), "cpu-ms/op")
		})
	}
}

// decideLoss is the measured code, in one function for `go tool pprof -focus`.
func decideLoss(n *node.Node, now node.Now, loss node.Input) node.Output {
	n.Step(now, loss)
	return n.Output()
}

// liveHeap is how many bytes are in use.
func liveHeap() float64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc)
}

// TestMemoryIsLinear: a service costs as much memory in a cluster of 200 nodes and 10,000 services as in
// one of an eighth of both. What is kept for each pair of a node and a service would cost eight times
// as much. Maps grow by doubling, so it is not quite the same.
func TestMemoryIsLinear(t *testing.T) {
	var first float64
	for _, part := range []int{8, 4, 2, 1} {
		c := crowd{others: 200 / part, services: 10_000 / part, offered: 1000 / part, lost: 48 / part}
		before := liveHeap()
		n, now := c.join()
		kept := liveHeap() - before
		each := kept / float64(c.services)
		t.Logf("%d nodes, %d services: %.1f MB, %.0f bytes for each", c.others, c.services, kept/1e6, each)
		if first == 0 {
			first = each
		}
		if each > 1.3*first {
			t.Errorf("a service costs %.0f bytes among %d, and %.0f in the smallest cluster", each, c.services, first)
		}
		if as := n.Alarms(); len(as) > 0 {
			t.Errorf("alarms: %v", as)
		}
		if got := inState(decideLoss(n, now, node.Medium{Event: c.reach(false)}), service.Starting); got != c.lost {
			t.Errorf("%d services are starting, want %d", got, c.lost)
		}
	}
}

// BenchmarkTakeOver is all that the core does until 1,000 addresses of a lost node are announced here.
// Each fact is a step of its own, as it is at worst, and an output is made after each kind of them.
func BenchmarkTakeOver(b *testing.B) {
	c := crowd{others: 3, services: 1000, offered: 1000, lost: 1000}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var took time.Duration
	for b.Loop() {
		b.StopTimer()
		n, now := c.join()
		b.StartTimer()
		began := threadTime(b)
		o := takeOver(n, now, node.Medium{Event: c.reach(false)})
		took += threadTime(b) - began
		for name, w := range o.Routes {
			if !w.Announce {
				b.Fatalf("%s is not announced", name)
			}
		}
		if got := inState(o, service.Started); got != c.lost {
			b.Fatalf("%d services are started, want %d", got, c.lost)
		}
	}
	b.ReportMetric(took.Seconds()*1000/float64(b.N), "cpu-ms/op")
}

// takeOver echoes the claims, then owns the addresses, then announces them.
func takeOver(n *node.Node, now node.Now, loss node.Input) node.Output {
	for _, r := range decideLoss(n, now, loss).Records {
		n.Step(now, node.Medium{Event: medium.Seen{Record: r}})
	}
	for range 2 {
		for name, w := range n.Output().Routes {
			n.Step(now, node.Routed{Service: name, Route: node.Route{Owned: true, Announced: w.Announce}})
		}
	}
	return n.Output()
}
