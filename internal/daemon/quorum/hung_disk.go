package quorum

import (
	"time"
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
