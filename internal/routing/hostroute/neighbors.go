package hostroute

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"srr/internal/doctor"
	"srr/internal/routing"
)

// neighbor is the relevant part of `show bgp neighbors json`.
type neighbor struct {
	State        string    `json:"bgpState"`
	Interval     int       `json:"minBtwnAdvertisementRunsTimerMsecs"`
	BFD          *struct{} `json:"peerBfdInfo"`
	Capabilities struct {
		Families map[string]struct {
			Agreed bool `json:"advertisedAndReceived"`
		} `json:"multiprotocolExtensions"`
	} `json:"neighborCapabilities"`
	Families map[string]struct {
		NeedsPolicy        string `json:"outboundEbgpRequiresPolicy"`
		NeedsInboundPolicy string `json:"inboundEbgpRequiresPolicy"`
	} `json:"addressFamilyInfo"`
}

func (f family) key() string { return string(f) + "Unicast" }

// carries reports whether there is a session for a family.
func (n *neighbor) carries(f family) bool {
	return n.State == "Established" && n.Capabilities.Families[f.key()].Agreed
}

// neighbors are keyed by address or interface.
type neighbors map[string]*neighbor

func readNeighbors(ctx context.Context, v VTY) (all neighbors, err error) {
	err = v.ShowJSON(ctx, string(routing.BGP), "show bgp neighbors json", &all)
	maps.DeleteFunc(all, func(_ string, n *neighbor) bool { return n == nil })
	return all, err
}

// matching returns the sorted names of the neighbors that satisfy a predicate.
func (all neighbors) matching(are func(*neighbor) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(name string) bool { return !are(all[name]) })
}

func (bgpd) examine(ctx context.Context, v VTY, is running, families []family) ([]finding, error) {
	router, ok := is.router("bgp")
	if !ok {
		return []finding{{Finding: doctor.Finding{
			Name: "bgp-process", Level: doctor.Fail, Is: "bgpd has no `router bgp`", Want: "a session to the router of this host",
			Lines: typed("router bgp YOUR-AS", "neighbor ROUTER remote-as external"),
		}}}, nil
	}
	all, err := readNeighbors(ctx, v)
	if err != nil {
		return nil, err
	}
	var out []finding
	for _, f := range families {
		out = append(out, finding{all.sessions(router, f), f})
	}
	check := doctor.Finding{
		Name: "bgp-import-check", Level: doctor.OK, Is: "a route is withdrawn when its address is removed", Want: "bgp network import-check",
		Lines: typed(router.head, "bgp network import-check"), Gain: "clients stop sending to a node whose srrd has failed",
	}
	if slices.Contains(router.lines, "no bgp network import-check") {
		check.Level, check.Is = doctor.Warn, "bgpd has `no bgp network import-check`, so a route would outlive srrd"
	}
	return slices.Concat(out, []finding{{Finding: check}}, all.timers(router), gracefulRestart(is, router)), nil
}

// gracefulRestart warns of lines that have routers keep the routes of a bgpd that has died (RFC 4724). srrd moves
// the services, and cannot withdraw those routes. The helper mode, which is the default, does no harm.
func gracefulRestart(is running, router section) []finding {
	var undo []string
	if slices.ContainsFunc(is, func(s section) bool { return s.head == "bgp graceful-restart" }) {
		undo = []string{"no bgp graceful-restart"}
	}
	for _, line := range router.lines {
		if line == "bgp graceful-restart" || strings.HasPrefix(line, "neighbor ") && strings.HasSuffix(line, " graceful-restart") {
			if !slices.Contains(undo, router.head) {
				undo = append(undo, router.head)
			}
			undo = append(undo, "no "+line)
		}
	}
	if undo == nil {
		return nil
	}
	return []finding{{Finding: doctor.Finding{
		Name: "bgp-graceful-restart", Level: doctor.Warn, Is: "with graceful restart, routers keep the routes of this node when its bgpd dies",
		Want: "graceful restart disabled on nodes, followed by a reset of their sessions", Lines: typed(undo...),
		Gain: "clients follow a service at once, not after the restart time of 120 s",
	}}}
}

// sessions reports whether any neighbor receives routes of a family, and otherwise the next thing to fix.
func (all neighbors) sessions(router section, f family) doctor.Finding {
	x := doctor.Finding{Name: "bgp-session", On: f.title(), Level: doctor.Fail, Gain: "routers learn the service addresses of this node"}
	each := func(names []string, setting string) []string {
		return append([]string{router.head, f.section()}, forEach(names, setting)...)
	}
	up := all.matching(func(n *neighbor) bool { return n.State == "Established" })
	carry := all.matching(func(n *neighbor) bool { return n.carries(f) })
	hear := all.matching(func(n *neighbor) bool { return n.carries(f) && n.Families[f.key()].NeedsPolicy == "" })
	deaf := all.matching(func(n *neighbor) bool { return n.carries(f) && n.Families[f.key()].NeedsInboundPolicy != "" })
	var admit []string
	if len(deaf) > 0 {
		admit = slices.Concat([]string{"route-map ANY permit 10", "exit"}, each(deaf, "route-map ANY in"), []string{"exit-address-family", "exit"})
	}
	switch {
	case len(hear) > 0 && len(deaf) == len(carry):
		x.Level, x.Is, x.Want = doctor.Warn, "bgpd accepts no route of "+f.title()+" without a policy (RFC 8212)", "an inbound route-map"
		x.Lines, x.Gain = typed(admit...), "this node has routes to clients and other nodes"
	case len(hear) > 0:
		x.Level, x.Is = doctor.OK, "established with "+strings.Join(hear, ", ")
	case len(carry) > 0:
		x.Is, x.Want = "bgpd sends nothing of "+f.title()+" without a policy (RFC 8212)", "route-maps for both directions"
		own := []string{"bgp as-path access-list OWN seq 5 permit ^$", "route-map OWN permit 10", "match as-path OWN", "exit"}
		x.Lines = typed(slices.Concat(admit, own, each(carry, "route-map OWN out"))...)
	case len(up) > 0:
		x.Is, x.Want, x.Lines = "no BGP session carries "+f.title(), "that family activated, here and on the router", typed(each(up, "activate")...)
	default:
		x.Is, x.Want, x.Lines = "no BGP session is established", "a session to the router of this host", []string{"show bgp summary failed"}
	}
	return x
}

// forEach gives neighbors a setting.
func forEach(names []string, setting string) (lines []string) {
	for _, name := range names {
		lines = append(lines, "neighbor "+name+" "+setting)
	}
	return lines
}

// timers returns findings about settings that delay a failover.
func (all neighbors) timers(router section) (out []finding) {
	for _, c := range []struct {
		name, is, setting, gain string
		slow                    func(*neighbor) bool
	}{
		{
			"bgp-bfd", "no BFD", "bfd", "with BFD at both ends, the router drops a failed node's routes at once, not after the hold time",
			func(n *neighbor) bool { return n.BFD == nil },
		},
		{
			"bgp-interval", "routes are held back", "advertisement-interval 0", "an address that moves is not unreachable for that long",
			func(n *neighbor) bool { return n.Interval > 0 },
		},
	} {
		if names := all.matching(func(n *neighbor) bool { return (n.carries(ipv4) || n.carries(ipv6)) && c.slow(n) }); len(names) > 0 {
			out = append(out, finding{Finding: doctor.Finding{
				Name: c.name, Level: doctor.Warn, Is: c.is + " for " + strings.Join(names, ", "), Want: c.setting, Gain: c.gain,
				Lines: typed(append([]string{router.head}, forEach(names, c.setting)...)...),
			}})
		}
	}
	return out
}

func (bgpd) advertised(ctx context.Context, v VTY) (map[netip.Addr]bool, error) {
	all, err := readNeighbors(ctx, v)
	if err != nil {
		return nil, err
	}
	heard := map[netip.Addr]bool{}
	for _, f := range []family{ipv4, ipv6} {
		for _, name := range all.matching(func(n *neighbor) bool { return n.carries(f) }) {
			var sent struct {
				Routes map[string]struct{} `json:"advertisedRoutes"`
			}
			command := fmt.Sprintf("show bgp %s unicast neighbors %s advertised-routes json", f, name)
			if err := v.ShowJSON(ctx, string(routing.BGP), command, &sent); err != nil {
				return nil, err
			}
			for prefix := range sent.Routes {
				if a, ok := hostOf(prefix); ok {
					heard[a] = true
				}
			}
		}
	}
	return heard, nil
}
