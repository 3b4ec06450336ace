package quorum

import (
	"syscall"
	"testing"
	"time"

	"srr/internal/journal"
	"srr/internal/lease"
)

// TestUnitsToYield: a unit is yielded only if the disk is unresponsive beyond the tolerance, and another node could run
// the unit.
func TestUnitsToYield(t *testing.T) {
	hung := journal.Status{PendingSince: time.Now().Add(-time.Minute)}
	for name, c := range map[string]struct {
		disk      journal.Status
		tolerance time.Duration
		movable   bool
		want      bool
	}{
		"idle":                 {movable: true},
		"writing":              {disk: journal.Status{PendingSince: time.Now().Add(time.Hour)}, movable: true},
		"full":                 {disk: journal.Status{PendingSince: hung.PendingSince, Err: syscall.ENOSPC}, movable: true},
		"hung":                 {disk: hung, movable: true, want: true},
		"within the tolerance": {disk: hung, tolerance: time.Hour, movable: true},
		"no other candidate":   {disk: hung},
	} {
		l := &leases{timing: lease.Timing{Length: 10 * time.Second, Tolerance: c.tolerance}, disk: func() journal.Status { return c.disk }}
		movable := map[string]bool{"db": c.movable}
		l.movable.Store(&movable)
		if l.unitsToYield()["db"] != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}
