package node

import (
	"slices"

	"srr/internal/medium"
	"srr/internal/node/selection"
	"srr/internal/service"
)

// A failing gateway test is a guess about the clients. It counts only while another node is better off, and this node then
// floods Unreached, by which all versions rank (docs/decisions/paths.md).

// DoubtsGateway reports whether an operator should know of a service's failing gateway test.
func (n *Node) DoubtsGateway(name string, family int) bool {
	i := n.instances[name]
	return i != nil && i.address.gateway[family].warns
}

// weighDoubts compares this node with the others, and reports whether that has changed its rank.
func (n *Node) weighDoubts(u *unit) (changed bool) {
	for _, i := range u.members {
		was := i.isDoubted()
		for family, test := range i.address.Path.Gateway() {
			n.weighDoubt(i, family, test)
		}
		changed = changed || i.isDoubted() != was
	}
	return changed
}

func (n *Node) weighDoubt(i *instance, family int, test medium.GatewayTest) {
	u, d := i.unit, &i.address.gateway[family]
	if test == medium.GatewayUntested {
		*d = gatewayDoubt{}
		return
	}
	holds := stillRuns(i)
	othersHaveRoute := slices.ContainsFunc(u.view.facts[1:], func(f selection.Facts) bool {
		return i.recordOn(f.Node).Path.Gateway[family].HasRoute()
	})
	switch {
	case holds:
		d.isOfHost = d.isOfHost || othersHaveRoute || u.Anycast
	case test != medium.GatewayPending:
		d.isOfHost = test.HasRoute()
	}
	switch {
	case test.HasRoute():
		d.expectsRoute = true
	case test == medium.GatewayMissing && !holds && u.view.holder != 0:
		d.expectsRoute = othersHaveRoute || d.counts
	}
	isBetterOff := func(f selection.Facts) bool { return n.isBetterOff(i, family, &f) }
	d.overruled = d.overruled && test != medium.GatewayPasses
	mayCount := test.Fails() && !d.overruled && (!holds || d.expectsRoute)
	d.counts = mayCount && slices.ContainsFunc(u.view.facts[1:], isBetterOff)
	hasLostRoute := holds && d.expectsRoute && d.isOfHost
	isNotable := d.counts || test == medium.GatewaySilent || hasLostRoute || othersHaveRoute
	d.warns = test.Fails() && isNotable && i.state.Active()
}

// isBetterOff reports whether another node passes a gateway test that fails here, and is no worse in any other respect.
func (n *Node) isBetterOff(i *instance, family int, f *selection.Facts) bool {
	u := i.unit
	stillCounts := i.address.gateway[family].counts && i.state == service.Stopped
	if len(f.Members) == 0 || !f.Known { // a restart of its srrd must cause no failback
		return stillCounts && f.Reachable && f.Node == u.lastHolder
	}
	c := u.view.candidate(f.Node)
	hasMoreFaults := c.HasFault && (c.Unhealthy || max(c.Faults, 1) > u.faultyLinks())
	if hasMoreFaults || n.obstacles(u, c).Any(selection.ForDoubt) || n.weightLead(u, f) < 0 {
		return false
	}
	if retestedAt := n.peers.Node(f.Node).UpSince + answerWithin; stillRuns(i) && n.now.Boot < retestedAt {
		n.wakeAt(u, retestedAt) // the repair that has brought that node back may concern the gateway, too
		return false
	}
	own, theirs := i.address.Path.Gateway(), i.recordOn(f.Node).Path.Gateway
	switch {
	case !n.reportsPath(f): // it would be Unreached if it had the same doubt
		return !u.weighted && (stillRuns(i) || stillCounts)
	case own[1-family] == medium.GatewayPasses && theirs[1-family].Fails():
		return false
	case theirs[family] == medium.GatewayPending:
		return stillCounts
	case theirs[family] == medium.GatewaySilent:
		return own[family] == medium.GatewayMissing && !stillRuns(i)
	}
	return theirs[family] == medium.GatewayPasses
}

func (n *Node) reportsPath(f *selection.Facts) bool {
	return f.Known && n.peers.Node(f.Node).Record.Node.Level >= medium.LevelOfDoubts
}

// weightLead returns by how much the weights of another node exceed those here; 0 if it does not report them.
func (n *Node) weightLead(u *unit, f *selection.Facts) int32 {
	if len(f.Members) == 0 || !n.reportsPath(f) {
		return 0
	}
	return f.Members[0].Path.Weight - u.weightSum()
}
