package whatif

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"srr/internal/service"
)

// restoreAvoid lets the simulated nodes apply anti-affinity themselves. A record has neither the avoided services nor,
// while its node runs one of them, the configured preference, so both are taken from the local configuration.
func (m *Model) restoreAvoid() {
	avoids := map[service.Unit][]string{}
	for _, s := range m.own {
		avoids[s.Unit()] = append(avoids[s.Unit()], s.Avoid...)
	}
	for _, x := range m.machines {
		for k := range x.instances {
			in := &x.instances[k]
			own := m.ownSpec(in.spec.Name)
			if own != nil {
				in.spec.Avoid = own.Avoid
			}
			beside := slices.ContainsFunc(avoids[in.spec.Unit()], func(name string) bool {
				other := x.instance(name)
				return other != nil && other.state.Held()
			})
			switch {
			case x.id == m.snapshot.RouterID && in.colocated:
				in.spec.Preference = own.Preference
			case beside && !in.colocated: // that node's configuration lacks the key
				in.spec.Avoid = nil
			case beside && own != nil:
				in.spec.Preference = own.Preference
				m.assumed = append(m.assumed, fmt.Sprintf("without anti-affinity, %s has the same preference on %s as on this node", in.spec.Name, x.name))
			case in.colocated:
				m.assumed = append(m.assumed, fmt.Sprintf("%s keeps preference 0 on %s: this node does not know which service it avoids there", in.spec.Name, x.name))
			}
		}
	}
}

// withAvoidance adds the units that anti-affinity relates to the given ones, directly or not.
func (m *Model) withAvoidance(units map[service.Unit]bool) map[service.Unit]bool {
	all := maps.Clone(units)
	for size := 0; size < len(all); {
		size = len(all)
		for _, s := range m.own {
			for _, name := range s.Avoid {
				other := cmp.Or(m.own[name], &service.Spec{Name: name})
				if all[s.Unit()] || all[other.Unit()] {
					all[s.Unit()], all[other.Unit()] = true, true
				}
			}
		}
	}
	return all
}
