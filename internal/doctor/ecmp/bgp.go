package ecmp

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

// session is the relevant part of `show bgp neighbors json`.
type session struct {
	State    string              `json:"bgpState"`
	LocalAS  uint32              `json:"localAs"`
	Families map[string]struct{} `json:"addressFamilyInfo"`
}

// attributes are those of an advertised route, after the outbound policy.
type attributes struct {
	MED             uint32  `json:"metric"`
	LocalPreference *uint32 `json:"locPrf"`
	Prepended       string  `json:"path"` // without the AS number that the session adds
}

// path is one of bgpd's paths to a prefix.
type path struct {
	Sourced bool `json:"sourced"` // this router originates it
	Best    struct {
		Overall bool `json:"overall"`
	} `json:"bestpath"`
	AS struct {
		Path   string `json:"string"`
		Length int    `json:"length"`
	} `json:"aspath"`
}

const defaultLocalPreference = 100

// deviations lists the attributes that differ from those that srrd gives an anycast route.
func (r attributes) deviations(med uint32) (all []string) {
	if r.MED != med {
		all = append(all, fmt.Sprint("MED ", r.MED))
	}
	if r.Prepended != "" {
		all = append(all, "the AS path prepended by "+r.Prepended)
	}
	if p := r.LocalPreference; p != nil && *p != defaultLocalPreference {
		all = append(all, fmt.Sprint("local preference ", *p))
	}
	return all
}

// bgpFindings examines the routes that this node advertises, and those of other nodes that routers pass on to it.
func (h *Host) bgpFindings(ctx context.Context, addresses []netip.Addr) (all []doctor.Finding, err error) {
	var sessions map[string]session
	if err := h.VTY.ShowJSON(ctx, string(routing.BGP), "show bgp neighbors json", &sessions); err != nil {
		return nil, err
	}
	maps.DeleteFunc(sessions, func(_ string, s session) bool { return s.State != "Established" })
	sent, err := h.advertised(ctx, sessions, addresses)
	if err != nil {
		return nil, err
	}
	for _, a := range addresses {
		var route struct {
			Paths []path `json:"paths"`
		}
		if err := h.VTY.ShowJSON(ctx, string(routing.BGP), fmt.Sprintf("show bgp %s unicast %s json", family(a), hostRoute(a)), &route); err != nil {
			return all, err
		}
		if !slices.ContainsFunc(route.Paths, func(p path) bool { return p.Sourced && p.Best.Overall }) {
			delete(sent, a) // bgpd passes on the route of another node
		}
		all = append(all, h.attributesFinding(a, sent[a]))
		if foreign := foreignOrigins(route.Paths, sessions); len(foreign) > 0 {
			all = append(all, doctor.Finding{
				Name: "anycast-as", On: a.String(), Level: doctor.Unknown,
				Is:    "the address is also announced from AS " + list(foreign) + ", and this node cannot see whether routers combine paths of different ASes",
				Want:  "multipath-relax on the routers, or one AS for all nodes",
				Lines: []string{"# in vtysh on each router:", "configure terminal", "router bgp", "bgp bestpath as-path multipath-relax", "end"},
				Gain:  "the nodes of all ASes receive traffic",
			})
		}
	}
	return all, nil
}

// advertised returns the routes that bgpd advertises, by address and neighbor.
func (h *Host) advertised(ctx context.Context, sessions map[string]session, addresses []netip.Addr) (map[netip.Addr]map[string]attributes, error) {
	all := map[netip.Addr]map[string]attributes{}
	for _, a := range addresses {
		all[a] = map[string]attributes{}
	}
	for _, first := range firstOfEachFamily(addresses) {
		for neighbor, s := range sessions {
			if _, active := s.Families[family(first)+"Unicast"]; !active {
				continue
			}
			var sent struct {
				Routes map[string]attributes `json:"advertisedRoutes"`
			}
			command := fmt.Sprintf("show bgp %s unicast neighbors %s advertised-routes json", family(first), neighbor)
			if err := h.VTY.ShowJSON(ctx, string(routing.BGP), command, &sent); err != nil {
				return nil, err
			}
			for _, a := range addresses {
				if r, ok := sent.Routes[hostRoute(a)]; ok {
					all[a][neighbor] = r
				}
			}
		}
	}
	return all, nil
}

func hostRoute(a netip.Addr) string { return netip.PrefixFrom(a, a.BitLen()).String() }

// attributesFinding reports whether the operator's policy changes the route. The other nodes' routes are not visible.
func (h *Host) attributesFinding(a netip.Addr, sent map[string]attributes) doctor.Finding {
	f := doctor.Finding{Name: "anycast-metric", On: a.String(), Level: doctor.OK, Is: fmt.Sprintf("this node advertises MED %d and no prepended AS", h.MED)}
	var changed []string
	for _, neighbor := range slices.Sorted(maps.Keys(sent)) {
		if d := sent[neighbor].deviations(h.MED); len(d) > 0 {
			changed = append(changed, neighbor+" receives "+strings.Join(d, " and "))
		}
	}
	switch {
	case len(sent) == 0:
		f.Level, f.Is = doctor.Unknown, "this node does not advertise the address now"
	case len(changed) > 0:
		f.Level, f.Is = doctor.Warn, "a route-map or a `network` line of your own changes the route: "+list(changed)
		f.Want = fmt.Sprintf("the same attributes from every node; srrd sets MED %d and nothing else", h.MED)
		f.Lines, f.Gain = []string{"show running-config bgpd"}, "all nodes receive traffic, because routers combine only equal paths"
	}
	return f
}

// foreignOrigins returns the other ASes from which bgpd has learned the address. A router passes on only its best path,
// so the node that has that path learns none.
func foreignOrigins(paths []path, sessions map[string]session) (origins []string) {
	own := map[string]bool{}
	for _, s := range sessions {
		own[fmt.Sprint(s.LocalAS)] = true
	}
	for _, p := range paths {
		if origin := p.AS.Path[strings.LastIndex(p.AS.Path, " ")+1:]; p.AS.Length > 0 && !own[origin] {
			origins = append(origins, origin)
		}
	}
	slices.Sort(origins)
	return slices.Compact(origins)
}
