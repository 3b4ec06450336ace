package lan

import (
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"

	"srr/internal/routing"
)

// The gateway of a cloud may answer for every address, and the provider's API decides where the packets go. So for a
// published address, a reply from the gateway's MAC address is no conflict.

// linkFamily is an address family on an interface.
type linkFamily struct{ index, family int }

// proxy is a gateway that may answer for published addresses.
type proxy struct {
	hop     nextHop
	mac     mac   // zero: it has not replied yet
	readFor *host // the snapshot with which hop was read
}

func familyOn(index int, a netip.Addr) linkFamily {
	if a.Is6() {
		return linkFamily{index, netlink.FAMILY_V6}
	}
	return linkFamily{index, netlink.FAMILY_V4}
}

// proxyOf returns the gateway on the link of a published address; nil for any other address, or if none is known. A
// gateway that is a service address does not count, since its MAC address is that of a node. The lock is held.
func (a *Announcer) proxyOf(w routing.Want, l link) *proxy {
	if !w.Published {
		return nil
	}
	on := familyOn(l.index, w.Addr)
	p := a.proxies[on]
	if p == nil {
		p = &proxy{}
		a.proxies[on] = p
	}
	if p.readFor != a.host {
		if hop, found := a.findProxy(on); found && hop != p.hop {
			*p = proxy{hop: hop}
		}
		p.readFor = a.host
	}
	if !p.hop.gateway.IsValid() || a.host.wanted[p.hop.gateway] {
		return nil
	}
	return p
}

// findProxy prefers the default route, which a second interface often lacks.
func (a *Announcer) findProxy(on linkFamily) (_ nextHop, found bool) {
	for _, list := range []func(int) ([]netlink.Route, error){a.kernel.DefaultRoutes, a.kernel.Routes} {
		routes, _ := list(on.family) // without the table, the previous gateway stays
		routes = slices.DeleteFunc(routes, func(r netlink.Route) bool { return r.LinkIndex != on.index })
		if hop, found := firstGateway(a.kernel, routes, a.host.subnets); found {
			return hop, true
		}
	}
	return nextHop{}, false
}

// resolveProxy asks for the gateway's MAC address, which the kernel knows only if it has sent something there.
func (a *Announcer) resolveProxy(c *claim) {
	a.conn.send(c.link.index, request(c.link.mac, c.proxy.hop.sender, c.proxy.hop.gateway))
}

// learnProxy notes the MAC address of a gateway. The lock is held.
func (a *Announcer) learnProxy(w assertion) {
	if p := a.proxies[familyOn(w.index, w.addr)]; p != nil && p.hop.gateway == w.addr {
		p.mac = w.from
	}
}

// hasAnswered reports whether an assertion is a reply of the gateway. p may be nil.
func (p *proxy) hasAnswered(w assertion) bool { return p != nil && w.reply && w.from == p.mac }
