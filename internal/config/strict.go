package config

import "srr/internal/service"

// StrictUnits returns the units that run only with a lease. One strict member makes its whole group strict.
func StrictUnits(services []Service) map[service.Unit]bool {
	units := map[service.Unit]bool{}
	for i := range services {
		if s := &services[i]; s.Strict {
			units[s.Unit()] = true
		}
	}
	return units
}
