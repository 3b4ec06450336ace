package frr

import (
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"srr/internal/base/clock"
	"srr/internal/frr/redistribution"
	"srr/internal/routing"
)

const (
	line = "redistribute connected metric 1000 metric-type 2 route-map SRR"
	// foreign permits 10.71.100.2 alone.
	foreign = "router ospf\n redistribute connected route-map OPS\nexit\nip prefix-list OPS seq 5 permit 10.71.100.2/32\nroute-map OPS permit 10\n match ip address prefix-list OPS\nexit\n"
)

func TestRedistributionTakenAway(t *testing.T) {
	x := newTested(t, "10.71.100.1")
	look := func() {
		t.Helper()
		x.recheck()
		if !x.sync.busy {
			t.Fatal("ospfd is not looked at")
		}
		x.work()
	}
	told := &announcement{set: redistribution.LowestMetric, sure: true}
	x.metrics.byAddr = map[netip.Addr]*announcement{netip.MustParseAddr("10.71.100.1"): told}

	x.recheck()
	if x.sync.busy {
		t.Fatal("ospfd is told before there is one")
	}
	x.begin()
	told.sure = true
	from := x.metrics.from
	look()
	if !x.server.has(line) || len(x.heard.taken) > 0 || !told.had || x.metrics.from != from {
		t.Fatalf("nothing was taken away: %v, %+v", x.heard.taken, x.metrics)
	}

	x.server.set("router ospf\n")
	look()
	if !x.server.has(line) || len(x.heard.taken) != 1 || told.sure || x.metrics.from == from {
		t.Errorf("taken away: %v, %+v", x.heard.taken, x.metrics)
	}
	x.server.set("router ospf\n")
	x.server.setUnwell(true)
	look()
	x.server.setUnwell(false)
	look()
	if !x.server.has(line) || len(x.heard.taken) != 2 {
		t.Errorf("taken away from an ospfd that answered late: %v", x.heard.taken)
	}

	x.OSPFdStopped() // the connection to ospfd was lost, and it is the same one
	x.work()
	x.server.set("router ospf\n")
	x.begin()
	if len(x.heard.taken) != 3 {
		t.Error("taken away while srrd was not connected")
	}
	x.server.again(t)
	x.server.set("router ospf\n")
	x.begin()
	if !x.server.has(line) || len(x.heard.taken) != 3 {
		t.Errorf("another ospfd knows nothing: %v", x.heard.taken)
	}

	x.server.set("router ospf\n redistribute connected route-map OPS\n")
	look()
	if _, unable := x.says("10.71.100.1"); x.sync.done || unable == nil || !strings.Contains(unable.Error(), "route-map OPS") {
		t.Errorf("the operator's own: %v", unable)
	}
	x.sync.retry.Stop()
	x.server.set("router ospf\n")
	x.begin()
	if _, unable := x.says("10.71.100.1"); unable != nil || !x.sync.done {
		t.Errorf("mended: %v", unable)
	}

	x.server.listener.Close() // a failed routine check reports no fault
	look()
	if _, fault := x.Ready(); fault != nil || !x.sync.done {
		t.Errorf("no answer: %v", fault)
	}
}

// says returns the state of a prepared address.
func (x *tested) says(addr string) (asking bool, unable error) {
	s := x.set(slices.Collect(maps.Values(x.wants))...)[netip.MustParseAddr(addr)]
	return s.Pending, s.Unable
}

// TestOneMetricTakenAway: the lists of metrics are no part of what Ensure knows to be wanted.
func TestOneMetricTakenAway(t *testing.T) {
	x := newTested(t, "10.71.100.1", "10.71.100.2")
	x.begin()
	x.metrics.from, x.audit.busy = 0, true // skip the route audit
	var want []routing.Want
	for k, a := range []string{"10.71.100.1", "10.71.100.2"} {
		addr := netip.MustParseAddr(a)
		want = append(want, routing.Want{Addr: addr, Announce: true, Newest: true})
		an := &announcement{}
		an.claim.Step(clock.SinceBoot(), true, []uint32{uint32(999 + k)})
		x.metrics.byAddr[addr] = an
	}
	beat := func() {
		x.set(want...)
		x.SetRemote(&RemoteState{})
		x.work()
		x.work()
	}
	beat()
	all := x.server.get()
	look := func() {
		x.recheck()
		x.work()
		x.metrics.from, x.metrics.resume = 0, 0
		beat()
	}
	look()
	if x.server.get() != all || len(x.heard.taken) > 0 {
		t.Fatalf("nothing was taken away: %v\n%s", x.heard.taken, x.server.get())
	}
	const list = "ip prefix-list SRR-998 seq 5 permit 10.71.100.1/32\n"
	x.server.set(strings.Replace(all, list, "", 1))
	if x.server.has(list) {
		t.Fatal(all)
	}
	look()
	if !x.server.has(list) || len(x.heard.taken) != 1 {
		t.Errorf("taken away: %v\n%s", x.heard.taken, x.server.get())
	}
}

// TestNewAddress: an address is not reported ready before it was synced to ospfd; the result of an older sync does not
// count.
func TestNewAddress(t *testing.T) {
	x := newTested(t, "10.71.100.1")
	asking := func(addr string, want bool) {
		t.Helper()
		if got, unable := x.says(addr); got != want || unable != nil {
			t.Errorf("%s: asking %t, %v", addr, got, unable)
		}
	}
	asking("10.71.100.1", true)
	x.begin()
	asking("10.71.100.1", false)
	x.Configure(Config{}) // as a reload does
	x.work()
	x.set(prepared("10.71.100.1", "10.71.100.7")...) // while the first sync is in progress
	asking("10.71.100.7", true)
	for x.sync.busy {
		x.work()
	}
	asking("10.71.100.1", false)
	asking("10.71.100.7", false)
	if !x.server.has("10.71.100.7/32") {
		t.Error("ospfd was not told of the new address")
	}
}

// TestOneAddressRefused: the operator's own redistribution may permit some addresses and others not.
func TestOneAddressRefused(t *testing.T) {
	x := newTested(t, "10.71.100.1", "10.71.100.2")
	x.server.set(foreign)
	x.begin()
	x.sync.retry.Stop()
	_, one := x.says("10.71.100.1")
	_, two := x.says("10.71.100.2")
	if _, isConflict := errors.AsType[*redistribution.Conflict](one); !isConflict || two != nil {
		t.Errorf("not permitted: %v; permitted: %v", one, two)
	}
	if _, fault := x.Ready(); fault != nil {
		t.Errorf("ospfd as a whole: %v", fault)
	}
}
