package config

import (
	"maps"
	"slices"

	"srr/internal/service"
)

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

// FencedUnits returns the units with a member that has fencing: required.
func FencedUnits(services []Service) map[service.Unit]bool {
	units := map[service.Unit]bool{}
	for i := range services {
		if s := &services[i]; s.RequiresFencing {
			units[s.Unit()] = true
		}
	}
	return units
}

// strict checks the requirements of a strict service, and rejects conflicting keys.
func (v *validator) strict(s *ServiceSection) {
	if s.OnStopFailure == "fence" && !v.leased(s) {
		v.failAt(v.where(&s.OnStopFailure), "add exclusion: strict, or remove the key",
			"on-stop-failure: fence needs a strict service: only a node that holds a lease can be fenced")
	}
	v.requiredFencing(s)
	if !s.isStrict() {
		return
	}
	at := v.where(&s.Exclusion, &s.Mirror, s)
	if q := v.file.Quorum; s.runsOn(v.node) && (q == nil || v.file.Shared && len(q.Voters) == 0) {
		what := "a strict service"
		if s.mirrored() {
			what = "a mirrored disk"
		}
		hint := "add quorum: {voters: {NODE: ADDRESS, …}} with three voters to the main file, or remove the key"
		if v.shared != nil {
			hint = "a cluster has voters once it has three members: add a server or a witness with srrctl node add NAME=ADDRESS; " +
				"or give two servers a storage witness with srrctl quorum set SERVER SERVER NAME=/PATH"
		}
		v.failAt(at, hint, "%s needs voters, and there is no quorum", what)
	}
	if s.Release == "address" {
		v.failAt(v.where(&s.Release), "write verified, or remove the key", "release by address contradicts exclusion: strict")
	}
	if v.has(&s.DeadAfter) && s.DeadAfter != 0 {
		v.failAt(v.where(&s.DeadAfter), "remove the key", "dead-after contradicts exclusion: strict: other nodes wait until the lease expires")
	}
}

// leased reports whether the service is protected by a lease, its own or its group's.
func (v *validator) leased(s *ServiceSection) bool {
	if s.isStrict() || s.Group == "" {
		return s.isStrict()
	}
	for _, other := range v.file.Services {
		if other.Group == s.Group && other.isStrict() {
			return true
		}
	}
	return false
}

func (v *validator) requiredFencing(s *ServiceSection) {
	if s.Fencing != "required" {
		return
	}
	if !v.leased(s) {
		v.failAt(v.where(&s.Fencing), "add exclusion: strict, or remove the key",
			"fencing: required needs a strict service: only a node that holds a lease can be fenced")
	}
	for _, name := range slices.Sorted(maps.Keys(v.file.Services)) {
		other := v.file.Services[name]
		isInUnit := other == s || s.Group != "" && other.Group == s.Group
		if isInUnit && other.Mirror.Takeover == "fast" {
			v.failAt(v.where(&s.Fencing), "remove one of the two keys",
				"fencing: required contradicts takeover: fast of %s, which does not even wait for the lease", name)
		}
	}
}
