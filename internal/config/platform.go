package config

import (
	"slices"

	"srr/internal/platform"
)

// PlatformNeeds returns what the configuration of a server requires of its host.
func (c *Config) PlatformNeeds() platform.Needs {
	enforcer := len(c.Quorum.Voters) > 0
	processes := slices.ContainsFunc(c.Services, func(s Service) bool { return s.StartsProcesses() })
	return platform.Needs{Processes: enforcer || processes, OSPF: !c.Direct, VTY: c.Routing.VTY}
}

// StartsProcesses reports whether the service cannot work unless srrd starts processes in control groups.
func (s *Service) StartsProcesses() bool {
	return s.Agent.Traits().Groups || s.Agent.Mirror.Device != "" || s.Check.Kind == CheckCommand
}
