package node

import (
	"fmt"
	"slices"

	"srr/internal/node/selection"
)

// Remembers counts this node's entries about other nodes.
func (n *Node) Remembers() int {
	sum := len(n.journal.alarms) + n.peers.Size()
	for _, u := range n.units {
		sum += len(u.contest.answered)
	}
	return sum
}

// ClaimAsReleased emulates the claims of versions without lots: 0 before the node runs a unit, and then one more than
// the peers' highest.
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
		for _, i := range u.members {
			n.reviewRecord(i)
		}
	}
}

// Untold describes how the reported alarms differ from those of the current state, or returns "".
func (n *Node) Untold() string {
	if now := n.ownAlarms(); !slices.Equal(n.journal.alarms, now) {
		return fmt.Sprintf("%v, not %v", n.journal.alarms, now)
	}
	for _, i := range n.order {
		if now := n.alarmsOf(i); !slices.Equal(i.faults.reported, now) {
			return fmt.Sprintf("%v, not %v", i.faults.reported, now)
		}
	}
	return ""
}

// StepWithoutMarks takes an input as if its handler had forgotten to mark any unit.
func (n *Node) StepWithoutMarks(in Input) {
	n.handleInput(in)
	n.schedule.take()
}

// ForgetTimers drops the timers of all units, as if their rules had set none.
func (n *Node) ForgetTimers() {
	for _, u := range n.units {
		n.schedule.timers.Clear(u)
	}
}

// SetAudit sets Options.Audit.
func (n *Node) SetAudit(report func(finding string)) { n.opt.Audit = report }

// DueAfter takes facts, and counts the units that would be evaluated because of them.
func (n *Node) DueAfter(facts ...Input) int {
	for _, in := range facts {
		n.handleInput(in)
		n.handlePeerEvents()
	}
	return len(n.schedule.due)
}

// OutdatedRecords returns the services whose published records differ from fresh ones. Call it after Output.
func (n *Node) OutdatedRecords() (names []string) {
	for _, i := range n.order {
		if published := i.record.rec.Instance; published != nil && n.medium.up {
			fresh := *n.instanceBody(i)
			fresh.CheckedAt = published.CheckedAt
			if !published.Same(&fresh) {
				names = append(names, i.spec.Name)
			}
		}
	}
	return names
}
