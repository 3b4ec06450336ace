package linkwatch

import (
	"net/netip"
	"testing"
	"time"

	"srr/internal/base/routerid"
)

var (
	own, vip, client = netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.80"), netip.MustParseAddr("192.0.2.10")
	macs             = map[netip.Addr]MAC{vip: {2, 1}, client: {2, 2}}
)

const other = routerid.ID(2)

// bench is a watch on a LAN where the hosts in up respond.
type bench struct {
	*Watch
	now    time.Duration
	next   Assignment
	up     map[netip.Addr]bool
	probes int
}

func newBench(patience time.Duration, standby bool) *bench {
	b := &bench{Watch: New(patience), now: time.Hour, up: map[netip.Addr]bool{client: true, vip: standby}}
	b.next = Assignment{Subnets: []netip.Prefix{netip.PrefixFrom(vip, 24)}, Own: []netip.Addr{own}, Services: map[netip.Addr]bool{vip: true}}
	if standby {
		b.next.Held = map[routerid.ID][]netip.Addr{other: {vip}}
	}
	b.Assign(b.now, b.next)
	b.Recall([]netip.Addr{client})
	return b
}

func (b *bench) run(length time.Duration) State {
	b.Assign(b.now, b.next)
	for end := b.now + length; b.now < end; b.now += 10 * time.Millisecond {
		for _, p := range b.step(b.now, time.Second-b.now%time.Second, searchWidth) {
			b.probes++
			if b.up[p.Target] {
				b.Observe(b.now, Packet{MAC: macs[p.Target], Sender: p.Target, Reply: true, Direct: true})
			}
		}
	}
	if b.next.Held == nil {
		return b.State(b.now, 0)
	}
	return b.State(b.now, other)
}

func TestOneProbeASecondAtRest(t *testing.T) {
	for _, standby := range []bool{false, true} {
		b := newBench(0, standby)
		if s := b.run(time.Minute); s != (State{}) || b.probes != 60 {
			t.Errorf("standby %t: %d probes, %+v", standby, b.probes, s)
		}
	}
}

func TestSilenceAloneIsNoVerdict(t *testing.T) {
	b := newBench(0, false)
	b.run(5 * time.Second)
	clear(b.up)
	if s := b.run(time.Minute); !s.Silent || s.Dead || s.Neighbors[0] != client || b.probes > 90 {
		t.Fatalf("after %d probes: %+v", b.probes, s)
	}
	b.next.Heard = true
	if s := b.run(time.Second); !s.Dead {
		t.Fatalf("another node gets responses: %+v", s)
	}
	b.next.Heard = false
	if s := b.run(time.Minute); !s.Dead {
		t.Fatalf("the verdict has not outlasted its witness: %+v", s)
	}
	b.up[client] = true
	if s := b.run(1100 * time.Millisecond); s != (State{Unconfirmed: true}) {
		t.Fatalf("after the repair: %+v", s)
	}
}

// The only known neighbor has left, and another node knows a different one.
func TestHintsPreventAFalseVerdict(t *testing.T) {
	b := newBench(0, false)
	b.run(5 * time.Second)
	hint := netip.MustParseAddr("192.0.2.11")
	b.up = map[netip.Addr]bool{hint: true}
	b.run(time.Minute)
	b.next.Heard = true
	b.next.Hints.Add(netip.MustParseAddr("203.0.113.1"), own, hint)
	if s := b.run(20 * time.Millisecond); s.Silent {
		t.Errorf("%+v", s)
	}
}

func TestStalls(t *testing.T) {
	b := newBench(3*time.Second, true)
	b.run(5 * time.Second)
	clear(b.up)
	b.next.Heard = true
	if s := b.run(3900 * time.Millisecond); s.Silent || s.Split {
		t.Errorf("within the tolerance: %+v", s)
	}
	b.now += time.Minute // of this process
	if s := b.run(10 * time.Millisecond); s.Dead || s.Split {
		t.Errorf("after a stall: %+v", s)
	}
	if s := b.run(3 * time.Second); !s.Dead || !s.Split {
		t.Errorf("later: %+v", s)
	}
}

// A switch that isolates its ports lets the gateway respond, but never the holder.
func TestIsolatedPorts(t *testing.T) {
	b := newBench(0, true)
	b.up[vip] = false
	if s := b.run(time.Minute); s.Silent || s.Split || s.Unconfirmed {
		t.Errorf("%+v", s)
	}
}

func TestAnotherVLANIsNoEvidence(t *testing.T) {
	b := newBench(0, false)
	b.run(5 * time.Second)
	clear(b.up)
	for range 10 {
		b.Observe(b.now, Packet{MAC: MAC{2, 9}, Sender: netip.MustParseAddr("203.0.113.9"), Reply: true, Direct: true})
		b.Observe(b.now, Packet{MAC: macs[client], Sender: client, Target: vip}) // a port that only receives
		b.run(300 * time.Millisecond)
	}
	if s := b.run(0); !s.Silent {
		t.Errorf("%+v", s)
	}
}

func TestStandbyWithoutAddressProvesTheLink(t *testing.T) {
	b := newBench(0, false)
	clear(b.up)
	for range 30 {
		b.Observe(b.now, Packet{MAC: MAC{2, 3}, Target: vip, Direct: true})
		if s := b.run(time.Second); s.Silent {
			t.Fatalf("%+v", s)
		}
	}
	if b.probes > 0 {
		t.Errorf("%d needless probes", b.probes)
	}
}

// The port is moved to a VLAN in which the client has another interface.
func TestReplyFromAnotherInterface(t *testing.T) {
	b, second := newBench(0, false), MAC{2, 99}
	b.next.OnOtherLink = func(m MAC) bool { return m == second }
	b.run(3 * time.Second)
	first := macs[client]
	defer func() { macs[client] = first }()
	macs[client] = MAC{2, 98} // it was replaced
	if s := b.run(3 * time.Second); s.Silent {
		t.Errorf("after a new MAC address: %+v", s)
	}
	macs[client] = second
	if s := b.run(3 * time.Second); !s.Silent {
		t.Errorf("in the other VLAN: %+v", s)
	}
	holder := macs[vip]
	defer func() { macs[vip] = holder }()
	macs[vip], b.up[vip], b.next.Held = second, true, map[routerid.ID][]netip.Addr{other: {vip}}
	if s := b.run(5 * time.Second); !s.Unconfirmed {
		t.Errorf("after a failover to that host: %+v", s)
	}
}

func TestLinkLocalNeighborIsALastResort(t *testing.T) {
	router, host := netip.MustParseAddr("fe80::1"), netip.MustParseAddr("2001:db8::10")
	w := New(0)
	w.Assign(time.Second, Assignment{Subnets: []netip.Prefix{netip.PrefixFrom(host, 64)}})
	w.Recall([]netip.Addr{router})
	if w.foreign(router) {
		t.Error("the only neighbor does not count")
	}
	w.Recall([]netip.Addr{host})
	if probes := w.step(time.Second, time.Second, searchWidth); len(probes) != 1 || probes[0].Target != host {
		t.Errorf("probes %v, want one for %s", probes, host)
	}
}

// In a routed cloud, no host responds on the link.
func TestLinkThatHasNeverResponded(t *testing.T) {
	b := newBench(0, true)
	clear(b.up)
	if s := b.run(2 * time.Second); !s.Unconfirmed {
		t.Errorf("the state is %+v, want Unconfirmed until the other nodes have reported", s)
	}
	if s := b.run(4 * time.Second); s.Unconfirmed {
		t.Errorf("the state is %+v, want no obstacle to a failback", s)
	}
}

// In a private VLAN, a router replies for the holder with its own MAC address.
func TestProxyIsAThirdHost(t *testing.T) {
	holder := macs[vip]
	defer func() { macs[vip] = holder }()
	macs[vip] = macs[client]
	b := newBench(0, true)
	b.next.Silent = true
	if s := b.run(3 * time.Second); s.Heard {
		t.Errorf("the state is %+v, want no evidence from an address that may be the holder's", s)
	}
	b.next.Hints.Add(client)
	if s := b.run(100 * time.Millisecond); !s.Heard {
		t.Errorf("the state is %+v, want Heard for a neighbor of the holder", s)
	}
}
