package protocol

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"srr/internal/base/seedtest"
	"srr/internal/medium"
	"srr/internal/node"
	"srr/internal/service"
)

// balancer is a host whose srrd has a virtual IP with a ranking check, on top of its medium.
type balancer struct {
	*host
	spec    service.Spec
	node    *node.Node
	facts   []node.Input
	healthy bool
	offAt   time.Duration
	route   node.Route
	want    node.CheckWant
	checkAt time.Duration // 0: no check runs
	version uint64        // of the output that was applied
}

func (b *balancer) boot(w *world) {
	w.start(b.host)
	*b = balancer{host: b.host, spec: b.spec, healthy: b.healthy}
	b.told = func(e medium.Event) { b.facts = append(b.facts, node.Medium{Event: e}) }
	b.node = node.New(clock(w), node.Options{
		Cluster: "main", Name: b.id.String(), RouterID: b.id, Direct: true, Seed: w.random.Uint64(),
		Boot: medium.BootID{byte(w.random.Uint32()), byte(w.random.Uint32()), 1}, Services: []service.Spec{b.spec},
	})
}

func clock(w *world) node.Now { return node.Now{Boot: w.now, Wall: time.Unix(1e9, 0).Add(w.now)} }

// step does what the daemon's loop does. Addresses are set at once.
func (b *balancer) step(w *world) {
	if b.checkAt != 0 && w.now >= b.checkAt {
		health := service.Down
		if b.healthy && (b.spec.OnStandby || b.route.Owned) {
			health = service.Up
		}
		b.facts, b.checkAt = append(b.facts, node.Checked{Service: "vip", Health: health, Last: health}), w.now+b.spec.CheckInterval
	}
	if b.facts == nil && w.now < b.node.Deadline() {
		return
	}
	b.node.Step(clock(w), b.facts...)
	b.facts = nil
	o := b.node.Output()
	if o.Version == b.version {
		return
	}
	r, owned := o.Routes["vip"]
	if route := (node.Route{Owned: owned, Announced: r.Announce, Unreached: b.route.Unreached}); route != b.route {
		b.route, b.facts = route, []node.Input{node.Routed{Service: "vip", Route: route}}
	}
	if want, runs := o.Checks["vip"]; !runs {
		b.checkAt = 0
	} else if b.checkAt == 0 || want != b.want {
		b.want, b.checkAt = want, w.now+time.Millisecond
	}
	b.core.Set(o.Records)
	b.version, b.due = o.Version, true
}

// TestHealthyHolder: at rest one node announces the address, and it is healthy if any is. With a required check no node
// need have it while all checks fail.
func TestHealthyHolder(t *testing.T) {
	for seed := range seedtest.Count(*seeds / 4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := newWorld(t, seed, 2+int(seed%2))
			check := []service.StandbyCheck{{OnStandby: true}, {WithAddresses: true}, {OnStandby: true, Required: true}}[seed%3]
			check.Ranked = true
			var all []*balancer
			for _, h := range w.hosts {
				b := &balancer{host: h, spec: service.Spec{
					Name: "vip", Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.80")}, OnLAN: true, DeadAfter: 7 * time.Second,
					Preference: 100 + w.random.IntN(2), Checking: service.Checking{HasCheck: true, CheckInterval: time.Second, StandbyCheck: check},
				}}
				b.boot(w)
				all = append(all, b)
			}
			for range 3 {
				for range 5 {
					disturb(w, all)
					runBalancers(w, all, time.Duration(w.random.IntN(1<<w.random.IntN(12)))*time.Millisecond)
				}
				runBalancers(w, all, 12*time.Second)
				on := slices.DeleteFunc(slices.Clone(all), func(b *balancer) bool { return !b.on })
				someHealthy := slices.ContainsFunc(on, func(b *balancer) bool { return b.healthy })
				due := someHealthy || len(on) > 0 && !check.Required
				holders := slices.DeleteFunc(on, func(b *balancer) bool { return !b.route.Announced })
				if len(holders) > 1 || due && len(holders) == 0 || someHealthy && !holders[0].healthy {
					for _, b := range all {
						e, _ := b.node.Explain(clock(w), b.spec.Unit())
						t.Logf("%s: on %t, healthy %t, %+v: %+v", b.id, b.on, b.healthy, b.route, e.Members)
					}
					t.Fatalf("%+v at %v: %d holders; a node is healthy: %t", check, w.now, len(holders), someHealthy)
				}
			}
		})
	}
}

func disturb(w *world, all []*balancer) {
	switch b := all[w.random.IntN(len(all))]; {
	case !b.on:
		// A host that is back before its peers have missed it is taken for a clone, which they wait for.
		runBalancers(w, all, b.offAt+4*interval-w.now)
		b.boot(w)
	case w.random.IntN(5) == 0 && slices.ContainsFunc(all, func(o *balancer) bool { return o != b && o.on && o.node.Self().GateOpen }):
		b.on, b.core, b.offAt = false, nil, w.now
	default:
		b.healthy = !b.healthy
	}
}

func runBalancers(w *world, all []*balancer, length time.Duration) {
	for end := w.now + length; w.now < end; w.run(time.Millisecond) {
		for _, b := range all {
			if b.on {
				b.step(w)
			}
		}
	}
}
