package node

import (
	"slices"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/service"
)

// Package lease enforces fencing: required. The core only supplies facts.

func (u *unit) requiresFencing() bool {
	return u.Strict && slices.ContainsFunc(u.members, func(i *instance) bool { return i.spec.RequiresFencing })
}

// IsVerifiedStopped reports whether a probe or a stop has shown that no member of a unit runs here.
func (n *Node) IsVerifiedStopped(key service.Unit) bool {
	mayRun := func(i *instance) bool {
		return i.state.Held() || i.probe.due || i.probe.finding != NotRunning || i.faults.stray != ""
	}
	u := n.units[key]
	return u != nil && !slices.ContainsFunc(u.members, mayRun) && len(n.orphansIn(u)) == 0
}

// cannotFenceHolder reports whether this node could get no proof if the holder of a unit failed now.
func (n *Node) cannotFenceHolder(u *unit) bool {
	return u.view.holder != 0 && !slices.Contains(n.condition.fenceable, n.peers.NameOf(u.view.holder))
}

// SupportsRequiredFencing reports whether the latest record of a node is from a version that knows the key.
func (n *Node) SupportsRequiredFencing(id routerid.ID) bool {
	p := n.peers.Node(id)
	return p != nil && p.Record != nil && p.Record.Node.Level >= medium.LevelOfProofs
}
