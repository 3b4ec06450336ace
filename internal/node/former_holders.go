package node

import (
	"slices"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node/selection"
	"srr/internal/service"
)

// This file remembers where a unit can return to; see trial.go.

// noteServer remembers the healthy holder, for lastServer.
func (u *unit) noteServer() {
	id := u.view.healthyHolder()
	if id == 0 {
		return
	}
	claim := u.view.of(id).Members[0].Claim
	isSilent := func(i *instance) bool {
		results := i.outsideResults(claim, nil)
		return results.Lost() != 0
	}
	now := formerHolder{node: id, silent: slices.ContainsFunc(u.members, isSilent)}
	now.topPreference = u.view.candidate(id).Preference
	if last := len(u.servers) - 1; last >= 0 && u.servers[last].node == id {
		now.topPreference = max(now.topPreference, u.servers[last].topPreference)
	}
	u.servers = slices.DeleteFunc(u.servers, func(was formerHolder) bool { return was.node == id })
	u.servers = append(u.servers, now)
}

// relayedPeers returns the nodes of a unit that this one reaches only through another peer. Their probes of its addresses fail
// for the same reason, and say nothing about the clients.
func (n *Node) relayedPeers(u *unit) (ids []routerid.ID) {
	links, _ := n.peers.Links()
	for _, f := range u.view.facts[1:] {
		if n.opt.Direct && !slices.Contains(links.Full, f.Node) {
			ids = append(ids, f.Node)
		}
	}
	return ids
}

// outsideResults sums up the probes of the holder with a claim, by the nodes that have the same definition and a path.
func (i *instance) outsideResults(claim uint64, except []routerid.ID) medium.ProbeResults {
	sum := medium.ProbeResults{Claim: claim}
	if i.spec.Resource() {
		return sum
	}
	for _, f := range i.unit.view.facts {
		for _, m := range f.Members {
			isSame := m.Service == i.spec.Name && m.Digest == i.spec.Digest && m.Evidence.CheckDigest == i.spec.CheckDigest
			if isSame {
				sum.AddFrom(m.ProbeResults, f.Reachable && !slices.Contains(except, f.Node), m.Flags.Has(medium.Unreached))
			}
		}
	}
	return sum
}

// lastServer returns the node that a voluntary move takes the unit from: the healthy holder or, if that or its successor
// has given up, the last holder that can take it back. It returns none in a failover.
func (n *Node) lastServer(i *instance) formerHolder {
	u := i.unit
	v := &u.view
	holder := v.healthyHolder()
	hasGivenUp := func(m *medium.Instance) bool {
		return m.Failed() && slices.Contains([]service.FailureCode{service.FailStart, service.FailTrial, service.FailNoResponse}, m.Failure.Code)
	}
	if holder == 0 && !slices.ContainsFunc(v.members, hasGivenUp) {
		return formerHolder{}
	}
	for _, s := range slices.Backward(u.servers) {
		if s.node == holder || slices.Contains(n.successors(i, selection.ForTrial), s.node) {
			return s
		}
	}
	return formerHolder{}
}
