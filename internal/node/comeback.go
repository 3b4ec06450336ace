package node

import (
	"slices"
	"time"

	"srr/internal/medium"
	"srr/internal/node/selection"
	"srr/internal/service"
)

// switching is the state of an instance between two definitions.
type switching struct {
	holder  bool          // it ran here
	returns bool          // it is being deactivated for a Change, and the other nodes are to wait for it
	offerBy time.Duration // until when they wait for its activation
}

// comesBack reports whether the instance is about to be offered, and the other nodes are to wait for that.
func (n *Node) comesBack(i *instance) bool {
	if i.state == service.Inactive {
		return i.want.active && n.now.Boot < i.switching.offerBy
	}
	isStuck := i.state == service.FailedHeld || i.unstoppableDependent() != nil
	return i.switching.returns && i.want.again && !isStuck
}

// expectOffer makes the other nodes wait for the activation of an instance, for a moment.
func (n *Node) expectOffer(i *instance) {
	i.switching = switching{offerBy: n.now.Boot + MaxRollout}
}

// holderComesBack leaves a unit to the node that has stopped it for a Change. After a rename that node is not known.
func holderComesBack(n *Node, u *unit) objection {
	id := u.lastHolder
	if isNew := n.admin.rollout.since != 0 && u.addedAt >= n.admin.rollout.since; id == 0 && isNew && !u.wasHeld {
		id = n.condition.probingPeer
	}
	p := n.peers.Node(id)
	if p == nil || !n.peers.Up(id) || p.Record == nil || !p.Flags.Has(medium.Probing) || p.Flags.Has(medium.JoinGate) {
		return objection{}
	}
	hasAnswered := func(c selection.Candidate) bool {
		return c.Node == id && c.Bar != selection.BarNoRecord && c.Bar != selection.BarInactive
	}
	return objectIf(!slices.ContainsFunc(u.view.order, hasAnswered), n.peers.NameOf(id)+" is switching to a new definition")
}

// noteHolder remembers the holder, for holderComesBack.
func (u *unit) noteHolder() {
	switch {
	case holdsStarted(u):
		u.lastHolder = 0
		u.wasHeld = true
	case u.view.holder != 0:
		u.lastHolder = u.view.holder
	}
}
