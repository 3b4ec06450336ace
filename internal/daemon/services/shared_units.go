package services

import (
	"slices"

	"srr/internal/config"
	"srr/internal/node"
)

// sharingUnits returns the sets of services that name the same systemd unit.
func sharingUnits(services []config.Service) (sets [][]string) {
	byUnit := map[string][]string{}
	for i := range services {
		if s := &services[i]; s.Agent.Unit != "" {
			byUnit[s.Agent.Unit] = append(byUnit[s.Agent.Unit], s.Name)
		}
	}
	for _, names := range byUnit {
		if len(names) > 1 {
			sets = append(sets, names)
		}
	}
	return sets
}

// startedByOthers returns the services whose systemd unit srrd runs here for another service. They are no strays, and
// their stop would interrupt that service.
func (sv *Services) startedByOthers(probed map[string]node.ProbeWant) map[string]bool {
	inUse := func(name string) bool { return probed[name].ID == 0 && !sv.host.Inactive(name) }
	excused := map[string]bool{}
	for _, names := range sv.agents.Load().sharing {
		if slices.ContainsFunc(names, inUse) {
			for _, name := range names {
				excused[name] = true
			}
		}
	}
	return excused
}
