package quorum

import (
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
)

// unitsToYield returns the units that this node leaves to others because its disk hangs; see lease.Manager.Yield.
func (l *leases) unitsToYield() map[string]bool {
	movable := l.movable.Load()
	if movable == nil || !l.diskHangs() {
		return nil
	}
	return *movable
}

// diskHangs reports whether the disk of paths.state has been unresponsive for longer than the tolerance and a quarter
// of the lease. A full disk does not count: it responds, and may be full on every node.
func (l *leases) diskHangs() bool {
	s := l.disk()
	return s.Err == nil && !s.PendingSince.IsZero() && time.Since(s.PendingSince) > max(l.timing.Length/4, l.timing.Tolerance)
}

// movableUnits returns the strict units for which another node is eligible and reports no fault of its disk.
func movableUnits(s *api.Snapshot, strict []strictUnit) map[string]bool {
	sound := map[routerid.ID]bool{}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		sound[n.RouterID] = !n.Self && !n.Has(api.FlagNotDurable)
	}
	movable := map[string]bool{}
	for i := range strict {
		if u := &strict[i]; slices.ContainsFunc(u.eligible, func(id routerid.ID) bool { return sound[id] }) {
			movable[u.key] = true
		}
	}
	return movable
}
