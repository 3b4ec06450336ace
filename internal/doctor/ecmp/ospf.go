package ecmp

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"srr/internal/base/routerid"
	"srr/internal/doctor"
	"srr/internal/ospf/packet"
	"srr/internal/ospf/spf"
	"srr/internal/routing"
)

// announcements describes the route of each router that announces an address. Equal routes have equal texts.
type announcements map[routerid.ID]string

// announced holds the announcements by address.
type announced map[netip.Addr]announcements

func (all announced) add(a netip.Addr, by routerid.ID, route string) {
	if all[a] == nil {
		all[a] = announcements{}
	}
	all[a][by] = route
}

func external(type2 bool, metric uint32) string {
	if type2 {
		return fmt.Sprint("type 2, metric ", metric)
	}
	return fmt.Sprint("type 1, metric ", metric)
}

// ospfFindings compares the metrics in ospfd's database and, if those are equal, the path costs.
func (h *Host) ospfFindings(addresses []netip.Addr) (all []doctor.Finding) {
	topology := spf.NewTopology(h.LSDB, h.Now)
	reachable := topology.Reachability(h.Self)
	routes, tables := h.ospfAnnouncements(reachable), map[routerid.ID]*spf.Table{}
	for _, id := range topology.Routers() {
		_, isNode := h.Nodes[id]
		if _, up := reachable[id]; up && !isNode {
			tables[id] = topology.Compute(id)
		}
	}
	for _, a := range addresses {
		f := h.metricFinding(a, routes[a], "show ip ospf database external "+a.String())
		all = append(all, f)
		if f.Level == doctor.OK && len(routes[a]) > 1 && len(tables) > 0 {
			all = append(all, h.costFinding(a, slices.Sorted(maps.Keys(routes[a])), tables))
		}
	}
	return all
}

// ospfAnnouncements returns the host routes of this router and the reachable ones.
func (h *Host) ospfAnnouncements(reachable map[routerid.ID]spf.Path) announced {
	const hostMask packet.Quad = 0xffffffff
	all := announced{}
	for e := range h.LSDB.All() {
		header := e.LSA.Header
		if _, up := reachable[header.AdvRouter]; e.MaxAge(h.Now) || !up && header.AdvRouter != h.Self {
			continue
		}
		switch body := e.LSA.Body.(type) {
		case *packet.External:
			translated := header.Type == packet.TypeExternal && body.Forwarding != 0 // from an NSSA, by its border router
			if body.Mask == hostMask && body.Metric < packet.LSInfinity && !translated {
				all.add(header.ID.Addr(), header.AdvRouter, external(body.Type2, body.Metric))
			}
		case *packet.Router:
			for _, link := range body.Links {
				if link.Type == packet.LinkStub && link.Data == hostMask {
					all.add(link.ID.Addr(), header.AdvRouter, "an intra-area route (OSPF runs on lo)")
				}
			}
		}
	}
	return all
}

// ospf6Findings compares the metrics in ospf6d's database.
func (h *Host) ospf6Findings(ctx context.Context, addresses []netip.Addr) (all []doctor.Finding, err error) {
	const command, maxAge = "show ipv6 ospf6 database as-external detail", 3600
	var database struct {
		Scopes []struct {
			LSAs []struct {
				Age    int         `json:"age"`
				Router routerid.ID `json:"advertisingRouter"`
				Bits   string      `json:"bits"`
				Metric uint32      `json:"metric"`
				Prefix string      `json:"prefix"`
			} `json:"lsa"`
		} `json:"asScopedLinkStateDb"`
	}
	if err := h.VTY.ShowJSON(ctx, string(routing.OSPF6), command+" json", &database); err != nil {
		return nil, err
	}
	routes := announced{}
	for _, scope := range database.Scopes {
		for _, l := range scope.LSAs {
			if p, err := netip.ParsePrefix(l.Prefix); err == nil && p.IsSingleIP() && l.Age < maxAge && !h.Nodes[l.Router].Down {
				routes.add(p.Addr(), l.Router, external(strings.HasPrefix(l.Bits, "E"), l.Metric))
			}
		}
	}
	for _, a := range addresses {
		all = append(all, h.metricFinding(a, routes[a], command))
	}
	return all, nil
}

// metricFinding reports whether all routes to an address are equal. show is the command that lists them.
func (h *Host) metricFinding(a netip.Addr, routes announcements, show string) doctor.Finding {
	f := doctor.Finding{Name: "anycast-metric", On: a.String(), Level: doctor.OK}
	var parts []string
	by := groups(routes)
	for _, route := range slices.Sorted(maps.Keys(by)) {
		parts = append(parts, route+" from "+h.names(by[route]))
	}
	f.Is = strings.Join(parts, "; ")
	switch {
	case len(by) == 0:
		f.Level, f.Is = doctor.Unknown, "the link-state database has no route to compare"
	case len(by) > 1:
		f.Level, f.Is = doctor.Warn, "the routes differ, and routers use only the best: "+f.Is
		f.Want = "type 2, metric 1000 from every node: `anycast` in its service, and `set metric 1000` and `set metric-type type-2` " +
			"in the route-map of a `redistribute connected` of your own"
		f.Lines, f.Gain = []string{show}, "all nodes receive traffic"
	}
	return f
}

// costFinding reports the nodes that each router selects by path cost. Routers in different places may well select
// different nodes. It warns of a node that no router selects, or that a directly attached router passes over.
func (h *Host) costFinding(a netip.Addr, nodes []routerid.ID, tables map[routerid.ID]*spf.Table) doctor.Finding {
	selects, selected := map[routerid.ID]string{}, map[routerid.ID]bool{}
	var faults []string
	for _, router := range slices.Sorted(maps.Keys(tables)) {
		nearest, lowest := nearestOf(tables[router], nodes)
		if len(nearest) == 0 || slices.Contains(nodes, router) {
			continue
		}
		selects[router] = h.names(nearest)
		for _, id := range nodes {
			p, _ := tables[router].Router(id)
			if slices.Contains(nearest, id) {
				selected[id] = true
			} else if slices.ContainsFunc(p.NextHops, func(hop spf.NextHop) bool { return hop.Router == id }) {
				faults = append(faults, fmt.Sprintf("router %s has cost %d to %s but %d to %s", router, p.Cost, h.names([]routerid.ID{id}), lowest, selects[router]))
			}
		}
	}
	if idle := slices.DeleteFunc(slices.Clone(nodes), func(id routerid.ID) bool { return selected[id] }); len(idle) > 0 {
		faults = append(faults, "no router of this node's areas selects "+h.names(idle))
	}
	if len(faults) > 0 {
		return doctor.Finding{
			Name: "anycast-cost", On: a.String(), Level: doctor.Warn, Is: strings.Join(faults[:min(len(faults), listed)], "; "),
			Want: "the same `ip ospf cost` on the routers' interfaces towards the nodes, unless clients are meant to use the nearest node",
			Gain: "all nodes receive traffic",
		}
	}
	var parts []string
	by := groups(selects)
	for _, nearest := range slices.Sorted(maps.Keys(by)) {
		parts = append(parts, fmt.Sprintf("lowest cost to %s from %s", nearest, h.names(by[nearest])))
	}
	return doctor.Finding{Name: "anycast-cost", On: a.String(), Level: doctor.OK, Is: strings.Join(parts[:min(len(parts), listed)], "; ")}
}

// nearestOf returns the nodes that a router reaches at the lowest cost, and that cost.
func nearestOf(table *spf.Table, nodes []routerid.ID) (nearest []routerid.ID, lowest uint32) {
	for _, id := range nodes {
		switch p, ok := table.Router(id); {
		case !ok:
		case nearest == nil || p.Cost < lowest:
			nearest, lowest = []routerid.ID{id}, p.Cost
		case p.Cost == lowest:
			nearest = append(nearest, id)
		}
	}
	return nearest, lowest
}
