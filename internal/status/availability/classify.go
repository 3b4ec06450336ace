// Package availability measures how long each service was served, as seen in one node's snapshots. It keeps daily
// sums for a year, and the periods in which each node served it. The journal cannot provide this: it is shorter, and
// covers only its own node.
package availability

import (
	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/status/diagnosis"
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
	for i, w := range diagnosis.LocateAll(s) {
		svc := &s.Services[i]
		out[svc.Name] = Unknown
		if !blind {
			out[svc.Name] = kindOf(svc, &w, nodes)
		}
	}
	return out
}

// kindOf classifies one service. A service that exists only on silent nodes counts as not served, even if it runs
// there.
func kindOf(svc *api.Service, w *diagnosis.Where, nodes map[routerid.ID]*api.Node) Kind {
	switch {
	case w.Runs == api.Running && svc.Served.Yes():
		return Up
	case w.Why == api.WhyStopped, w.Why == api.WhyNotOffered, allNodesServiced(svc, nodes):
		return Planned
	case w.Runs == api.NotKnown && w.Why != api.WhyNotHeard:
		return Unknown
	case w.Runs == api.Running && (svc.Served == nil || svc.Served.Answer == api.AnswerUnknown):
		return Unknown
	}
	return Down
}

// allNodesServiced reports whether all nodes that offer the service are drained or in maintenance. If only some are, the outage
// is not planned, since the others could have run it.
func allNodesServiced(svc *api.Service, nodes map[routerid.ID]*api.Node) bool {
	for i := range svc.Instances {
		inst := &svc.Instances[i]
		n := nodes[inst.RouterID]
		if inst.Offered() && (n == nil || !n.Has(api.FlagMaintenance) && !n.Has(api.FlagDrained)) {
			return false
		}
	}
	return true
}
