package node

// A node whose TLS connections to all peers fail cannot see which services they run or take over. It keeps and
// restarts the units that it holds, and starts no others. Strict services are exempt, since a lease protects them.

// noteEstranged records whether the unit has run here since the connections failed.
func (n *Node) noteEstranged(u *unit) {
	links, _ := n.others.Links()
	u.keptEstranged = links.Estranged && (u.keptEstranged || holdsAny(u))
}

func isEstranged(n *Node, u *unit) objection {
	links, _ := n.others.Links()
	return because(links.Estranged && !u.Strict && !u.keptEstranged && !holdsAny(u),
		"TLS fails with all reachable peers, and one of them may be running it: see the peer-link alarm")
}
