package node

import (
	"cmp"
	"net/netip"
	"slices"

	"srr/internal/medium"
	"srr/internal/service"
)

// HasSettled reports whether an address of a service has moved here for good: this node alone claims it, and the move
// is no longer on trial. Until then, connections to the former holder may still work, or work again.
func (n *Node) HasSettled(name string, a netip.Addr) bool {
	i := n.instances[name]
	if i == nil || i.unit.Anycast || !i.attractsClients() || !n.gate.open {
		return false
	}
	if links, _ := n.peers.Links(); links.CutOff {
		return false
	}
	if i.awaitsFirstPublish() || i.address.Contended || n.isClaimedElsewhere(name, a) {
		return false
	}
	return !slices.ContainsFunc(i.unit.members, n.mayStillReturn)
}

// isClaimedElsewhere reports whether another reachable node announces an address, or starts or runs its service.
func (n *Node) isClaimedElsewhere(name string, a netip.Addr) bool {
	return slices.ContainsFunc(n.peers.WithAddress(a), func(k medium.Key) bool {
		r, announces := n.peers.Announces(k)
		runs := r.Instance.State == service.Starting || r.Instance.State == service.Started
		isRival := runs && k.Service == name
		claims := announces || isRival || r.Instance.LAN.CoAnnounces
		return claims && n.peers.Up(k.Author)
	})
}

// mayStillReturn reports whether a member has yet to pass the trial of a voluntary move; see trial.go.
func (n *Node) mayStillReturn(i *instance) bool {
	u := i.unit
	if u.relieved.node == 0 || !i.state.Held() || !n.isOnTrial(i) {
		return false
	}
	isProbed := i.outsideResults(u.claim, nil).Proven != medium.Probes{}
	awaitsProbes := isProbed && cmp.Or(u.moveHere(), u.commanded) != plainMove
	if !i.awaitsFirstPublish() && !awaitsProbes {
		return false
	}
	isStillStopping := n.peers.Up(u.relieved.node) && i.recordOn(u.relieved.node).State == service.Stopping
	return isStillStopping || n.mayGiveBack(i)
}

func (i *instance) awaitsFirstPublish() bool {
	return i.spec.Primitives[service.Publish] && !i.serving.publish.returned
}
