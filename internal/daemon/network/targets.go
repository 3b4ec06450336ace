package network

import (
	"fmt"
	"net/netip"

	"srr/internal/config"
	"srr/internal/medium"
	"srr/internal/status"
)

// targets are where a service is probed from outside. They change only with the configuration.
type targets struct {
	definition definition
	addresses  []netip.Addr
	// pinged are the addresses that other hosts can name, which excludes link-local ones.
	pinged medium.AddressSet
	// checks says where the service's check finds it from another node, by the position of the address.
	checks map[int]netip.AddrPort
	// overTCP: the check connects by TCP, so a witness can test its port.
	overTCP bool
}

func targetsOf(s *config.Service) *targets {
	t := &targets{definition: definitionOf(s), addresses: s.Addresses, checks: outsideTargets(s), overTCP: s.Check.Kind != config.CheckDNS}
	for k, a := range s.Addresses {
		t.pinged.Include(k, !a.IsLinkLocalUnicast())
	}
	return t
}

// definitionOf omits the timing of the check, which an operator may change during an outage.
func definitionOf(s *config.Service) definition {
	c := &s.Check
	check := medium.NameHash(fmt.Sprint(c.Kind, c.Targets, c.HTTP, c.DNS))
	return definition{s.Digest, max(check, anyCheck+1), s.OutsideProbes}
}

// outsideTargets returns targets.checks. A check of the loopback address is tried at the service's addresses.
func outsideTargets(s *config.Service) map[int]netip.AddrPort {
	if kind := s.Check.Kind; kind != config.CheckTCP && kind != config.CheckHTTP && kind != config.CheckDNS || s.Check.Leader {
		return nil
	}
	all := map[int]netip.AddrPort{}
	for _, t := range s.Check.Targets {
		for k, a := range s.Addresses {
			if a == t.Addr() || t.Addr().IsLoopback() {
				all[k] = netip.AddrPortFrom(a, t.Port())
			}
		}
	}
	return all
}

// existing returns those of the probes that the service has.
func (t *targets) existing(p medium.Probes) (kept medium.Probes) {
	for k := range t.addresses {
		kept.Ping.Include(k, p.Ping.Has(k))
		kept.Check.Include(k, p.Check.Has(k))
	}
	return kept
}

// forWitness returns the target of a witness for the address at position k.
func (t *targets) forWitness(k int) netip.AddrPort {
	if check := t.checks[k]; check.IsValid() && t.overTCP {
		return check
	}
	return netip.AddrPortFrom(t.addresses[k], 0)
}

// configureProbes follows a new configuration.
func (n *Network) configureProbes() {
	n.targets = map[string]*targets{}
	n.witnessed.targets = nil
	probed := map[netip.Addr]bool{}
	for _, s := range n.host.Config().ByPriority {
		if len(s.Addresses) == 0 {
			continue
		}
		t := targetsOf(s)
		n.targets[s.Name] = t
		for k, a := range s.Addresses {
			if s.OutsideProbes && t.pinged.Has(k) {
				probed[a] = true
				n.witnessed.targets = append(n.witnessed.targets, t.forWitness(k))
			}
		}
	}
	n.responses.keepOnly(probed)
	if inputs := n.prober.redefine(n.targets, n.responses); len(inputs) > 0 {
		n.host.Step(inputs...)
	}
}

// witnessed is what the witnesses observe.
type witnessed struct {
	targets []netip.AddrPort
	// responds has the targets with a result: whether any witness gets a response. It is nil if no witness probes.
	responds map[netip.AddrPort]bool
	fault    string // why one cannot probe some of them
}

// WitnessTargets returns what the witnesses are to probe, where port 0 stands for a ping. It is called in the loop, and
// the list is immutable.
func (n *Network) WitnessTargets() []netip.AddrPort { return n.witnessed.targets }

// SetWitnessed replaces the results of the witnesses; nil: none probes. It is called in the loop.
func (n *Network) SetWitnessed(responds map[netip.AddrPort]bool, fault string) {
	n.witnessed.responds = responds
	n.witnessed.fault = fault
	for target, does := range responds {
		if does {
			n.responses.noteWitnessed(target)
		}
	}
}

// Probing implements status.Source.
func (n *Network) Probing(service string) (p status.Probing) {
	t := n.targets[service]
	if t == nil || !t.definition.probed {
		return p
	}
	p = status.Probing{Addresses: t.addresses, Pinged: t.pinged, Checks: t.checks}
	_, p.Earlier = n.responses.proven(t)
	p.Witness.Active = n.witnessed.responds != nil
	p.Witness.Fault = n.witnessed.fault
	for k := range t.addresses {
		responds, hasResult := n.witnessed.responds[t.forWitness(k)]
		p.Witness.Silent.Include(k, hasResult && !responds)
		p.Witness.Earlier.Include(k, n.responses.saved.Witnesses[t.forWitness(k)])
	}
	return p
}
