package network

import (
	"net/netip"
	"testing"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/routing/frr"
)

func TestRouteIsStaleOnceItsWithdrawalIsOverdue(t *testing.T) {
	const holder, standby, foreign = 1, 2, 3
	addr := netip.MustParseAddr("192.0.2.80")
	isHeard := func(id routerid.ID) bool { return id != foreign }
	var s staleRoutes
	for _, step := range []struct {
		now         time.Duration
		standbyRuns bool
		isStale     bool
		isPending   bool
	}{
		{now: 0, isPending: true},
		{now: staleAfter - 1, isPending: true},
		{now: staleAfter, isStale: true},
		{now: 2 * staleAfter, standbyRuns: true},
		{now: 3 * staleAfter, isPending: true},
	} {
		routes := []frr.HostRoute{{Router: holder}, {Router: standby}, {Router: foreign}}
		served := []remoteAddr{{hostRoute: hostRoute{holder, addr}}}
		if step.standbyRuns {
			served = append(served, remoteAddr{hostRoute: hostRoute{standby, addr}})
		}
		s.mark(step.now, map[netip.Addr][]frr.HostRoute{addr: routes}, served, isHeard)
		for _, r := range routes {
			if want := r.Router == standby && step.isStale; r.Stale != want {
				t.Errorf("at %s, the route of %s is stale: %t, want %t", step.now, r.Router, r.Stale, want)
			}
		}
		if s.pending != step.isPending {
			t.Errorf("at %s, another check is due: %t, want %t", step.now, s.pending, step.isPending)
		}
	}
}
