package hostroute

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"srr/internal/doctor"
	"srr/internal/routing"
)

// ospf6d redistributes connected routes, filtered to our addresses. They are added to its prefix-list before they
// appear, because a change of the list applies to existing routes only after 5 s.
type ospf6d struct{}

// The names differ from ospfd's, since `write memory` puts the lines of all daemons into one file.
const (
	list6         = "ipv6 prefix-list SRR6"
	match6        = "match ipv6 address prefix-list SRR6"
	redistribute6 = "redistribute connected metric 1000 route-map SRR6"
)

var routeMap6 = section{"route-map SRR6 permit 1000", []string{match6}}

// redistribution is the line about connected routes; "": there is none.
func redistribution(router section) string {
	for _, line := range router.lines {
		if strings.HasPrefix(line, "redistribute connected") {
			return line
		}
	}
	return ""
}

// lines leave a redistribution of the operator's as it is. Its route-map may match by our list.
func (ospf6d) lines(is running, routes map[netip.Addr]route) []string {
	router, ok := is.router("ospf6")
	if !ok {
		return nil
	}
	line, list := redistribution(router), listLines(is, routes)
	var stop []string
	if line == redistribute6 {
		stop = []string{router.head, "no redistribute connected", "exit"}
	}
	switch {
	case line != "" && line != redistribute6:
		return list
	case len(routes) == 0:
		if is.has(routeMap6) {
			stop = append(stop, "no route-map SRR6")
		}
		return append(stop, list...)
	case line != "" && is.has(routeMap6):
		return list
	}
	// An entry of a route-map that is in use permits everything until its match line is there.
	return slices.Concat(stop, list, is.routeMapLines(routeMap6), []string{router.head, redistribute6, "exit"})
}

// rulesAtOnce is how many rules are added, and removed, in one round: ospf6d takes 18 ms for each where it has hundreds.
const rulesAtOnce = 64

// listLines make our prefix-list permit exactly the routes, first those that are announced. Additions come
// before removals: FRR drops a list with its last rule.
func listLines(is running, routes map[netip.Addr]route) []string {
	var add, remove []string
	listed := map[netip.Addr]bool{}
	for _, s := range is {
		if !strings.HasPrefix(s.head, list6+" seq ") {
			continue
		}
		_, prefix, _ := strings.Cut(s.head, " permit ")
		a, host := hostOf(prefix)
		if _, wanted := routes[a]; host && wanted {
			listed[a] = true
		} else {
			remove = append(remove, "no "+s.head)
		}
	}
	all := slices.SortedFunc(maps.Keys(routes), netip.Addr.Compare)
	for _, announced := range []bool{true, false} {
		for _, a := range all {
			if !listed[a] && routes[a].announced == announced && len(add) < rulesAtOnce {
				add = append(add, fmt.Sprintf("%s permit %s", list6, hostRoute(a)))
			}
		}
	}
	if len(listed) == 0 && len(add) == 0 && len(remove) > 0 {
		return []string{"no " + list6}
	}
	return append(add, remove[:min(len(remove), rulesAtOnce)]...)
}

func (ospf6d) examine(ctx context.Context, v VTY, is running, _ []family) ([]finding, error) {
	router, ok := is.router("ospf6")
	if !ok {
		return []finding{{Finding: doctor.Finding{
			Name: "ospf6-process", Level: doctor.Fail, Is: "ospf6d has no `router ospf6`", Want: "OSPFv3 on the links of this host",
			Lines: typed("router ospf6", "exit", "interface eth0", "ipv6 ospf6 area 0"),
		}}}, nil
	}
	var seen struct {
		Neighbors []struct {
			State     string `json:"state"`
			Interface string `json:"interfaceName"`
		} `json:"neighbors"`
	}
	if err := v.ShowJSON(ctx, string(routing.OSPF6), "show ipv6 ospf6 neighbor json", &seen); err != nil {
		return nil, err
	}
	links := map[string]bool{}
	for _, n := range seen.Neighbors {
		if n.State == "Full" {
			links[n.Interface] = true
		}
	}
	names := slices.Sorted(maps.Keys(links))
	full := doctor.Finding{
		Name: "ospf6-neighbors", Level: doctor.OK, Is: "Full on " + strings.Join(names, ", "), Want: "a router as neighbor, with the same area, timers and MTU",
		Lines: []string{"show ipv6 ospf6 interface"}, Gain: "routers learn the IPv6 service addresses of this node",
	}
	if len(names) == 0 {
		full.Level, full.Is = doctor.Fail, "no neighbor of ospf6d is Full"
	}
	out := []finding{{Finding: full}, {Finding: spfDelay(router)}}
	if len(names) > 0 && !slices.ContainsFunc(names, func(link string) bool { return !inStubArea(is, router, link) }) {
		out = append(out, finding{Finding: doctor.Finding{
			Name: "ospf6-area", Level: doctor.Fail, Is: "all neighbors of ospf6d are in stub areas, which carry no external routes",
			Want: "a link in a normal area or an NSSA", Gain: full.Gain,
		}})
	}
	for _, name := range names {
		out = append(out, finding{Finding: watchedByBFD(is, name)})
	}
	return out, nil
}

// inStubArea reports whether redistributed routes are not flooded on a link (RFC 2328, section 3.6).
func inStubArea(is running, router section, link string) bool {
	area := ""
	find := func(s section, prefix string) {
		for _, line := range s.lines {
			if id, found := strings.CutPrefix(line, prefix); found {
				area = dotted(id)
			}
		}
	}
	find(router, "interface "+link+" area ") // the older syntax
	for _, s := range is {
		if s.head == "interface "+link {
			find(s, "ipv6 ospf6 area ")
		}
	}
	return slices.ContainsFunc(router.lines, func(line string) bool {
		w := strings.Fields(line)
		return len(w) >= 3 && w[0] == "area" && w[2] == "stub" && dotted(w[1]) == area
	})
}

// dotted normalizes an area ID, which FRR shows as it was typed.
func dotted(area string) string {
	if n, err := strconv.ParseUint(area, 10, 32); err == nil {
		return netip.AddrFrom4([4]byte{byte(n >> 24), byte(n >> 16), byte(n >> 8), byte(n)}).String()
	}
	return area
}

func spfDelay(router section) doctor.Finding {
	f := doctor.Finding{
		Name: "ospf6-spf", Level: doctor.Warn, Is: "FRR's default timers", Want: "timers throttle spf 0 50 1000, on all routers",
		Lines: typed(router.head, "timers throttle spf 0 50 1000"), Gain: "after several failures a route waits for 1 s at most, not 5 s",
	}
	for _, line := range router.lines {
		if strings.HasPrefix(line, "timers throttle spf") {
			f.Level, f.Is = doctor.OK, line
		}
	}
	return f
}

func watchedByBFD(is running, link string) doctor.Finding {
	f := doctor.Finding{
		Name: "ospf6-bfd", On: link, Level: doctor.Warn, Is: "no BFD", Want: "BFD at both ends, with bfdd=yes",
		Lines: typed("interface "+link, "ipv6 ospf6 bfd"), Gain: "routers drop a failed node's IPv6 routes at once, not after the dead interval of up to 40 s",
	}
	for _, s := range is {
		if s.head == "interface "+link && slices.ContainsFunc(s.lines, func(l string) bool { return strings.HasPrefix(l, "ipv6 ospf6 bfd") }) {
			f.Level, f.Is = doctor.OK, "BFD watches the neighbors"
		}
	}
	return f
}

func (ospf6d) advertised(ctx context.Context, v VTY) (map[netip.Addr]bool, error) {
	var redistributed struct {
		Routes []struct {
			Destination string `json:"destination"`
		} `json:"routes"`
	}
	err := v.ShowJSON(ctx, string(routing.OSPF6), "show ipv6 ospf6 redistribute json", &redistributed)
	heard := map[netip.Addr]bool{}
	for _, r := range redistributed.Routes {
		if a, ok := hostOf(r.Destination); ok {
			heard[a] = true
		}
	}
	return heard, err
}

// behavior has a timeout above the time that a prefix-list change takes. OSPF has no graceful shutdown of a single
// route.
func (ospf6d) behavior(is running) behavior {
	advice := "zebra does not report it to ospf6d; restart FRR"
	if router, _ := is.router("ospf6"); redistribution(router) != redistribute6 {
		advice = fmt.Sprintf("the route-map of your `%s` needs an entry that permits it, with `%s`", redistribution(router), match6)
	}
	return behavior{timeout: 8 * time.Second, advice: advice, graceful: func(netip.Addr) bool { return false }}
}
