package node

import (
	"fmt"
	"slices"

	"srr/internal/base/routerid"
	"srr/internal/node/membership"
	"srr/internal/node/selection"
	"srr/internal/service"
)

// noteConfigMismatch notes the services that are configured differently on other nodes.
func (n *Node) noteConfigMismatch(u *unit) {
	for _, i := range u.members {
		i.faults.differs, i.faults.otherAddresses = u.view.difference(i)
	}
}

// noteDiffering tracks the nodes whose configuration differs from the reference. A change of the reference changes
// the ranks, and a claim made under the old ranks may still be in transit, so this node waits briefly before it
// claims (docs/internals/decisions/placement.md).
func (n *Node) noteDiffering(u *unit) {
	same := func(id routerid.ID) bool {
		return slices.ContainsFunc(u.view.order, func(c selection.Candidate) bool { return c.Node == id && c.SameConfig })
	}
	before := len(u.differing)
	u.differing = slices.DeleteFunc(u.differing, same)
	moved := len(u.differing) < before
	for i := range u.view.order {
		if c := &u.view.order[i]; !c.SameConfig && !slices.Contains(u.differing, c.Node) {
			u.differing, moved = append(u.differing, c.Node), true
		}
	}
	if moved {
		u.rankMoved = n.now.Boot
	}
}

// difference describes a node on which the service is configured differently, if any. Differing addresses are
// reported separately, because they are normal during a rolling reload.
func (v *view) difference(i *instance) (differs, otherAddresses string) {
	for _, e := range v.unit.Elsewhere {
		if e.Instance.Service == i.spec.Name {
			return fmt.Sprintf("%s on %s, %s here: only one of them can run it", inUnit(membership.UnitOf(e.Instance)), e.Node, inUnit(i.unit.Key)), ""
		}
	}
	for k := range v.facts {
		for _, m := range v.facts[k].Members {
			switch {
			case m.Service != i.spec.Name || m.Digest == i.spec.Digest || !v.facts[k].Reachable:
			case (m.Anycast.Min > 0) != i.unit.Anycast:
				differs = "only one of this node and " + v.facts[k].Node.String() + " has it as an anycast service, so they do not run it together"
			case slices.Equal(m.Addresses, i.spec.Addresses) && i.unit.Anycast:
				differs = "configured differently on " + v.facts[k].Node.String()
			case slices.Equal(m.Addresses, i.spec.Addresses):
				differs = "configured differently on " + v.facts[k].Node.String() + "; a node whose configuration differs from the active node's ranks lower"
			default:
				otherAddresses = fmt.Sprintf("%s has different addresses for this service: %v; after a failover, the new active node uses its own", v.facts[k].Node, m.Addresses)
			}
		}
	}
	return differs, otherAddresses
}

func inUnit(u service.Unit) string {
	if u.Group {
		return "in group " + u.Name
	}
	return "in no group"
}
