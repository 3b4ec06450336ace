package node

import (
	"fmt"
	"slices"

	"srr/internal/node/selection"
)

// Remembers counts everything that this node keeps of others.
func (n *Node) Remembers() int {
	sum := len(n.journal.alarms) + n.others.Remembers()
	for _, u := range n.units {
		sum += len(u.answered)
	}
	return sum
}

// ClaimAsReleased makes the claims of this node what versions say that draw no lots: nothing
// before it runs a unit, and then one more than the highest that others say.
func (n *Node) ClaimAsReleased() {
	for _, u := range n.units {
		var others uint64
		for _, f := range u.view.facts {
			for _, m := range f.Members {
				if f.Node != n.opt.RouterID {
					others = max(others, m.Claim)
				}
			}
		}
		switch {
		case selection.IsLot(u.claim) && !holdsAny(u):
			n.setClaim(u, 0)
		case u.claim == selection.FirstClaim:
			n.setClaim(u, others+1)
		default:
			continue
		}
		n.stale = true
	}
}

// Untold says how the alarms that were told differ from those that the state makes; "" if they do not.
func (n *Node) Untold() string {
	if now := n.ownAlarms(); !slices.Equal(n.journal.alarms, now) {
		return fmt.Sprintf("%v, not %v", n.journal.alarms, now)
	}
	for _, i := range n.order {
		if now := n.alarmsOf(i); !slices.Equal(i.faults.told, now) {
			return fmt.Sprintf("%v, not %v", i.faults.told, now)
		}
	}
	return ""
}

// DueAfter takes facts, and counts the units that would be evaluated because of them.
func (n *Node) DueAfter(facts ...Input) int {
	for _, in := range facts {
		n.take(in)
		n.react()
	}
	return len(n.schedule.due)
}
