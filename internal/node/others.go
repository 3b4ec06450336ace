package node

import (
	"srr/internal/discovery"
	"srr/internal/node/membership"
	"srr/internal/service"
)

// react handles the pending events of the membership view, and marks the affected units.
func (n *Node) react() {
	for news := n.others.News(); len(news) > 0; news = n.others.News() {
		for k := range news {
			n.reactTo(&news[k])
		}
	}
	for _, u := range n.others.Touched() {
		n.mark(n.units[u.Key])
	}
}

func (n *Node) reactTo(e *membership.News) {
	i := n.instances[e.Service]
	switch e.What {
	case membership.Noted:
		n.event(Event{Kind: EventPeer, Subject: e.Node.String(), Detail: e.Text})
	case membership.Counts:
		n.learnIntents(e.Record)
		n.markAliased(e.Record.Instance)
	case membership.Joined:
		n.partner(i, e.Node, service.Join)
	case membership.Left:
		n.partner(i, e.Node, service.Leave)
	case membership.MayHaveEnded:
		n.republish(i)
	case membership.AboutThisNode:
		n.confirmHere(*e.Word, service.ConfirmedStopped)
	case membership.Confirmed:
		n.confirmChanged(e)
		n.event(Event{Kind: EventIntent, Subject: e.Service, Reason: e.Reason, Detail: "on " + e.Node.String()})
	case membership.Unconfirmed:
		n.confirmChanged(e)
	case membership.Remembered:
		if m, kept := n.others.Member(e.Node, e.Service); kept {
			n.store.save(memberKey(e.Service, e.Node), savedMember(m))
		} else {
			n.store.forget(memberKey(e.Service, e.Node))
		}
	}
}

// confirmChanged persists a changed confirmation and refreshes the instance or node record that carries it.
func (n *Node) confirmChanged(e *membership.News) {
	if c, ok := n.others.Confirmation(e.Node, e.Service); ok {
		n.store.save(confirmedKey(e.Service, e.Node), Saved{Confirmed: c})
	} else {
		n.store.forget(confirmedKey(e.Service, e.Node))
	}
	n.stale = true
	if i := n.instances[e.Service]; i != nil {
		i.changed = true
		n.mark(i.unit)
	}
}

// confirmHere handles a confirmation that a service is stopped on this node, and reports whether it is new. It
// applies only to an orphan or a service that could not be stopped, in the current boot and incarnation.
func (n *Node) confirmHere(c discovery.Confirmation, why service.Reason) bool {
	i, orphan := n.instances[c.Service], n.isOrphan(c.Service)
	switch {
	case n.others.IsConfirmed(c.Node, c.Service, c.Boot, c.Incarnation):
		return false
	case c.Boot != n.opt.Boot || c.Incarnation < n.flood.incarnation:
		return false
	case orphan:
		n.confirmOrphan(c.Service)
		return true
	case i == nil || i.state != service.FailedHeld:
		return false
	}
	return n.others.Confirm(c, why)
}
