package lan

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"

	"srr/internal/base/clock"
	"srr/internal/routing"
	"srr/internal/routing/linkwatch"
)

// gatewaysEvery is how often the gateways of the watched links are read.
const gatewaysEvery = 10 * time.Second

// linkGateway is the next hop of a default route.
type linkGateway struct {
	index int // of the interface
	addr  netip.Addr
}

// followGateways keeps a.gateways current. It has its own goroutine, because a full routing table takes seconds to read.
func (a *Announcer) followGateways(ctx context.Context, changed func()) {
	var due <-chan time.Time // nil until a link is watched
	for {
		select {
		case <-a.gatewaysStale:
		case <-due:
		case <-ctx.Done():
			return
		}
		all, err := readLinkGateways(a.kernel)
		due = time.After(clock.Until(gatewaysEvery))
		if err != nil || slices.Equal(all, a.gateways) {
			continue
		}
		a.mu.Lock()
		a.gateways = all
		a.mu.Unlock()
		changed()
	}
}

func (a *Announcer) rereadGateways() {
	select {
	case a.gatewaysStale <- struct{}{}:
	default:
	}
}

// readLinkGateways lists those of IPv4 first. It omits routes with several next hops, and those of services.
func readLinkGateways(k Tables) (all []linkGateway, _ error) {
	for _, family := range []int{netlink.FAMILY_V4, netlink.FAMILY_V6} {
		routes, err := k.DefaultRoutes(family)
		if err != nil {
			return nil, err
		}
		for _, r := range routes {
			if addr, ok := netip.AddrFromSlice(r.Gw); ok && r.Protocol != routing.KernelProtocol {
				all = append(all, linkGateway{index: r.LinkIndex, addr: addr.Unmap()})
			}
		}
	}
	return all, nil
}

// gatewayProbe returns the probe for the first gateway of a link in a family of its service addresses; zero if there is none.
// The lock is held.
func (a *Announcer) gatewayProbe(l link, subnets []netip.Prefix) linkwatch.Probe {
	for _, g := range a.gateways {
		hasFamily := slices.ContainsFunc(subnets, func(p netip.Prefix) bool { return p.Addr().Is4() == g.addr.Is4() })
		if g.index != l.index || !hasFamily || a.host.wanted[g.addr] {
			continue
		}
		if sender := a.host.senderTo(l, g.addr); sender.IsValid() { // some routers ignore a probe without one
			return linkwatch.Probe{Sender: sender, Target: g.addr}
		}
	}
	return linkwatch.Probe{}
}
