package config

import (
	"cmp"
	"net/netip"
	"slices"

	"srr/internal/routing"
)

// RouteSection is one entry of routes.
type RouteSection struct {
	// The destination: a prefix, an address, or `default`, which is IPv6 if `via` or `src` is.
	To string `yaml:"to" need:"required"`
	// The gateway. A route needs this or `dev`.
	Via string `yaml:"via"`
	// The interface. Default: the one by which the gateway is reached.
	Dev string `yaml:"dev"`
	// The preferred source address: an address of the service or of the host.
	Src string `yaml:"src"`
	// The metric. With 0, the route takes precedence over the host's own route to the same destination, which is not removed.
	Metric int `yaml:"metric" min:"0" max:"2147483647"`
	// The number of the routing table. Default: the main one.
	Table int `yaml:"table" min:"0" max:"2147483647"`
}

// Routing tables with a fixed meaning (rtnetlink(7)).
const (
	mainTable  = 254
	localTable = 255
)

// routes validates and translates the routes of a service.
func (v *validator) routes(s *ServiceSection, out *Service) {
	if len(s.Routes) > 0 && len(s.Addresses) == 0 {
		v.failAt(v.where(&s.Routes, s), "give the service an address, or use the agent ocf:heartbeat:Route", "routes follow the addresses of a service, and this one has none")
	}
	for _, section := range s.Routes {
		if section == nil || section.To == "" { // reported already
			continue
		}
		before := len(v.problems)
		switch r := v.route(section); {
		case len(v.problems) > before:
		case slices.Contains(out.Routes, r):
			v.failAt(v.where(&section.To), "remove one of them", "the route %s is listed twice", r)
		default:
			out.Routes = append(out.Routes, r)
		}
	}
}

func (v *validator) route(s *RouteSection) routing.Route {
	r := routing.Route{Via: v.routeAddress(&s.Via), Src: v.routeAddress(&s.Src), Dev: s.Dev, Metric: uint32(s.Metric), Table: uint32(s.Table)}
	r.To = v.destination(&s.To, cmp.Or(r.Via, r.Src).Is6())
	if r.Table == mainTable {
		r.Table = 0
	}
	otherFamily := func(a netip.Addr) bool { return a.IsValid() && r.To.IsValid() && a.Is4() != r.To.Addr().Is4() }
	switch {
	case s.Via == "" && s.Dev == "":
		v.failAt(v.where(&s.To), "add via or dev", "the route to %s has neither a gateway nor an interface", Clip(s.To))
	case s.Dev != "" && !interfaceName.MatchString(s.Dev):
		v.failAt(v.where(&s.Dev), "such as eth0", "want the name of an interface, got %q", Clip(s.Dev))
	case otherFamily(r.Via):
		v.failAt(v.where(&s.Via), "", "the gateway %s and the destination %s are of different address families", r.Via, r.To)
	case otherFamily(r.Src):
		v.failAt(v.where(&s.Src), "", "the source %s and the destination %s are of different address families", r.Src, r.To)
	case r.Via.Is6() && r.Via.IsLinkLocalUnicast() && s.Dev == "":
		v.failAt(v.where(&s.Via), "add dev", "the gateway %s is link-local, so the route needs an interface", r.Via)
	case r.Table == localTable:
		v.failAt(v.where(&s.Table), "use another table", "table %d is the kernel's table of local addresses", localTable)
	}
	return r
}

func (v *validator) destination(text *string, ipv6 bool) netip.Prefix {
	switch {
	case *text == "default" && ipv6:
		return netip.PrefixFrom(netip.IPv6Unspecified(), 0)
	case *text == "default":
		return netip.PrefixFrom(netip.IPv4Unspecified(), 0)
	}
	p, err := netip.ParsePrefix(*text)
	if a, e := netip.ParseAddr(*text); e == nil && a.Zone() == "" {
		p, err = a.Prefix(a.BitLen())
	}
	switch {
	case err != nil || p.Addr().Is4In6():
		v.failAt(v.where(text), "such as 198.51.100.0/24, or default", "want a prefix, got %q", Clip(*text))
		return netip.Prefix{}
	case p != p.Masked():
		v.failAt(v.where(text), "write "+p.Masked().String(), "%s has bits set beyond its prefix length", p)
	}
	return p
}

// routeAddress parses a gateway or a source; invalid: there is none.
func (v *validator) routeAddress(text *string) netip.Addr {
	a, err := netip.ParseAddr(*text)
	if *text != "" && (err != nil || a.Zone() != "" || a.Is4In6() || a.IsUnspecified() || a.IsMulticast()) {
		v.failAt(v.where(text), "such as 192.0.2.254", "want a unicast IP address, got %q", Clip(*text))
		return netip.Addr{}
	}
	return a
}
