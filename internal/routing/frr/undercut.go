package frr

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"srr/internal/doctor/frrcheck"
	"srr/internal/frr/redistribution"
)

// CanUndercut reports whether the routers would prefer this node's route to those of the silent members. The border
// router of an NSSA translates a route with a metric of its own. It is safe for concurrent use.
func (a *Announcer) CanUndercut(others *RemoteState, addr netip.Addr) bool {
	if a == nil || !a.redist.SetsMetrics() || frrcheck.Closed(a.Areas()) {
		return false
	}
	best := HostRoute{Metric: redistribution.LowestMetric}
	return !slices.ContainsFunc(others.Routes[addr], func(r HostRoute) bool { return others.Silent[r.Router] && !best.Beats(r) })
}

// silentRivals are the metrics with which silent members still announce an address.
func (o *RemoteState) silentRivals(addr netip.Addr) (metrics []uint32) {
	for _, r := range o.Routes[addr] {
		if o.Silent[r.Router] && !r.Stub {
			metrics = append(metrics, r.Metric)
		}
	}
	return metrics
}

const (
	// guardBy is more than the step by which a successor undercuts a route.
	guardBy = 2
	// guardFor covers the retransmission of an LSA after a partition, for which FRR takes up to 10 s.
	guardFor = 12 * time.Second
)

// guard keeps a holder's route below the one that a silent member may announce beyond a partition. That route arrives
// when the partition ends, and its withdrawal can be a retransmission late.
type guard struct {
	metric uint32 // 0: none
	silent bool   // a member was, in the last step
	until  time.Duration
}

// step returns the highest metric to announce. flooded is the one that the routers have.
func (g *guard) step(now time.Duration, silent bool, flooded uint32) uint32 {
	if silent && !g.silent {
		lowest := min(flooded, redistribution.LowestMetric+guardBy) // leaves room for failovers
		g.metric = max(flooded-guardBy, lowest)
	}
	g.silent = silent
	if silent {
		g.until = now + guardFor
	}
	if now >= g.until {
		g.metric = 0
	}
	return cmp.Or(g.metric, redistribution.BaseMetric)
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
