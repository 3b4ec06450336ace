package network

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"

	"srr/internal/base/clock"
	"srr/internal/base/safepath"
	"srr/internal/medium"
	"srr/internal/routing/lan"
	"srr/internal/routing/uplink"
)

// This file tests the gateways and the routing session. paths.go applies the verdicts.

const (
	// lookUpAllEvery is how often the links without a gateway of their own are looked up. There may be hundreds.
	lookUpAllEvery = 10 * time.Second
	sessionTimeout = 2 * time.Second
	// After TestPath, the gateway is probed at hurryInterval for hurryFor.
	hurryInterval = 200 * time.Millisecond
	hurryFor      = 1500 * time.Millisecond
)

var familyNames = [...]string{"IPv4", "IPv6"}

// uplinkWatch is the state of the gateway tests.
type uplinkWatch struct {
	testers map[lan.Origin]*uplink.Tester
	hops    map[lan.Origin][]uplink.Hop
	routers [2]routerWatch
	allAt   time.Duration // when all links were last looked up
}

// routerWatch follows the other routes of one family while its default route has failed.
type routerWatch struct {
	seenAt time.Duration // when the tables last showed a router; 0: none has outlasted the default route
	filter uplink.Filter
}

// lookUp reads the next hops of the host, and of each link with a virtual IP. After an error the last ones stay.
func (n *Network) lookUp(w *uplinkWatch) {
	before := w.hops
	w.hops = map[lan.Origin][]uplink.Hop{}
	reader := lan.NewHopReader(n.host.Interfaces, n.gateway.Load())
	read := func(o lan.Origin, from netip.Addr) {
		w.hops[o] = before[o]
		if hops, err := reader.Read(from); err == nil {
			w.hops[o] = hops
		}
	}
	readsAll := n.host.SinceBoot() >= w.allAt+lookUpAllEvery
	for _, unspecified := range []netip.Addr{netip.IPv4Unspecified(), netip.IPv6Unspecified()} {
		o := lan.OriginOf("", unspecified)
		read(o, unspecified)
		readsAll = readsAll || !slices.Equal(w.hops[o], before[o])
	}
	if readsAll {
		w.allAt = n.host.SinceBoot()
	}
	for o, from := range n.lan.Origins() {
		hops, isKnown := before[o]
		w.hops[o] = hops
		if readsAll || !isKnown || w.testers[o].HasHadRoute() {
			read(o, from)
		}
		if ofHost := w.testers[lan.Origin{Family: o.Family}]; !isKnown && len(w.hops[o]) == 0 && ofHost != nil {
			w.testers[o] = new(*ofHost) // the route may have been lost before the link got its first virtual IP
		}
	}
}

// test returns the result for each origin. A link is not tested if the route leaves by another one.
func (w *uplinkWatch) test(now, tolerance time.Duration) map[lan.Origin]uplink.Gateway {
	results := map[lan.Origin]uplink.Gateway{}
	testers := map[lan.Origin]*uplink.Tester{}
	for o, hops := range w.hops {
		if len(hops) > 0 && !o.IsLeftBy(hops) {
			continue
		}
		testers[o] = cmp.Or(w.testers[o], &uplink.Tester{})
		g := testers[o].Step(now, tolerance, hops)
		g.Reason += " (" + familyNames[o.Family] + ")"
		results[o] = g
	}
	w.testers = testers
	return results
}

// lacksRouter reports for each family whether the host could answer no client of a host route. It reads the tables only
// after the default route has failed.
func (n *Network) lacksRouter(w *uplinkWatch, gateways map[lan.Origin]uplink.Gateway) (lacks [2]bool) {
	now := n.host.SinceBoot()
	for family, number := range []int{netlink.FAMILY_V4, netlink.FAMILY_V6} {
		g := gateways[lan.Origin{Family: family}]
		hasFailed := g.WasLost || g.Test == medium.GatewaySilent
		switch r := &w.routers[family]; {
		case !hasFailed:
			*r = routerWatch{}
		case r.seenAt != 0 && now < r.seenAt+lookUpAllEvery:
		case n.host.Interfaces.HasRouter(number):
			*r = routerWatch{seenAt: now}
		case r.seenAt == 0: // the test of the default route has filtered this fault
			lacks[family] = true
		default:
			v := r.filter.Step(now, n.host.Config().Tolerance, uplink.Verdict{Answer: uplink.No})
			lacks[family] = v.Answer == uplink.No
		}
	}
	return lacks
}

// watchUplinks tests the gateways once a second.
func (n *Network) watchUplinks(ctx context.Context) {
	var w uplinkWatch
	var last paths
	var hurryUntil time.Time
	n.host.Do(func() {}) // by then the announcer has its links
	for {
		n.lookUp(&w)
		next := paths{gateways: w.test(n.host.SinceBoot(), n.host.Config().Tolerance)}
		next.noRouter = n.lacksRouter(&w, next.gateways)
		if n.lan.SetHops(w.hops) || !maps.Equal(next.gateways, last.gateways) || next.noRouter != last.noRouter {
			last = next
			n.updatePaths(func(p *paths) {
				p.gateways = next.gateways
				p.noRouter = next.noRouter
			})
		}
		pause := clock.Until(uplink.TestInterval)
		if g := n.gateway.Load(); g != nil && time.Now().Before(hurryUntil) {
			g.Ask(true)
			pause = hurryInterval
		}
		select {
		case <-time.After(pause):
		case <-n.pathDoubted:
			hurryUntil = time.Now().Add(hurryFor)
			n.lan.ProbeLinks()
		case <-ctx.Done():
			return
		}
	}
}

// TestPath makes this node test its links and its gateway at once. It does not block, and is safe for concurrent use.
func (n *Network) TestPath() { wake(n.pathDoubted) }

// watchSession runs routing.check once a second.
func (n *Network) watchSession(ctx context.Context) {
	var filter uplink.Filter
	var last uplink.Verdict
	for {
		v := n.checkSession(ctx)
		v = filter.Step(n.host.SinceBoot(), n.host.Config().Tolerance, v)
		if v != last && ctx.Err() == nil {
			last = v
			n.updatePaths(func(p *paths) { p.session = v })
		}
		if !clock.Pause(ctx, clock.Until(time.Second)) {
			return
		}
	}
}

func (n *Network) checkSession(ctx context.Context) uplink.Verdict {
	c := n.host.Config()
	if len(c.Routing.Check) == 0 {
		return uplink.Verdict{}
	}
	ctx, cancel := clock.WithTimeout(ctx, sessionTimeout+c.Tolerance)
	defer cancel()
	err := n.host.RunRoutingCheck(ctx, c.Routing.Check)
	switch {
	case err == nil: // A filter may still drop the route, which only the probes can show.
		return uplink.Verdict{Reason: "routing.check succeeds"}
	case ctx.Err() != nil:
		return uplink.Verdict{Answer: uplink.No, Reason: "routing.check has timed out"}
	case safepath.Program(c.Routing.Check[0]) != nil: // loading the configuration warns of that
		return uplink.Verdict{Reason: "the routing session is not tested: " + err.Error()}
	}
	return uplink.Verdict{Answer: uplink.No, Reason: "routing.check fails: " + err.Error()}
}

func (n *Network) updatePaths(change func(*paths)) {
	n.host.Do(func() {
		change(&n.paths)
		n.opt.RouteAgain()
	})
}
