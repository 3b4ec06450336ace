package node

import (
	"srr/internal/medium"
	"srr/internal/node/membership"
	"srr/internal/service"
)

// handlePeerEvents handles the pending events of the membership view, and marks the affected units.
func (n *Node) handlePeerEvents() {
	for news := n.peers.TakeEvents(); len(news) > 0; news = n.peers.TakeEvents() {
		for k := range news {
			n.handlePeerEvent(&news[k])
		}
	}
	for _, u := range n.peers.Touched() {
		n.mark(n.units[u.Key])
	}
}

func (n *Node) handlePeerEvent(e *membership.Event) {
	i := n.instances[e.Service]
	switch e.Kind {
	case membership.Noted:
		n.event(Event{Kind: EventPeer, Subject: e.Node.String(), Detail: e.Text})
	case membership.NodeLost:
		n.event(Event{Kind: EventPeer, Subject: e.Node.String(), Peer: PeerLost, Detail: "cannot be reached any more"})
	case membership.NodeFound:
		n.event(Event{Kind: EventPeer, Subject: e.Node.String(), Peer: PeerFound, Detail: "can be reached"})
	case membership.RecordAccepted:
		n.learnIntents(e.Record)
		n.markAliased(e.Record.Instance)
	case membership.Joined:
		n.notifyPartner(i, e.Node, service.Join)
	case membership.Left:
		n.notifyPartner(i, e.Node, service.Leave)
	case membership.MayHaveEnded:
		n.republish(i)
	case membership.AboutThisNode:
		n.confirmHere(*e.Confirmation, service.ConfirmedStopped)
	case membership.Confirmed:
		n.confirmChanged(e)
		n.event(Event{Kind: EventIntent, Subject: e.Service, Reason: e.Reason, Detail: "on " + e.Node.String()})
	case membership.Unconfirmed:
		n.confirmChanged(e)
	case membership.PartitionChanged:
		n.savePartition(e.Node)
	case membership.MemberChanged:
		if m, kept := n.peers.Member(e.Node, e.Service); kept {
			n.store.save(memberKey(e.Service, e.Node), savedMember(m))
		} else {
			n.store.forget(memberKey(e.Service, e.Node))
		}
	}
}

// confirmChanged persists a changed confirmation and refreshes the instance or node record that carries it.
func (n *Node) confirmChanged(e *membership.Event) {
	if c, ok := n.peers.Confirmation(e.Node, e.Service); ok {
		n.store.save(confirmedKey(e.Service, e.Node), Saved{Confirmed: c})
	} else {
		n.store.forget(confirmedKey(e.Service, e.Node))
	}
	n.stale = true
}

// confirmHere handles a confirmation that a service is stopped on this node, and reports whether it is new. It
// applies only to an orphan or a service that could not be stopped, in the current boot and incarnation.
func (n *Node) confirmHere(c medium.Confirmation, why service.Reason) bool {
	i, orphan := n.instances[c.Service], n.isOrphan(c.Service)
	switch {
	case n.peers.IsConfirmed(c.Node, c.Service, c.Boot, c.Incarnation):
		return false
	case c.Boot != n.opt.Boot || c.Incarnation < n.flood.incarnation:
		return false
	case orphan:
		n.confirmOrphan(c.Service)
		return true
	case i == nil || i.state != service.FailedHeld:
		return false
	}
	return n.peers.Confirm(c, why)
}
