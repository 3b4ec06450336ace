package membership

import (
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
)

// A node that has missed a roll call is not Up, although the routers still have a route to it. Each unit goes by one of
// the two verdicts.

// RollCallStage returns the stage of the roll call for a node.
func (v *View) RollCallStage(id routerid.ID) medium.Silence { return v.net.reach[id].Silence }

// OverdueUntil returns when a known node was last overdue in a roll call, or lost by one. That may be now.
func (v *View) OverdueUntil(id routerid.ID) time.Duration {
	if v.RollCallStage(id) >= medium.Overdue {
		return v.clock.Now()
	}
	return v.nodes[id].overdueUntil
}

// RetransmitsUntil returns until when a router may retransmit this node's routes after a known node was overdue. The next
// router discards a withdrawal that follows within MinLSArrival, and FRR does not retransmit one that it forwards. It is 0
// for an older version, whose clients such a route would attract.
func (v *View) RetransmitsUntil(id routerid.ID) time.Duration {
	if !v.HasGuards(id) {
		return 0
	}
	return v.OverdueUntil(id) + medium.GuardFor
}

// HasGuards reports whether a known node has at least medium.LevelOfGuards.
func (v *View) HasGuards(id routerid.ID) bool {
	r := v.nodes[id].Record
	return r != nil && r.Node.Level >= medium.LevelOfGuards
}

// Routed reports whether a node can be reached, regardless of a roll call.
func (v *View) Routed(id routerid.ID) bool { return v.net.reach[id].IsRouted() }

// UpFor reports whether a node counts as reachable for a unit, which may be nil.
func (v *View) UpFor(u *Unit, id routerid.ID) bool {
	if u != nil && u.followsRollCall {
		return v.Up(id)
	}
	return v.Routed(id)
}

// upForService is UpFor for the unit of a service on a node.
func (v *View) upForService(id routerid.ID, name string) bool {
	if r := v.net.reach[id]; r.Silence != medium.Lost {
		return r.State != medium.ReachDown // fast path without further lookups
	}
	u := v.local[name]
	if k := v.services[name]; u == nil && k != nil {
		u = v.units[k.part[id].unit]
	}
	return v.UpFor(u, id)
}

// FollowRollCall sets whether a unit counts a node that has missed a roll call as lost.
func (v *View) FollowRollCall(u *Unit, follows bool) {
	if u.followsRollCall == follows {
		return
	}
	u.followsRollCall = follows
	for _, p := range v.all {
		if v.RollCallStage(p.ID) == medium.Lost {
			v.reportPartner(p, u.Services)
		}
	}
}

// reportPartner emits Joined or Left for those of the services that both nodes have.
func (v *View) reportPartner(p *Node, names []string) {
	for _, name := range names {
		switch u := v.local[name]; {
		case u == nil || p.Of(name).Record == nil:
		case v.UpFor(u, p.ID):
			v.emit(Event{Kind: Joined, Node: p.ID, Service: name})
		default:
			v.emit(Event{Kind: Left, Node: p.ID, Service: name})
		}
	}
}

// HolderMissedRollCall reports whether a node that ran a unit is lost, and may be beyond a partition that the routers
// have not confirmed. That includes one whose route had yet to arrive. A frozen one is not, since its kernel responds.
func (v *View) HolderMissedRollCall(u *Unit) bool {
	return slices.ContainsFunc(v.all, func(p *Node) bool {
		r := v.net.reach[p.ID]
		isUnconfirmed := r.State == medium.ReachDown && r.Silence >= medium.Overdue
		return isUnconfirmed && r.FrozenSince == 0 && (p.reportsHeld(u) || p.lastReportedHeld(u))
	})
}

// lastReportedHeld reports whether a record that held a unit has disappeared, as when the peer link closes that had the
// only copy.
func (p *Node) lastReportedHeld(u *Unit) bool {
	return slices.ContainsFunc(u.Services, func(name string) bool {
		gone := p.Of(name).gone
		return gone != nil && gone.held
	})
}

func (p *Node) reportsHeld(u *Unit) bool {
	return p.Record != nil && slices.ContainsFunc(u.Services, func(name string) bool {
		r := p.Of(name).Record
		return r != nil && r.Instance.State.Held()
	})
}

// FrozenHolderUntil returns until when a unit waits for a holder that has missed a roll call although its kernel
// responds: for as long as for any silent srrd. It is 0 if there is no such holder.
func (v *View) FrozenHolderUntil(u *Unit) (until time.Duration) {
	for _, p := range v.all {
		since := v.net.reach[p.ID].FrozenSince
		if since == 0 {
			continue
		}
		for _, name := range u.Services {
			switch r := p.Of(name).Record; {
			case r == nil || !r.Instance.Holds():
			case r.Instance.DeadAfter == 0:
				return Never
			default:
				until = max(until, since+r.Instance.DeadAfter)
			}
		}
	}
	return until
}
