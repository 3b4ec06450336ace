package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/node/selection"
	"srr/internal/status/diagnosis"
)

// noteColocation describes each unit that runs on the same node as a service that it avoids.
func (a *assessor) noteColocation() {
	for k := range a.snapshot.Units {
		u := &a.snapshot.Units[k]
		all := a.candidates(u.Key())
		at := slices.IndexFunc(all, func(c selection.Candidate) bool {
			return c.Colocated && slices.ContainsFunc(u.Members, func(name string) bool {
				i := a.byName[name].On(c.Node)
				return i != nil && i.Runs() && i.AnycastMin == 0
			})
		})
		if at >= 0 {
			on := &all[at]
			u.Colocated = fmt.Sprintf("shares %s with %s, because %s", a.snapshot.NodeTitle(on.Node), a.avoidedOn(u, on.Node), a.whyColocated(on, all))
		}
	}
}

// avoidedOn names the services on a node that a unit avoids. Only a node that has the unit knows the names.
func (a *assessor) avoidedOn(u *api.Unit, id routerid.ID) string {
	var names []string
	for _, member := range u.Members {
		for _, name := range a.byName[member].Avoid {
			if other := a.byName[name]; other != nil && other.On(id) != nil && other.On(id).Occupies() {
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	if len(names) == 0 {
		return "a service that it avoids"
	}
	return strings.Join(slices.Compact(names), " and ") + ", which it avoids"
}

// whyColocated says why the holder keeps a unit although it runs an avoided service.
func (a *assessor) whyColocated(holder *selection.Candidate, all []selection.Candidate) string {
	why := "no other node is eligible"
	for k := range all {
		switch c := &all[k]; {
		case c.Node == holder.Node, !c.Eligible():
		case c.Colocated:
			why = "every eligible node runs a service that it avoids"
		default:
			name := a.snapshot.NodeTitle(c.Node)
			if order, rule := selection.Compare(holder, c); order < 0 {
				return fmt.Sprintf("that node is ahead of %s by the rule %q", name, rule)
			}
			return name + " has not taken it over yet"
		}
	}
	return why
}

// explainAvoids says where each of the avoided services runs.
func explainAvoids(s *api.Snapshot, names []string) (out []string) {
	for _, name := range names {
		where := "is not configured on any node"
		if svc, err := s.FindService(name); err == nil {
			w := diagnosis.Locate(s, svc)
			where = map[api.Runs]string{
				api.Running: "runs on " + w.Titles(), api.NotRunning: "runs nowhere", api.NotKnown: "may run on " + cmp.Or(w.Titles(), "another node"),
			}[w.Runs]
		}
		out = append(out, name+", which "+where)
	}
	return out
}
