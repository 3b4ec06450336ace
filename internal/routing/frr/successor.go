package frr

import (
	"net/netip"
	"slices"

	"srr/internal/routing"
)

// successors notices that the route of a node arrives which takes an address over from this one.
// The database owns it, under its lock.
type successors struct {
	awaited map[hostRoute]bool
	arrived chan struct{} // capacity 1
}

func newSuccessors() successors {
	return successors{awaited: map[hostRoute]bool{}, arrived: make(chan struct{}, 1)}
}

// update takes an AS-external LSA of another router.
func (s *successors) update(h hostRoute) {
	if s.awaited[h] {
		signal(s.arrived)
	}
}

// await returns the addresses for which the route of the successor is missing, and watches for those
// from now on. It takes this node's own route to tell: without it the database may have gaps, or
// aggregates in place of host routes; or nobody reaches this node, and waiting helps nobody.
func (l *LSDB) await(want []routing.Want) map[netip.Addr]bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.successors.awaited)
	if !slices.ContainsFunc(want, func(w routing.Want) bool { return w.Successor != 0 }) {
		return nil
	}
	routes, missing := l.hostRoutes(), map[netip.Addr]bool{}
	for _, w := range want {
		if theirs := (hostRoute{w.Successor, w.Addr}); w.Successor != 0 && (hostRoute{l.self, w.Addr}).in(routes) && !theirs.in(routes) {
			l.successors.awaited[theirs], missing[w.Addr] = true, true
		}
	}
	return missing
}
