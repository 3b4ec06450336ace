package switchover

import (
	"fmt"
	"slices"

	"srr/internal/api"
	"srr/internal/base/subnet"
	"srr/internal/config"
	"srr/internal/service"
)

// Holding is a service of which keepalived is master on this host.
type Holding struct {
	Service   *config.Service
	Addresses []subnet.Connected // as keepalived has set them
}

// Held returns the services that have a LAN address on this host which srrd has not set, and the other members
// of their groups.
func Held(c *config.Config, host []subnet.Connected) []Holding {
	var all []Holding
	units := map[service.Unit]bool{}
	for i := range c.Services {
		h := Holding{Service: &c.Services[i]}
		for _, a := range host {
			if h.Service.LAN[a.Addr].Is() && !a.HasLifetime && a.Interface != "lo" {
				h.Addresses, units[h.Service.Unit()] = append(h.Addresses, a), true
			}
		}
		all = append(all, h)
	}
	return slices.DeleteFunc(all, func(h Holding) bool { return !units[h.Service.Unit()] })
}

// known returns srrd's view of a service.
func known(s *api.Snapshot, name string) api.Service {
	if i := slices.IndexFunc(s.Services, func(v api.Service) bool { return v.Name == name }); i >= 0 {
		return s.Services[i]
	}
	return api.Service{}
}

// adoptable returns why srrd could not take the services over, or nil.
func adoptable(c *config.Config, held []Holding, s *api.Snapshot) error {
	for i := range c.Services {
		if v := &c.Services[i]; !known(s, v.Name).Local && (v.Primitives[service.Start] || v.Strict) {
			return fmt.Errorf("%s: service %s has an agent or is strict, but a switch-over moves only addresses: add those settings afterward", v.Where, v.Name)
		}
	}
	for _, h := range held {
		if known(s, h.Service.Name).Local {
			return fmt.Errorf("srrd has loaded service %s while keepalived has its addresses, so it cannot adopt them: "+
				"it takes them over after systemctl disable --now keepalived", h.Service.Name)
		}
	}
	return nil
}

// unreached names the peers whose srrd does not respond. VRRP needs no port, so a firewall is the usual cause. Between
// nodes that cannot reach each other, a failed check causes no failover.
func unreached(c *config.Config, s *api.Snapshot) (risks []string) {
	for _, p := range c.Peers {
		if p.Name != c.Name && !slices.ContainsFunc(s.Nodes, func(n api.Node) bool { return n.Name == p.Name && n.State == api.NodeUp }) {
			risks = append(risks, fmt.Sprintf("srrd on %s is unreachable: start it, and allow TCP and UDP to %s in the firewalls", p.Name, p.Address))
		}
	}
	return risks
}

// outOfOrder names the peers that have not switched over although this node is a master: their keepalived would
// become master, too.
func outOfOrder(c *config.Config, held []Holding, s *api.Snapshot) (risks []string) {
	for _, p := range c.Peers {
		lacks := func(h Holding) bool {
			return !slices.ContainsFunc(known(s, h.Service.Name).Instances, func(i api.Instance) bool { return i.Node == p.Name })
		}
		if i := slices.IndexFunc(held, lacks); i >= 0 && p.Name != c.Name {
			risks = append(risks, fmt.Sprintf("this node is master of %s, and srrd on %s does not have that service: "+
				"switch the standbys over first, or keepalived there will also take the addresses", held[i].Service.Name, p.Name))
		}
	}
	return risks
}
