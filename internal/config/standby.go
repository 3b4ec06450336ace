package config

import (
	"net/netip"
	"slices"
	"strings"

	"srr/internal/service"
)

// standby decides whether the check of a service ranks its node, and where it runs then.
func (v *validator) standby(s *ServiceSection, out *Service) {
	k := &s.Check
	explicit := k.Standby || k.Required
	switch why := v.standbyConflict(s, out, explicit); {
	case k.Required && v.has(&k.Standby) && !k.Standby:
		v.failAt(v.where(&k.Required), "remove one of the two keys", "a required check runs on standbys, and standby is false")
	case why != "" && explicit:
		v.failAt(v.where(&k.Standby, &k.Required), "remove standby and required", "the check cannot run on standbys: %s", why)
	case why == "" && (explicit || !v.has(&k.Standby)):
		// The target of a command is unknown, unless the file says that it works on a standby.
		addresses := v.unitAddresses(s, out)
		named := namesAddress(&out.Check, addresses)
		out.StandbyCheck = service.StandbyCheck{
			Ranked: true, Required: k.Required,
			OnStandby:     !named,
			WithAddresses: named || out.Check.Kind == CheckCommand && !explicit && len(addresses) > 0,
		}
	}
}

// standbyConflict returns why a failed check must count as a service failure; "" if it may merely rank the node.
func (v *validator) standbyConflict(s *ServiceSection, out *Service, explicit bool) string {
	agents, _ := v.agents(s)
	switch {
	case !out.HasCheck:
		return "the service has no check"
	case len(agents) > 0:
		return "srrd starts the service (" + agents[0].Key + "), so it does not run there"
	case out.Leader:
		return "it is a leader check"
	case s.Group != "" && !s.Critical:
		return "the service is not a critical member of its group"
	}
	for _, name := range v.unitMembers(s, out) {
		o := v.file.Services[name]
		if agents, _ := v.agents(o); len(agents) > 0 && !explicit {
			return "it may need " + name
		}
		switch {
		case !o.isStrict():
		case !explicit:
			return name + " is strict"
		case namesAddress(&out.Check, v.unitAddresses(s, out)):
			return name + " is strict, so a standby must not have the address that the check names"
		}
	}
	return ""
}

// unitMembers returns the service and all services that move with it.
func (v *validator) unitMembers(s *ServiceSection, out *Service) []string {
	if s.Group == "" {
		return []string{out.Name}
	}
	return slices.DeleteFunc(slices.Clone(v.names), func(name string) bool { return v.file.Services[name].Group != s.Group })
}

func (v *validator) unitAddresses(s *ServiceSection, out *Service) (all []netip.Addr) {
	for _, name := range v.unitMembers(s, out) {
		for _, a := range v.file.Services[name].Addresses {
			all = append(all, a.Addr)
		}
	}
	return all
}

// namesAddress reports whether a check is aimed at one of the addresses.
func namesAddress(c *CheckSpec, addresses []netip.Addr) bool {
	return slices.ContainsFunc(addresses, func(a netip.Addr) bool {
		return slices.ContainsFunc(c.Targets, func(t netip.AddrPort) bool { return t.Addr() == a }) ||
			slices.ContainsFunc(c.Command, func(word string) bool { return mentions(word, a) })
	})
}

// mentions reports whether a word contains an address, and not only a longer one.
func mentions(word string, a netip.Addr) bool {
	digits := "0123456789"
	if a.Is6() {
		digits += "abcdefABCDEF"
	}
	parts := strings.Split(word, a.String())
	for k := 1; k < len(parts); k++ {
		if before, after := parts[k-1], parts[k]; strings.TrimRight(before, digits) == before && strings.TrimLeft(after, digits) == after {
			return true
		}
	}
	return false
}
