package keepalived

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"srr/internal/migrate"
)

// cluster holds all nodes of an import. Much of srr.yaml has to be identical on all of them.
type cluster struct {
	*notes
	disk     Files
	name     string
	nodes    []*node
	peers    []Peer
	services []*service
	names    migrate.Namer // shared by services and groups
}

// service is one virtual router, which each node may call by another name.
type service struct {
	// The first is the service's own name. More follow if its addresses do not fit into one service.
	names []string
	first *instance
	on    map[*node]*instance
	unit  *unit
}

// unit is a set of services that fail over together.
type unit struct {
	group      string // empty for a standalone service
	services   []*service
	preference map[*node]int
	weights    map[*node][]track
	nopreempt  map[*node]*Statement // the nodes that never take the unit from a healthy master
}

// maxAddresses is the limit for one service.
const maxAddresses = 16

// match finds the instances that form one virtual router. keepalived identifies it by the VRID and the LAN, but the
// files do not say which interfaces share a LAN. So the most reliable criterion is tried first for all instances of a
// node, and the VRID without the name comes last.
func (c *cluster) match() {
	for _, n := range c.nodes {
		left := slices.Clone(n.instances)
		for _, same := range []func(a, b *instance) bool{
			shareAddress,
			func(a, b *instance) bool { return a.id == b.id && a.name == b.name },
			func(a, b *instance) bool {
				return a.id != 0 && a.id == b.id && a.device == b.device && a.isIPv6() == b.isIPv6()
			},
		} {
			left = slices.DeleteFunc(left, func(i *instance) bool {
				at := slices.IndexFunc(c.services, func(s *service) bool { return s.on[n] == nil && same(s.first, i) })
				if at >= 0 {
					c.services[at].on[n] = i
				}
				return at >= 0
			})
		}
		for _, i := range left {
			c.services = append(c.services, &service{first: i, on: map[*node]*instance{n: i}})
		}
	}
}

func (i *instance) isIPv6() bool { return len(i.addresses) > 0 && i.addresses[0].Addr().Is6() }

func shareAddress(a, b *instance) bool {
	return slices.ContainsFunc(a.addresses, func(x address) bool {
		return slices.ContainsFunc(b.addresses, func(y address) bool { return x.Addr() == y.Addr() })
	})
}

// plan decides on names, groups and preferences.
func (c *cluster) plan() error {
	for _, n := range c.nodes {
		c.ownAddresses(n)
	}
	c.services = slices.DeleteFunc(c.services, c.dropEmpty)
	if len(c.services) == 0 {
		return c.noServicesError()
	}
	for _, s := range c.services {
		s.names = []string{c.names.Next(s.first.name, "vip")}
		s.unit = &unit{services: []*service{s}}
	}
	for _, n := range c.nodes {
		for _, g := range n.groups {
			c.join(n, g)
		}
	}
	for _, s := range c.services {
		c.split(s)
		c.compare(s)
	}
	for _, u := range c.units() {
		c.prefer(u)
	}
	return nil
}

// noServicesError includes why an address was left out, because no report is printed.
func (c *cluster) noServicesError() error {
	why := ""
	for _, note := range *c.notes {
		first, _, _ := strings.Cut(note.Text, " ")
		if _, isAddress := prefix(first); isAddress && why == "" {
			why = "; " + note.Place.String() + ": " + note.Text
		}
	}
	return c.nodes[0].instances[0].Errorf("no instance has an address that can be moved, or a notify script%s", why)
}

// ownAddresses leaves each address to one instance, and removes the addresses of nodes.
func (c *cluster) ownAddresses(n *node) {
	seen := map[netip.Addr]Place{}
	for _, i := range n.instances {
		i.addresses = slices.DeleteFunc(i.addresses, func(a address) bool {
			switch before, twice := seen[a.Addr()]; {
			case c.isPeer(a.Addr()):
				c.Add(LeftOut, a.Place, "%s is the address of a node, which cannot move: give the node another one", a.Addr())
			case twice:
				c.Add(LeftOut, a.Place, "%s is already used at %s, and an address belongs to one service", a.Addr(), before)
			default:
				seen[a.Addr()] = a.Place
				return false
			}
			return true
		})
	}
}

// dropEmpty removes the instances that would do nothing, and reports whether none is left.
func (c *cluster) dropEmpty(s *service) bool {
	maps.DeleteFunc(s.on, func(_ *node, i *instance) bool {
		if i.hasWork() || i.group.needs(i) {
			return false
		}
		c.Add(LeftOut, i.Place, "%s has neither an address nor a notify script: no service is created for it, its tracked items are not checked, and its routes are not set", label("vrrp_instance", i.name))
		return true
	})
	return len(s.on) == 0
}

func (i *instance) hasWork() bool { return len(i.addresses) > 0 || len(i.notify) > 0 }

// needs reports whether the group's scripts would not run without this member. One member runs them: the first, if no
// member has addresses or scripts of its own.
func (g *syncGroup) needs(i *instance) bool {
	return g != nil && len(g.notify) > 0 && i == g.members[0] && !slices.ContainsFunc(g.members, (*instance).hasWork)
}

// join makes one unit of the members of a sync group.
func (c *cluster) join(n *node, g *syncGroup) {
	var u *unit
	for _, s := range c.services {
		switch i := s.on[n]; {
		case i == nil || i.group != g || s.unit == u:
		case u == nil:
			u = s.unit
		default:
			other := s.unit
			u.group, u.services = cmp.Or(u.group, other.group), append(u.services, other.services...)
			for _, member := range other.services {
				member.unit = u
			}
		}
	}
	if u != nil && u.group == "" {
		u.group = c.names.Next(g.name, "vip")
	}
}

// split spreads too many addresses over several services of one group.
func (c *cluster) split(s *service) {
	for _, i := range s.on {
		if len(i.addresses) <= maxAddresses {
			continue
		}
		// Each address has to be in the same service on all nodes, however they list them.
		slices.SortFunc(i.addresses, func(a, b address) int { return a.Addr().Compare(b.Addr()) })
		for len(s.names)*maxAddresses < len(i.addresses) {
			s.names = append(s.names, c.names.Next(s.names[0], "vip"))
		}
		c.Add(Changed, i.Place, "a service has at most %d addresses: %s becomes several that move together", maxAddresses, label("vrrp_instance", i.name))
	}
	if len(s.names) > 1 && s.unit.group == "" {
		s.unit.group = c.names.Next(s.names[0]+"-all", "vip")
	}
}

// compare adds a note for each difference between the nodes' instances of a service.
func (c *cluster) compare(s *service) {
	for _, n := range c.nodes {
		i := s.on[n]
		if i == nil {
			c.Add(Changed, s.first.Place, "%s has no such instance, so it cannot run %s", n.name, s.names[0])
			continue
		}
		if !maps.Equal(prefixes(i), prefixes(s.first)) {
			c.Add(Changed, i.Place, "the addresses of %s differ from those at %s: make them equal, or srrd raises an alarm", s.names[0], s.first.Place)
		}
		if i.id != s.first.id {
			c.Add(Changed, i.Place, "virtual_router_id differs from that at %s, so both nodes had the address at once: now only one has it", s.first.Place)
		}
		if slices.ContainsFunc(s.unit.services, func(o *service) bool {
			return o != s && o.on[n] != nil && (i.group == nil || o.on[n].group != i.group)
		}) {
			c.Add(Changed, i.Place, "the sync groups of the nodes differ: %s is in group %s on all of them", s.names[0], s.unit.group)
		}
	}
}

func prefixes(i *instance) map[netip.Prefix]bool {
	all := map[netip.Prefix]bool{}
	for _, a := range i.addresses {
		all[a.Prefix] = true
	}
	return all
}

func (c *cluster) units() (all []*unit) {
	for _, s := range c.services {
		if !slices.Contains(all, s.unit) {
			all = append(all, s.unit)
		}
	}
	return all
}

// instances returns the unit's instances on a node.
func (u *unit) instances(n *node) (all []*instance) {
	for _, s := range u.services {
		if i := s.on[n]; i != nil {
			all = append(all, i)
		}
	}
	return all
}
