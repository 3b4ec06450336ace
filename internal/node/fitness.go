package node

import (
	"slices"

	"srr/internal/medium"
	"srr/internal/service"
)

// Fitness counts the strict units that are to run, and those of them that this node could serve. It decides a race on a
// storage witness. The other server is silent then, so a doubt about the path counts although it is no verdict yet.
func (n *Node) Fitness() (units, able int) {
	for _, u := range n.units {
		if !u.Strict || u.intent.Kind == medium.IntentStopped {
			continue
		}
		units++
		if n.couldServe(u) {
			able++
		}
	}
	return units, able
}

func (n *Node) couldServe(u *unit) bool {
	lacksPath := func(i *instance) bool {
		return i.address.Path.InDoubt() || i.lacksGateway() || n.cutOff() && !i.address.Path.IsCarried()
	}
	if n.admin.leaving || n.admin.flags.Has(medium.DrainHard) || slices.ContainsFunc(u.members, lacksPath) {
		return false
	}
	if n.condition.watchdogFault != "" && !holdsStarted(u) {
		return false
	}
	isUnfit := func(i *instance) bool {
		isUsable := i.state.Active() && i.state != service.FailedReleased && i.state != service.FailedHeld
		return i.staleReplica != "" || u.essential(i) && (!isUsable || i.unhealthy())
	}
	return holdsStarted(u) || !slices.ContainsFunc(u.members, isUnfit)
}
