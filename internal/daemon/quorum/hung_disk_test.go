package quorum

import (
	"syscall"
	"testing"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/journal"
	"srr/internal/lease"
)

// TestUnitsToYield: a unit is yielded only if the disk is unresponsive beyond the tolerance, and another node could run
// the unit.
func TestUnitsToYield(t *testing.T) {
	hung := journal.Status{PendingSince: time.Now().Add(-time.Minute)}
	s := &api.Snapshot{Nodes: []api.Node{{RouterID: 1, Self: true}, {RouterID: 2}, {RouterID: 3, Flags: []string{api.FlagNotDurable}}}}
	for name, c := range map[string]struct {
		disk      journal.Status
		tolerance time.Duration
		eligible  []routerid.ID
		want      bool
	}{
		"idle":                 {eligible: []routerid.ID{1, 2}},
		"writing":              {disk: journal.Status{PendingSince: time.Now().Add(time.Hour)}, eligible: []routerid.ID{1, 2}},
		"full":                 {disk: journal.Status{PendingSince: hung.PendingSince, Err: syscall.ENOSPC}, eligible: []routerid.ID{1, 2}},
		"hung":                 {disk: hung, eligible: []routerid.ID{1, 2}, want: true},
		"within the tolerance": {disk: hung, tolerance: time.Hour, eligible: []routerid.ID{1, 2}},
		"no other candidate":   {disk: hung, eligible: []routerid.ID{1}},
		"its disk fails too":   {disk: hung, eligible: []routerid.ID{1, 3}},
	} {
		l := &leases{timing: lease.Timing{Length: 10 * time.Second, Tolerance: c.tolerance}, disk: func() journal.Status { return c.disk }}
		movable := movableUnits(s, []strictUnit{{key: "db", eligible: c.eligible}})
		l.movable.Store(&movable)
		if l.unitsToYield()["db"] != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}
