package linkwatch

import (
	"net/netip"
	"testing"
	"time"

	"srr/internal/base/routerid"
)

// All VLANs of a trunk fail at once.
func TestBudget(t *testing.T) {
	var all []*Watch
	for vlan := range byte(20) {
		at := func(host byte) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, vlan, host}) }
		w := New(0)
		w.Assign(time.Second, Assignment{Subnets: []netip.Prefix{netip.PrefixFrom(at(0), 24)}, Held: map[routerid.ID][]netip.Addr{2: {at(80)}}})
		w.Recall([]netip.Addr{at(1), at(2), at(3)})
		all = append(all, w)
	}
	var b Budget
	perSecond := map[time.Duration]int{}
	for now := time.Second; now < 2*time.Minute; {
		now = b.Step(now, time.Second, all, func(int, Probe) { perSecond[now.Truncate(time.Second)]++ })
	}
	for second, count := range perSecond {
		if count >= 15 {
			t.Errorf("%d probes in second %v", count, second)
		}
	}
	for vlan, w := range all {
		if !w.State(2*time.Minute, 2).Silent {
			t.Errorf("VLAN %d is not found silent", vlan)
		}
	}
}

// The even VLANs are on a dead port, and the odd ones on a port that works.
func TestVerdictExtendsToOnePort(t *testing.T) {
	const faultAt = 20 * time.Second
	var all []*Watch
	for vlan := range byte(40) {
		neighbor := netip.AddrFrom4([4]byte{10, 0, vlan, 1})
		w := New(0)
		w.Assign(time.Second, Assignment{MAC: MAC{2, vlan % 2}, Subnets: []netip.Prefix{netip.PrefixFrom(neighbor, 24)}, Heard: true})
		w.Recall([]netip.Addr{neighbor})
		all = append(all, w)
	}
	var b Budget
	now := time.Second
	respond := func(vlan int, p Probe) {
		if now < faultAt || vlan%2 == 1 {
			all[vlan].Observe(now, Packet{MAC: MAC{4}, Sender: p.Target, Reply: true, Direct: true})
		}
	}
	for now < faultAt+3*time.Second {
		now = b.Step(now, time.Second, all, respond)
	}
	for vlan, w := range all {
		if got, want := w.State(now, 0).Dead, vlan%2 == 0; got != want {
			t.Errorf("VLAN %d is dead: %t, want %t", vlan, got, want)
		}
	}
}
