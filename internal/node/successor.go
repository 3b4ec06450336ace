package node

import (
	"cmp"
	"slices"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node/selection"
	"srr/internal/service"
)

// This file answers "could another node take it?". The table in selection/obstacle.go says what each decision refuses.

func (u *unit) isHeldElsewhere() bool { return u.view.holder != 0 && !holdsAny(u) }

// incumbent returns the node that would give the unit up.
func (u *unit) incumbent() *selection.Candidate {
	if u.isHeldElsewhere() {
		return u.view.candidate(u.view.holder)
	}
	return &u.view.order[u.view.self]
}

// obstacles returns all that stand between a node and the unit.
func (n *Node) obstacles(u *unit, c *selection.Candidate) selection.Obstacles {
	v := &u.view
	o := selection.ObstaclesOf(c, v.of(c.Node), u.incumbent())
	o |= selection.Awaited.If(c.Node == v.awaited)
	o |= selection.LacksVotes.If(u.Strict && n.lacksVotes(c.Node))
	occupies := func(b blocker) bool { return b.node != c.Node || !b.transient() }
	o |= selection.Occupied.If(slices.ContainsFunc(v.blockers, occupies))
	if b := n.blockerFor(u, c.Node); b != nil && b.transient() {
		o |= selection.Delayed
	} else if b != nil {
		o |= selection.Blocked
	}
	return o
}

func (n *Node) lacksVotes(id routerid.ID) bool {
	p := n.peers.Node(id)
	return p != nil && p.Record != nil && p.Record.Node.Evidence.LacksVotes()
}

// successors returns the other nodes to which a decision would give the unit for the sake of one service.
func (n *Node) successors(i *instance, decision selection.Obstacles) (nodes []routerid.ID) {
	v := &i.unit.view
	for k := range v.order {
		c := &v.order[k]
		o := n.obstacles(i.unit, c)
		o |= selection.LacksMember.If(!i.recordOn(c.Node).Usable())
		o |= selection.AsSlow.If(i.asSlowOn(c.Node))
		if k != v.self && !o.Any(decision) {
			nodes = append(nodes, c.Node)
		}
	}
	return nodes
}

func (n *Node) hasSuccessor(i *instance, decision selection.Obstacles) bool {
	return len(n.successors(i, decision)) > 0
}

// whyRefused returns why a decision would not give the unit to a node; "": it would.
func (n *Node) whyRefused(u *unit, c *selection.Candidate, decision selection.Obstacles) string {
	o := n.obstacles(u, c) & decision
	if o == 0 && decision.Any(selection.LosesMember) {
		return u.lostMember(c.Node)
	}
	if o.First().Any(selection.Held) {
		return n.blockerFor(u, c.Node).String()
	}
	return o.Describe(c, u.view.of(c.Node))
}

// lostMember describes the obstacle LosesMember, which is too costly for each evaluation of a large group.
func (u *unit) lostMember(id routerid.ID) string {
	from := u.incumbent().Node
	for _, i := range u.members {
		if i.recordOn(from).State == service.Started && !i.recordOn(id).Usable() {
			return i.spec.Name + " is inactive or has failed there"
		}
	}
	return ""
}

// whyStays returns why a decision finds no other node for the unit, by the best one; "": it finds one.
func (n *Node) whyStays(u *unit, decision selection.Obstacles) string {
	if u.Anycast {
		if others := n.othersVerified(u.members[0], medium.NoYield); others < u.members[0].spec.Anycast {
			return tooFew(u.members[0], others)
		}
		return ""
	}
	best := ""
	for k := range u.view.order {
		c := &u.view.order[k]
		if c == u.incumbent() {
			continue
		}
		why := n.whyRefused(u, c, decision)
		if why == "" {
			return ""
		}
		best = cmp.Or(best, c.Node.String()+": "+why)
	}
	return cmp.Or(best, "it is not active on any other reachable node")
}

// WhyStays is whyStays for a decision outside the core.
func (n *Node) WhyStays(key service.Unit, decision selection.Obstacles) string {
	if u := n.units[key]; u != nil {
		return n.whyStays(u, decision)
	}
	return "it is not configured on this node"
}

// CanRunElsewhere reports whether another node holds the unit, or a decision would find one for it.
func (n *Node) CanRunElsewhere(key service.Unit, decision selection.Obstacles) bool {
	u := n.units[key]
	return u != nil && (u.isHeldElsewhere() || n.whyStays(u, decision) == "")
}

// needsClear reports whether a hold-off keeps an operator's move away. That of a failed trial does not; see overruleGuesses.
func needsClear(m *medium.Instance) bool {
	return m.Flags.Has(medium.HeldOff) && !m.Failure.Code.IsOfTrial()
}

// failedOn names a service of the unit that is held off on a node.
func (u *unit) failedOn(id routerid.ID) string {
	for _, m := range u.view.of(id).Members {
		if needsClear(m) {
			return m.Service
		}
	}
	return u.Services[0]
}
