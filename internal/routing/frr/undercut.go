package frr

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"srr/internal/doctor/frrcheck"
	"srr/internal/frr/redistribution"
	"srr/internal/medium"
	"srr/internal/routing"
)

// WhyNoUndercut returns why this node cannot or may not announce a better route than the silent members; "": it can. The
// border router of an NSSA translates a route with a metric of its own. It is safe for concurrent use.
func (a *Announcer) WhyNoUndercut(others *RemoteState, addr netip.Addr) string {
	switch {
	case a == nil || !a.redist.SetsMetrics():
		return "your own redistribution announces " + addr.String()
	case frrcheck.Closed(a.Areas()):
		return "this node is in an NSSA"
	case !others.leavesRoomToGuard(addr):
		return "the route to " + addr.String() + " has too low a metric to be undercut"
	}
	return ""
}

// leavesRoomToGuard reports whether each silent member could still go below a route that undercuts its own. It may be
// serving beyond a partition.
func (o *RemoteState) leavesRoomToGuard(addr netip.Addr) bool {
	best := HostRoute{Metric: lowestGuard + 1}
	return !slices.ContainsFunc(o.Routes[addr], func(r HostRoute) bool { return o.Silent[r.Router] && !best.Beats(r) })
}

// lingeringRivals are the metrics of the routes to an address that will not be withdrawn in a takeover. To a holder, a
// stale route is a rival like any other.
func (o *RemoteState) lingeringRivals(w routing.Want) (metrics []uint32) {
	for _, r := range o.Routes[w.Addr] {
		lingers := o.Silent[r.Router] || o.WithoutOSPF[r.Router] || r.Stale && !w.Announce
		if lingers && !r.Stub {
			metrics = append(metrics, r.Metric)
		}
	}
	return metrics
}

const (
	// guardBy is more than the step by which a successor undercuts a route.
	guardBy = 2
	// lowestGuard leaves a successor the room to undercut a route that cannot be withdrawn.
	lowestGuard = redistribution.LowestMetric + 1
	// staleFor is how long before its silence a member may have missed an LSA: a retransmission, and the detection.
	staleFor = 20 * time.Second
)

// guard keeps a holder's route below the one that a silent member may announce beyond a partition. That route arrives
// when the partition ends, and its withdrawal can be a retransmission late.
type guard struct {
	metric  uint32 // 0: none
	rivals  int    // that it is for
	until   time.Duration
	flooded uint32 // in the last step

	known      uint32 // the lowest metric that a member may take for the current one
	knownUntil time.Duration

	isRising bool // the wanted metric is higher than the flooded one
}

// isUrgent reports whether ospfd must flood the metric at once. A guard must precede the rival's route. A rise that ospfd
// floods late could coincide with the next guard, and hold that up for too long.
func (g *guard) isUrgent() bool { return g.metric != 0 || g.isRising }

// step is called once a second, and returns the highest metric to announce. flooded is the one that the routers have.
func (g *guard) step(now time.Duration, expected rivalry, flooded uint32) uint32 {
	if flooded <= g.known || now >= g.knownUntil {
		g.known = flooded
		g.knownUntil = now + staleFor
	}
	if expected != (rivalry{}) {
		g.until = now + medium.GuardLasts
	}
	// The routers would discard an LSA within MinLSArrival of the last, and get it again only after the rival's route.
	isJustFlooded := g.flooded != 0 && flooded != g.flooded
	g.flooded = flooded
	g.rivals = min(g.rivals, expected.silent)
	if !isJustFlooded {
		g.lower(expected)
	}
	if now >= g.until {
		g.metric = 0
	}
	return cmp.Or(g.metric, redistribution.BaseMetric)
}

// lower takes one step for each new rival. A partition that confirms a silence brings none.
func (g *guard) lower(expected rivalry) {
	switch {
	case expected.silent > g.rivals:
		g.metric = guardedFrom(g.known)
	case expected.isPartitioned && g.metric == 0:
		g.metric = guardedFrom(max(g.known, expected.tiesWith))
	}
	g.rivals = expected.silent
}

func guardedFrom(metric uint32) uint32 { return max(metric-guardBy, min(metric, lowestGuard)) }

// rivalry is what an address needs a guard against.
type rivalry struct {
	silent        int  // members
	isPartitioned bool // and this node is on the larger side
	// tiesWith is the last metric of the holder that this node has replaced, if its own side's routers need no lower one
	// than that holder's guard. Each side then keeps its clients until the healed link works in both directions.
	tiesWith uint32
}

func (a *Announcer) expectedRivals(now time.Duration, w routing.Want, others *RemoteState) rivalry {
	expected := rivalry{silent: len(others.Silent), isPartitioned: others.Side == medium.LargerSide}
	if expected == (rivalry{}) || !w.Newest || !a.redist.SetsMetrics() {
		return rivalry{}
	}
	for _, r := range others.Routes[w.Addr] {
		isLost := r.Router != a.RouterID && !r.Stub && !others.Up[r.Router]
		isReplaced := isLost && r.Metric == a.floodedMetric(others, w.Addr)+1
		if expected.isPartitioned && isReplaced && a.metrics.distances.isNearerThan(now, r.Router, a.LSDB) {
			expected.tiesWith = r.Metric
		}
	}
	return expected
}

// floodedMetric returns the metric of this node's route.
func (a *Announcer) floodedMetric(others *RemoteState, addr netip.Addr) uint32 {
	return min(max(a.ownMetric(others, addr), redistribution.LowestMetric), redistribution.BaseMetric)
}

// ownMetric is floodedMetric without the limits of the metrics that srrd sets.
func (a *Announcer) ownMetric(others *RemoteState, addr netip.Addr) uint32 {
	for _, r := range others.Routes[addr] {
		if r.Router == a.RouterID && !r.Stub {
			return r.Metric
		}
	}
	return redistribution.BaseMetric
}
