// Package availability measures how long each service was served, as seen in one node's snapshots. It keeps daily
// sums for a year, and the periods in which each node served it. The journal cannot provide this: it is shorter, and
// covers only its own node.
package availability

import (
	"srr/internal/api"
	"srr/internal/base/routerid"
)

// Kind is the availability state of a service.
type Kind uint8

// The kinds.
const (
	Unknown Kind = iota // this node cannot tell
	Up                  // it is served, by its verdict
	Down
	Planned // not up, because an operator stopped it or is servicing all nodes that offer it
	numKinds
)

// classify returns the Kind of each service. All are Unknown on a node that is cut off or joining.
func classify(s *api.Snapshot) map[string]Kind {
	out := make(map[string]Kind, len(s.Services))
	blind := s.Gate.State != api.GateOpen || s.Medium.State != api.MediumUp
	nodes := make(map[routerid.ID]*api.Node, len(s.Nodes))
	for i := range s.Nodes {
		nodes[s.Nodes[i].RouterID] = &s.Nodes[i]
	}
	for i := range s.Services {
		svc := &s.Services[i]
		out[svc.Name] = Unknown
		if !blind {
			out[svc.Name] = kindOf(svc, nodes)
		}
	}
	return out
}

// kindOf classifies one service. A service that exists only on silent nodes counts as not served, even if it runs
// there.
func kindOf(svc *api.Service, nodes map[routerid.ID]*api.Node) Kind {
	x := svc.Interruption
	isAccepted := x.Lasts() && x.Accepted
	isSeenDown := svc.Served.Answer == api.AnswerNo || svc.Why == api.WhyNotHeard
	isOnlyPresumed := x.Lasts() && x.Uncertain && !isSeenDown
	switch {
	case svc.Served.Yes():
		return Up
	case svc.Served.Cause == api.CauseStopped, isAccepted, isInMaintenance(svc, nodes):
		return Planned
	case !x.Lasts(), isOnlyPresumed:
		return Unknown
	case svc.Why == api.WhyNoQuorum: // the others may have taken over
		return Unknown
	}
	return Down
}

// isInMaintenance reports whether a node that offers the service is in maintenance mode, and no other one could run it.
func isInMaintenance(svc *api.Service, nodes map[routerid.ID]*api.Node) (is bool) {
	for _, i := range svc.Select((*api.Instance).Offered) {
		n := nodes[i.RouterID]
		if n == nil || !n.Has(api.FlagMaintenance) && !n.Has(api.FlagDrained) {
			return false
		}
		is = is || n.Has(api.FlagMaintenance)
	}
	return is
}
