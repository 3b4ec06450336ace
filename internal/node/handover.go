package node

import (
	"cmp"
	"slices"
	"time"

	"srr/internal/discovery"
	"srr/internal/node/selection"
	"srr/internal/service"
)

// cannotMove lists the units that run here and could not leave, and why, sorted.
func (n *Node) cannotMove() (names []string) {
	for _, u := range n.units {
		if n.judge(u); !holdsAny(u) {
			continue
		}
		if why := n.whyStays(u); why != "" {
			names = append(names, u.Key.String()+" ("+why+")")
		}
	}
	slices.Sort(names)
	return names
}

// couldLeave: another node can take the unit, perhaps a little later.
func (n *Node) couldLeave(u *unit) bool { return n.whyStays(u) == "" }

// whyStays says what keeps the best of the other nodes from taking the unit; "" if one can.
func (n *Node) whyStays(u *unit) string {
	best := ""
	for k := range u.view.order {
		c := &u.view.order[k]
		if c.Node == n.opt.RouterID {
			continue
		}
		why := n.cannotTake(u, c)
		if why == "" {
			return ""
		}
		best = cmp.Or(best, c.Node.String()+": "+why)
	}
	return cmp.Or(best, "it is not configured on any other node")
}

// whyNotDrained says why an instance runs on although the node is drained; "" if another node may
// take it any moment, or if it need not leave.
func (n *Node) whyNotDrained(i *instance) string {
	if !n.orders.flags.Has(discovery.Drained) || i.state != service.Starting && i.state != service.Started {
		return ""
	}
	if n.maintenance() && !n.givesWay(i.unit) {
		return "this node is in maintenance"
	}
	if why := n.whyStays(i.unit); why != "" {
		return "no other node can take it: " + why
	}
	return ""
}

// cannotTake says what keeps a node from taking the unit; "" if it can.
func (n *Node) cannotTake(u *unit, c *selection.Candidate) string {
	switch {
	case c.Unhealthy && (c.Bar == selection.BarStandby || c.Eligible() && !u.view.unreached()):
		return "its check is down there"
	case !c.Eligible():
		return c.Bar.String()
	case c.Unreached && !u.view.unreached():
		return unreachedThere
	case c.Drained:
		return "drained"
	case c.Maintained:
		return "in maintenance"
	case c.HeldOff:
		return "held off after a failure"
	case n.orders.flags.Has(discovery.DrainHard) && c.Node == u.view.awaited:
		return "still joining"
	}
	if b := n.hinders(u, c.Node); b != nil && !b.passes() {
		return b.String()
	}
	return ""
}

const unreachedThere = "its addresses cannot be announced there"

// givesWay: in maintenance nothing is touched that works. What has died there gives
// way to who runs it elsewhere, since the network was split (docs/decisions/placement.md).
func (n *Node) givesWay(u *unit) bool {
	v := &u.view
	return v.outranks != 0 && v.self >= 0 && holdsStarted(u) && v.order[v.self].Maintained
}

// handOver: a unit that nobody can take, or that somebody is about to take
// (then Outranked ends it); waiting longer helps nobody.
func (n *Node) handOver(u *unit) bool {
	return !n.couldLeave(u) || n.now.Boot >= n.orders.leaveAt+handOverFor
}

// handOverFor is how long a leaving node waits for a better one to claim.
const handOverFor = 3 * time.Second

// leave begins the end of the daemon: a drained node that takes nothing any
// more. Better nodes claim what it runs; what nobody claims is stopped.
func (n *Node) leave() {
	if n.orders.leaving {
		return
	}
	n.orders.leaving, n.orders.leaveAt = true, n.now.Boot
	n.event(Event{Kind: EventNode, Subject: n.opt.Name, Reason: service.DaemonStops})
	n.markAll()
}

// checkDaemonStop moves instances that have stopped on to inactive.
func (n *Node) checkDaemonStop() {
	if !n.orders.leaving {
		return
	}
	for _, i := range n.order {
		i.want.active, i.want.again = false, false
		switch i.state {
		case service.Injected, service.Stopped, service.FailedReleased:
			if !unitHeld(i.unit) && !i.want.inactive {
				i.deactivate(service.DaemonStops)
				n.mark(i.unit)
			}
		case service.Starting, service.Started:
			n.wakeAt(i.unit, n.orders.leaveAt+handOverFor)
		}
	}
}
