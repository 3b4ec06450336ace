package preflight

import (
	"slices"

	"srr/internal/agent"
	"srr/internal/service"
)

// Service is the input of Plan for one service.
type Service struct {
	Name  string
	Unit  service.Unit
	Agent agent.Agent
	// Needs are the needs other than the agent's: programs of the health check and of publish, interfaces.
	Needs []agent.Need
}

// Plan returns the needs of each service, for Runner.Set. It omits paths below a mount point of the same group: a
// standby lacks them until the start.
func Plan(services []Service) map[string][]agent.Need {
	mounts := MountsOf(services)
	plan := make(map[string][]agent.Need, len(services))
	for _, s := range services {
		var own []agent.Need
		if p, ok := s.Agent.(agent.Preflighter); ok {
			own = p.Needs()
		}
		needs := slices.DeleteFunc(slices.Concat(own, s.Needs), func(n agent.Need) bool { return mounts[s.Unit].Contain(n.Path) })
		for i, n := range needs {
			if n.Except != nil {
				needs[i].Validate = n.Except(mounts[s.Unit])
			}
		}
		plan[s.Name] = needs
	}
	return plan
}

// MountsOf returns the storage that each unit mounts.
func MountsOf(services []Service) map[service.Unit]agent.Mounts {
	mounts := map[service.Unit]agent.Mounts{}
	for _, s := range services {
		if m, ok := s.Agent.(agent.Mounter); ok && m.MountPoint() != "" {
			mounts[s.Unit] = append(mounts[s.Unit], m.MountPoint())
		}
	}
	return mounts
}
