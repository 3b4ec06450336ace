package frr

import (
	"net/netip"
	"slices"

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
