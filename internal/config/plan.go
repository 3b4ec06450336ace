package config

import (
	"cmp"
	"slices"
)

// Plan is the part of a reload that can be applied now.
type Plan struct {
	// Now is the new configuration with the blocked parts unchanged. It is nil if the new one belongs to another node
	// or cluster, and must not be used at all.
	Now     *Config
	Live    []Change // applied by Now
	Blocked []Change // not applied by Now
}

// Of returns the blocked changes of a service.
func (p *Plan) Of(service string) (blocked []Change) {
	for _, c := range p.Blocked {
		if c.Service == service {
			blocked = append(blocked, c)
		}
	}
	return blocked
}

// PlanReload compares two configurations as Diff does. A blocked change delays no unrelated service: a service or its
// group is updated atomically, together with the services that it exchanges an address or an ID with.
func PlanReload(old, next *Config, now Running) Plan {
	p := Plan{}
	p.Live, p.Blocked = Diff(old, next, now)
	if !slices.EqualFunc(nodeIdentity(old), nodeIdentity(next), func(a, b property) bool { return a == b }) {
		return p
	}
	p.awaitRouting(old, next)
	held := heldBack(old, next, p.Blocked)
	var live []Change
	for _, c := range p.Live {
		if with := held[c.Service]; with != "" {
			c.Block = Block{Reason: RelatedBlocked, Other: with}
			p.Blocked = append(p.Blocked, c)
			continue
		}
		live = append(live, c)
	}
	p.Live, p.Now = live, mix(old, next, held)
	return p
}

// awaitRouting blocks the services with a host route that only another medium or protocol could announce.
func (p *Plan) awaitRouting(old, next *Config) {
	p.Live = slices.DeleteFunc(p.Live, func(c Change) bool {
		s := next.Service(c.Service)
		if s == nil || !old.Direct || len(old.ByOSPFd(s)) == 0 {
			return false
		}
		c.Reason = NoAnnouncer
		p.Blocked = append(p.Blocked, c)
		return true
	})
}

// mix returns next, with the held services and the restart-only settings taken from old.
func mix(old, next *Config, held map[string]string) *Config {
	c := *next
	c.Routing.VTY, c.Console, c.Paths, c.Quorum = old.Routing.VTY, old.Console, old.Paths, reloadedQuorum(old, next)
	c.Routing.BGP, c.Direct, c.Heartbeat = old.Routing.BGP, old.Direct, old.Heartbeat
	c.Routing.Connected, c.Tolerance = old.Routing.Connected, old.Tolerance
	if peersBlocked(old, next) != atOnce {
		c.Peers = old.Peers
	}
	c.Medium = old.Medium
	c.Medium.Signatures = next.Medium.Signatures
	c.Medium.Heartbeats = next.Medium.Heartbeats
	if len(held) == 0 {
		return &c
	}
	c.Services = nil
	for _, from := range []struct {
		services []Service
		held     bool
	}{{old.Services, true}, {next.Services, false}} {
		for i := range from.services {
			if s := &from.services[i]; (held[s.Name] != "") == from.held {
				c.Services = append(c.Services, *s)
			}
		}
	}
	slices.SortFunc(c.Services, func(a, b Service) int { return cmp.Compare(a.Name, b.Name) })
	return &c
}

// heldBack maps each service that must stay unchanged to the related service with a blocked change: combining the new
// version of one with the old version of the other could be invalid.
func heldBack(old, next *Config, blocked []Change) map[string]string {
	held := map[string]string{}
	before, after := old.byName(), next.byName()
	byTie := map[string][]string{} // services by their ties
	for _, services := range []map[string]*Service{before, after} {
		for name, s := range services {
			for _, t := range s.ties() {
				byTie[t] = append(byTie[t], name)
			}
		}
	}
	var hold func(name, with string)
	hold = func(name, with string) {
		if held[name] != "" {
			return
		}
		held[name] = with
		for _, s := range []*Service{before[name], after[name]} {
			if s == nil {
				continue
			}
			for _, t := range s.ties() {
				tied := byTie[t]
				delete(byTie, t) // each is followed once
				for _, other := range tied {
					hold(other, with)
				}
			}
		}
	}
	for _, c := range blocked {
		if c.Service != "" {
			hold(c.Service, c.Service)
		}
	}
	return held
}

// ties returns the name, ID, group and addresses, which relate a service to others in either configuration.
func (s *Service) ties() []string {
	ties := []string{"id " + s.Name, "id " + s.id()}
	if s.Group != "" {
		ties = append(ties, "group "+s.Group)
	}
	for _, a := range s.Addresses {
		ties = append(ties, a.String())
	}
	return ties
}
