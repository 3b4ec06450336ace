package config

import "srr/internal/doctor/hostcheck"

// PlatformNeeds returns what the configuration of a server requires of its host.
func (c *Config) PlatformNeeds() hostcheck.Needs {
	all := hostcheck.Needs{OSPF: !c.Direct, VTY: c.Routing.VTY}
	for i := range c.Services {
		one := c.Services[i].PlatformNeeds()
		all.Processes = all.Processes || one.Processes
		all.Helpers = all.Helpers || one.Helpers
	}
	return all
}

// PlatformNeeds returns what the service requires of its host.
func (s *Service) PlatformNeeds() hostcheck.Needs {
	return hostcheck.Needs{
		Processes: s.Agent.Traits().Groups || s.Check.Kind == CheckCommand,
		Helpers:   s.Strict || s.Agent.Mirror.Device != "",
	}
}
