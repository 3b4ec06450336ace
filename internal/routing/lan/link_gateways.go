package lan

import (
	"net/netip"
	"slices"

	"srr/internal/routing/linkwatch"
	"srr/internal/routing/uplink"
)

// SetDefaultHops tells the announcer the next hops of the host's default routes, those of IPv4 first. It reports whether
// Set must be called again. Safe for concurrent use.
func (a *Announcer) SetDefaultHops(hops []uplink.Hop) (changed bool) {
	var gateways []linkGateway
	for _, h := range hops {
		if h.Sole && h.Gateway.IsValid() {
			gateways = append(gateways, linkGateway{link: h.Interface, addr: h.Gateway})
		}
	}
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
