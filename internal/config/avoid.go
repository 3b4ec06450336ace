package config

import (
	"cmp"
	"maps"
	"slices"
)

// antiAffinity checks the avoid keys. A group moves as a whole, so it is one vertex of a cycle.
func (v *validator) antiAffinity() {
	edges := map[string][]edge{}
	for _, name := range v.names {
		s := v.file.Services[name]
		for i, avoided := range s.Avoid {
			at := v.where(&s.Avoid[i], &s.Avoid)
			switch other := v.file.Services[avoided]; {
			case slices.Index(s.Avoid, avoided) < i:
				v.failAt(at, "remove one of them", "%s is listed twice", avoided)
			case other == nil && v.file.Groups[avoided] != nil:
				v.failAt(at, "name one of its services", "%s is a group, and avoid lists services", avoided)
			case other == nil: // no error: a file may lack the services of other nodes
				v.warnAt(at, cmp.Or(didYouMean(avoided, v.names), "remove it, unless other nodes have that service"),
					"service %q is not defined on this node, so avoiding it has no effect here", Clip(avoided))
			case other == s:
				v.failAt(at, "remove it", "%s cannot avoid itself", name)
			case s.Group != "" && s.Group == other.Group:
				v.failAt(at, "take one of them out of the group", "%s cannot avoid %s: the members of group %s run on one node", name, avoided, s.Group)
			default:
				edges[unitName(name, s)] = append(edges[unitName(name, s)], edge{unitName(avoided, other), at})
			}
		}
	}
	v.cycles(slices.Sorted(maps.Keys(edges)), func(unit string) []edge { return edges[unit] },
		"one direction is enough to separate two services: keep avoid on the one that is cheaper to move", "avoid forms a cycle: %s")
}

func unitName(name string, s *ServiceSection) string {
	if s.Group != "" {
		return "group " + s.Group
	}
	return name
}
