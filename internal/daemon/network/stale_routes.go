package network

import (
	"net/netip"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/routing/frr"
)

// staleAfter is how long the withdrawal of a route may take if it is retransmitted.
const staleAfter = medium.GuardFor

// staleRoutes tracks the routes of members that do not run the service. FRR can lose a withdrawal for good
// (docs/internals/decisions/ospf.md).
type staleRoutes struct {
	since   map[hostRoute]time.Duration
	pending bool // one of them is too new to count
}

// mark sets HostRoute.Stale. isHeard tells whether a router is another member whose records are current.
func (s *staleRoutes) mark(now time.Duration, there map[netip.Addr][]frr.HostRoute, served []remoteAddr, isHeard func(routerid.ID) bool) {
	before := s.since
	*s = staleRoutes{since: map[hostRoute]time.Duration{}}
	isServed := make(map[hostRoute]bool, len(served))
	for _, a := range served {
		isServed[a.hostRoute] = true
	}
	for addr, routes := range there {
		for k, r := range routes {
			h := hostRoute{r.Router, addr}
			if r.Stub || isServed[h] || !isHeard(r.Router) {
				continue
			}
			since, isKnown := before[h]
			if !isKnown {
				since = now
			}
			s.since[h] = since
			routes[k].Stale = now >= since+staleAfter
			s.pending = s.pending || !routes[k].Stale
		}
	}
}

// isHeard reports whether a router is another member that is reachable, and whose srrd runs.
func (n *Network) isHeard(id routerid.ID) bool {
	known := n.host.Core().Others()
	p := known.Node(id)
	return p != nil && p.Record != nil && known.Up(id)
}
