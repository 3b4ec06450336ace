// Package availability counts for how long each service was served, as one node sees
// it: from its snapshots, in sums of a day, which it keeps for a year. The journal does
// not reach back so far, and holds only what its own node did.
package availability

import (
	"srr/internal/api"
	"srr/internal/api/diagnosis"
	"srr/internal/base/routerid"
)

// Kind is what a service is at a moment.
type Kind uint8

// The kinds.
const (
	Unknown Kind = iota // this node cannot tell
	Up                  // it is served, by its verdict
	Down
	Planned // not up, and an operator wants it so, or works on all nodes that offer it
	numKinds
)

// judge says what each service is. A node that is cut off or joining sees nothing.
func judge(s *api.Snapshot) map[string]Kind {
	out := make(map[string]Kind, len(s.Services))
	blind := s.Gate.State != api.GateOpen || s.Medium.State != api.MediumUp
	nodes := make(map[routerid.ID]*api.Node, len(s.Nodes))
	for i := range s.Nodes {
		nodes[s.Nodes[i].RouterID] = &s.Nodes[i]
	}
	for i, w := range diagnosis.LocateAll(s) {
		svc := &s.Services[i]
		if out[svc.Name] = Unknown; !blind {
			out[svc.Name] = kindOf(svc, &w, nodes)
		}
	}
	return out
}

// kindOf judges one service. What only nodes have that are not heard is not served, whether
// it runs there or not.
func kindOf(svc *api.Service, w *diagnosis.Where, nodes map[routerid.ID]*api.Node) Kind {
	switch {
	case w.Runs == api.Running && svc.Served.Yes():
		return Up
	case w.Why == api.WhyStopped, w.Why == api.WhyNotOffered, worked(svc, nodes):
		return Planned
	case w.Runs == api.NotKnown && w.Why != api.WhyNotHeard:
		return Unknown
	case w.Runs == api.Running && (svc.Served == nil || svc.Served.Answer == api.AnswerUnknown):
		return Unknown
	}
	return Down
}

// worked reports whether an operator works on all nodes that offer the service. Work on some
// of them is no excuse if others could have run it and failed.
func worked(svc *api.Service, nodes map[routerid.ID]*api.Node) bool {
	for i := range svc.Instances {
		inst := &svc.Instances[i]
		n := nodes[inst.RouterID]
		if inst.Offered() && (n == nil || !n.Has(api.FlagMaintenance) && !n.Has(api.FlagDrained)) {
			return false
		}
	}
	return true
}
