package status

import (
	"slices"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/node/membership"
	"srr/internal/node/selection"
	"srr/internal/service"
)

// candidates returns the nodes that have a unit. The core ranks only locally configured units; the others are
// evaluated from the records in the same way.
func (c *catalog) candidates(u service.Unit) []selection.Candidate {
	if ranked, here := c.src.Core.Rankings[u]; here {
		return ranked
	}
	if c.foreign == nil {
		c.evaluateForeign()
	}
	return c.foreign[u]
}

// candidateOn returns the ranking data of a node for a unit, or nil.
func (c *catalog) candidateOn(u service.Unit, id routerid.ID) *selection.Candidate {
	all := c.candidates(u)
	if k := slices.IndexFunc(all, func(c selection.Candidate) bool { return c.Node == id }); k >= 0 {
		return &all[k]
	}
	return nil
}

func (c *catalog) evaluateForeign() {
	c.foreign = map[service.Unit][]selection.Candidate{}
	for id, h := range c.peers {
		members := map[service.Unit][]*medium.Instance{}
		for k := range h.instances {
			i := h.instances[k].Instance
			u := membership.UnitOf(i)
			if _, here := c.src.Core.Rankings[u]; !here {
				members[u] = append(members[u], i)
			}
		}
		for u, list := range members {
			f := selection.Facts{Node: id, Reachable: h.state.state != api.NodeDown, Known: h.Node != nil, Duplicate: h.Duplicate, Members: list}
			if f.Known {
				f.Flags = h.Node.Node.Flags
			}
			c.foreign[u] = append(c.foreign[u], selection.Evaluate(&selection.Unit{Critical: c.critical[u], Intent: c.intents[u]}, &f))
		}
	}
}

// usable reports whether the instance is active, has not failed, and is not leaving.
func usable(i *api.Instance) bool {
	var b medium.Instance
	return b.State.UnmarshalText([]byte(i.State)) == nil && b.Usable() && i.Offered() && !i.Has(api.FlagLeaving) && !i.Has(api.FlagFailing)
}
