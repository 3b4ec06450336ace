package frr

import (
	"net/netip"
	"slices"

	"srr/internal/ospf/packet"
	"srr/internal/routing"
)

// successors notices that routes come or go while another node takes an address over from this one.
// The database owns it, under its lock.
type successors struct {
	missing map[netip.Addr]bool // what await has returned last; nil: no address has a successor
	changed chan struct{}       // capacity 1
}

// update takes the type of an LSA that has come, gone or been replaced.
func (s *successors) update(t packet.Type) {
	if s.missing != nil && (t == packet.TypeExternal || t == packet.TypeRouter) {
		signal(s.changed)
	}
}

// await returns the addresses for which the route of the successor is missing, and watches for changes
// from now on. It takes this node's own route to tell: without it the database may have gaps, or
// aggregates in place of host routes; or nobody reaches this node, and waiting helps nobody.
func (l *LSDB) await(want []routing.Want) map[netip.Addr]bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	s := &l.successors
	if !slices.ContainsFunc(want, func(w routing.Want) bool { return w.Successor != 0 }) {
		s.missing = nil
		return nil
	}
	if s.missing != nil && l.db.Len() == 0 {
		return s.missing // The database is being read anew, which changes no route.
	}
	routes, missing := l.hostRoutes(), map[netip.Addr]bool{}
	for _, w := range want {
		if w.Successor != 0 && (hostRoute{l.self, w.Addr}).in(routes) && !(hostRoute{w.Successor, w.Addr}).in(routes) {
			missing[w.Addr] = true
		}
	}
	s.missing = missing
	return missing
}
