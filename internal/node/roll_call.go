package node

import "slices"

// Divertible is the set of services whose clients this node could draw away from the members that are overdue in a roll
// call, although the routers still have their routes. It is read-only.
type Divertible map[string]bool

func (Divertible) isInput() {}

func (n *Node) stepDivertible(in Divertible) {
	n.medium.divertible = in
	for _, u := range n.units {
		n.chooseVerdict(u)
	}
	n.markAll()
}

// chooseVerdict decides whether a unit goes by the roll call, or waits for the routers. A strict unit waits, so that no
// lease or fencing depends on a roll call. So does one whose start here would help no client.
func (n *Node) chooseVerdict(u *unit) {
	staysRouted := func(i *instance) bool { return !n.medium.divertible[i.spec.Name] }
	canServe := holdsAny(u) || !slices.ContainsFunc(u.members, staysRouted)
	n.peers.FollowRollCall(u.Unit, canServe && !u.Strict && !u.Anycast)
}
