package node

// A node whose TLS connections to all peers fail cannot see which services they run or take over. It keeps and
// restarts the units that it holds, and starts no others. Strict services are exempt, since a lease protects them.

// notePeerLinkFailure records whether the unit has run here since the connections failed.
func (n *Node) notePeerLinkFailure(u *unit) {
	links, _ := n.peers.Links()
	u.heldSinceLinkFailure = links.Estranged && (u.heldSinceLinkFailure || holdsAny(u))
}

func peerLinksFailed(n *Node, u *unit) objection {
	links, _ := n.peers.Links()
	return objectIf(links.Estranged && !u.Strict && !u.heldSinceLinkFailure && !holdsAny(u),
		"TLS fails with all reachable peers, and one of them may be running it: see the peer-link alarm")
}
