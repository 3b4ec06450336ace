package frr

import (
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/clock"
	"srr/internal/base/routerid"
	"srr/internal/ospf/packet"
	"srr/internal/routing"
)

// undercutWithin is how long a node that cannot withdraw its route waits for a better one. The successor changes
// its metric at most every metricInterval, and ospfd may hold that back for as long again.
const undercutWithin = 2*metricInterval + 3*time.Second

// undercutAllWithin adds the time of the further batches and their pauses, for a node with many addresses.
func undercutAllWithin(addresses int) time.Duration {
	return undercutWithin + time.Duration((addresses-1)/maxMetricChanges)*2*maxMetricChanges*perAddress
}

// successors notices that routes come or go while another node takes an address over from this one.
// The database owns it, under its lock.
type successors struct {
	missing map[netip.Addr]bool // the last result of await; nil: no address has a successor
	changed chan struct{}       // capacity 1
	// stuck has the deadlines for successors whose route is not better than ours, which cannot be withdrawn.
	stuck map[netip.Addr]time.Duration
}

// update handles an LSA of type t that was added, removed or replaced.
func (s *successors) update(t packet.Type) {
	if s.missing != nil && (t == packet.TypeExternal || t == packet.TypeRouter) {
		signal(s.changed)
	}
}

// await returns the addresses for which the route of the successor is missing, and watches for changes from now on.
// That requires this node's own route in the LSDB: without it the database may have gaps, or aggregates in place of
// host routes; or this node is unreachable, and waiting is useless.
//
// Without zebra this node's route outlasts its address, so that of the successor counts only once it is better.
func (l *LSDB) await(want []routing.Want, noZebra bool) map[netip.Addr]bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := &l.successors
	if !slices.ContainsFunc(want, func(w routing.Want) bool { return w.Successor != 0 }) {
		s.missing, s.stuck = nil, nil
		return nil
	}
	if s.missing != nil && l.db.Len() == 0 {
		return s.missing // The database is being resynced, which changes no route.
	}
	routes, missing := l.hostRoutes(), map[netip.Addr]bool{}
	now, stuck := clock.SinceBoot(), map[netip.Addr]time.Duration{}
	for _, w := range want {
		own, announced := routeBy(l.self, routes[w.Addr])
		switch next, arrived := routeBy(w.Successor, routes[w.Addr]); {
		case w.Successor == 0 || !announced:
		case !arrived:
			missing[w.Addr] = true
		case noZebra && !own.Stub && !next.Stub && next.Metric >= own.Metric:
			deadline, known := s.stuck[w.Addr]
			if !known {
				wait := undercutAllWithin(len(want))
				deadline = now + wait
				time.AfterFunc(wait, func() { signal(s.changed) })
			}
			stuck[w.Addr], missing[w.Addr] = deadline, now < deadline
		}
	}
	s.missing, s.stuck = missing, stuck
	return missing
}

func routeBy(router routerid.ID, routes []HostRoute) (HostRoute, bool) {
	if i := slices.IndexFunc(routes, func(r HostRoute) bool { return r.Router == router }); i >= 0 {
		return routes[i], true
	}
	return HostRoute{}, false
}
