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
	some    bool
	changed chan struct{} // capacity 1
}

// update takes the type of an LSA that has come, gone or been replaced.
func (s *successors) update(t packet.Type) {
	if s.some && (t == packet.TypeExternal || t == packet.TypeRouter) {
		signal(s.changed)
	}
}

// await returns the addresses for which the route of the successor is missing, and watches for changes
// from now on. It takes this node's own route to tell: without it the database may have gaps, or
// aggregates in place of host routes; or nobody reaches this node, and waiting helps nobody.
func (l *LSDB) await(want []routing.Want) map[netip.Addr]bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.successors.some = slices.ContainsFunc(want, func(w routing.Want) bool { return w.Successor != 0 })
	if !l.successors.some {
		return nil
	}
	routes, missing := l.hostRoutes(), map[netip.Addr]bool{}
	for _, w := range want {
		if w.Successor != 0 && (hostRoute{l.self, w.Addr}).in(routes) && !(hostRoute{w.Successor, w.Addr}).in(routes) {
			missing[w.Addr] = true
		}
	}
	return missing
}
