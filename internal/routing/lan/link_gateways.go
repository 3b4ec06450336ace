package lan

import (
	"cmp"
	"net/netip"
	"slices"

	"srr/internal/routing/linkwatch"
	"srr/internal/routing/uplink"
)

// Origin is a link and an address family, whose next hop to the clients is tested.
type Origin struct {
	Link   string // "": the host as a whole
	Family int    // 0: IPv4; 1: IPv6
}

// OriginOf returns the origin of an address on a link.
func OriginOf(link string, a netip.Addr) Origin {
	if a.Is6() {
		return Origin{Link: link, Family: 1}
	}
	return Origin{Link: link}
}

// IsLeftBy reports whether one of the next hops is on the link.
func (o Origin) IsLeftBy(hops []uplink.Hop) bool {
	return slices.ContainsFunc(hops, func(h uplink.Hop) bool { return o.Link == "" || h.Interface == o.Link })
}

// Origins returns the host's own address on each watched link that has one, preferably in the subnet of a service. Safe for
// concurrent use.
func (a *Announcer) Origins() map[Origin]netip.Addr {
	a.mu.Lock()
	defer a.mu.Unlock()
	all := map[Origin]netip.Addr{}
	for _, m := range a.monitors {
		for _, own := range m.Own {
			o := OriginOf(m.link.name, own)
			hasFamily := slices.ContainsFunc(m.Subnets, func(p netip.Prefix) bool { return p.Addr().Is4() == own.Is4() })
			isInSubnet := slices.ContainsFunc(m.Subnets, func(p netip.Prefix) bool { return p.Contains(own) })
			if hasFamily && !m.Services[own] && (isInSubnet || !all[o].IsValid()) {
				all[o] = own
			}
		}
	}
	return all
}

// SetHops tells the announcer the next hops of its Origins. It reports whether Set must be called again. Safe for concurrent use.
func (a *Announcer) SetHops(hops map[Origin][]uplink.Hop) (changed bool) {
	var gateways []linkGateway
	for o, next := range hops {
		if o.Link != "" && o.IsLeftBy(next) && next[0].Sole && next[0].Gateway.IsValid() {
			gateways = append(gateways, linkGateway{link: o.Link, addr: next[0].Gateway})
		}
	}
	slices.SortFunc(gateways, func(x, y linkGateway) int { return cmp.Or(x.addr.Compare(y.addr), cmp.Compare(x.link, y.link)) })
	a.mu.Lock()
	defer a.mu.Unlock()
	changed = !slices.Equal(gateways, a.gateways)
	a.gateways = gateways
	return changed
}

// linkGateway is the next hop of a default route.
type linkGateway struct {
	link string
	addr netip.Addr
}

// gatewayProbe returns the probe for the first gateway of a link in a family of its service addresses; zero if there is none.
// The lock is held.
func (a *Announcer) gatewayProbe(l link, subnets []netip.Prefix) linkwatch.Probe {
	for _, g := range a.gateways {
		hasFamily := slices.ContainsFunc(subnets, func(p netip.Prefix) bool { return p.Addr().Is4() == g.addr.Is4() })
		if g.link != l.name || !hasFamily || a.host.wanted[g.addr] {
			continue
		}
		if sender := a.host.senderTo(l, g.addr); sender.IsValid() { // some routers ignore a probe without one
			return linkwatch.Probe{Sender: sender, Target: g.addr}
		}
	}
	return linkwatch.Probe{}
}
