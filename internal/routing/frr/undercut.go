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

// lingeringRivals are the metrics of the routes to an address that will not be withdrawn in a takeover.
func (o *RemoteState) lingeringRivals(addr netip.Addr) (metrics []uint32) {
	for _, r := range o.Routes[addr] {
		lingers := o.Silent[r.Router] || o.WithoutOSPF[r.Router]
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
//
// Once the routers have confirmed the partition, both sides start from the metric of the former holder, and the smaller
// side stays one above the larger. On a tie the metrics are equal, so that each router keeps using the nearer node.
type guard struct {
	metric    uint32 // 0: none
	rivals    int    // in the last step
	isSmaller bool   // its side of the last partition
	until     time.Duration

	known      uint32 // the lowest metric that a member may take for the current one
	knownUntil time.Duration
}

// step returns the highest metric to announce. flooded is the one that the routers have. A partition that confirms a
// silence brings no further rival.
func (g *guard) step(now time.Duration, expected rivalry, flooded uint32) uint32 {
	if flooded <= g.known || now >= g.knownUntil {
		g.known = flooded
		g.knownUntil = now + staleFor
	}
	isPartitioned := expected.side != medium.NoPartition
	switch {
	case expected.silent > g.rivals:
		g.lower(g.known)
	case isPartitioned && g.metric == 0:
		g.lower(cmp.Or(expected.lost, g.known))
	}
	g.rivals = expected.silent
	if isPartitioned {
		g.isSmaller = expected.side == medium.SmallerSide
	}
	if expected != (rivalry{}) {
		g.until = now + medium.GuardFor
	}
	switch {
	case now >= g.until:
		g.metric = 0
		return redistribution.BaseMetric
	case g.isSmaller:
		return g.metric + 1
	}
	return g.metric
}

func (g *guard) lower(from uint32) {
	g.metric = max(from-guardBy, min(from, lowestGuard))
	g.isSmaller = false
}

// rivalry is what an address needs a guard against.
type rivalry struct {
	silent int // members
	side   medium.Side
	lost   uint32 // the last metric of a holder beyond the partition; 0: none
}

func (a *Announcer) expectedRivals(w routing.Want, others *RemoteState) rivalry {
	expected := rivalry{silent: len(others.Silent), side: others.Side}
	if expected == (rivalry{}) || !w.Newest || !a.redist.SetsMetrics() {
		return rivalry{}
	}
	for _, r := range others.Routes[w.Addr] {
		isLost := r.Router != a.RouterID && !r.Stub && !others.Up[r.Router]
		if isLost {
			expected.lost = min(cmp.Or(expected.lost, redistribution.BaseMetric), max(r.Metric, redistribution.LowestMetric))
		}
	}
	return expected
}

// floodedMetric returns the metric of this node's route.
func (a *Announcer) floodedMetric(others *RemoteState, addr netip.Addr) uint32 {
	for _, r := range others.Routes[addr] {
		if r.Router == a.RouterID && !r.Stub {
			return min(max(r.Metric, redistribution.LowestMetric), redistribution.BaseMetric)
		}
	}
	return redistribution.BaseMetric
}
