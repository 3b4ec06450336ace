package hostroute

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"srr/internal/frr/doctor"
	"srr/internal/routing"
)

// bgpd announces each address by a `network` line, which is there only while the address is
// (docs/decisions/peers.md). With `bgp network import-check`, the default, the line counts only while
// the kernel has the address, so the route ends with its lifetime.
type bgpd struct{}

// mapPrefix begins the names of our route-maps. Each has one entry, which sets what its name says.
const mapPrefix = "SRR-BGP-"

// highestMetric is the MULTI_EXIT_DISC of claim 0. Each newer claim has a lower one, so routers prefer
// the new holder without a word from the old one, which may be frozen or cut off from its peers.
const highestMetric = 1_000_000

// mapsAtOnce is how many route-maps are made in one round: bgpd takes tens of milliseconds for each where it
// has hundreds. A route whose map has to wait has the best metric meanwhile.
const mapsAtOnce = 16

// routeMap is the entry that gives a route its attributes.
func (r route) routeMap() (name string, entry section) {
	metric := highestMetric - min(r.claim, highestMetric)
	name, entry.lines = fmt.Sprint(mapPrefix, metric), []string{fmt.Sprint("set metric ", metric)}
	if r.leaving { // RFC 8326; neighbors in our own AS go by the preference
		name = mapPrefix + "leaving"
		entry.lines = []string{"set community graceful-shutdown", "set local-preference 0", fmt.Sprint("set metric ", highestMetric)}
	}
	entry.head = "route-map " + name + " permit 1"
	return name, entry
}

// networks returns the route-map of each host route that has a `network` line for unicast; "": it has none.
func networks(router section) map[netip.Addr]string {
	all, unicast := map[netip.Addr]string{}, false
	for _, line := range router.lines {
		words := strings.Fields(line)
		switch {
		case words[0] == "address-family":
			unicast = words[len(words)-1] == "unicast"
		case words[0] == "network" && len(words) >= 2 && unicast:
			if a, ok := hostOf(words[1]); ok {
				all[a] = ""
				if len(words) == 4 && words[2] == "route-map" {
					all[a] = words[3]
				}
			}
		}
	}
	return all
}

// lines come in the order route-maps, routes, and the route-maps that no route has any more. A `network`
// line of the operator's for one of our addresses is left to announce it.
func (bgpd) lines(is running, routes map[netip.Addr]route) (lines []string) {
	router, ok := is.router("bgp")
	if !ok {
		return nil
	}
	there, used, changes, made := networks(router), map[string]bool{}, map[family][]string{}, 0
	for _, a := range slices.SortedFunc(maps.Keys(routes), netip.Addr.Compare) {
		had, configured := there[a]
		if !routes[a].announced || configured && !ours(had) {
			continue
		}
		name, entry := routes[a].routeMap()
		if !used[entry.head] && !is.has(entry) {
			if made++; made > mapsAtOnce && !routes[a].leaving {
				name, entry = route{claim: highestMetric}.routeMap()
			}
		}
		if !used[entry.head] {
			lines, used[entry.head] = append(lines, is.routeMapLines(entry)...), true
		}
		if had != name {
			changes[familyOf(a)] = append(changes[familyOf(a)], fmt.Sprintf("network %s route-map %s", hostRoute(a), name))
		}
	}
	for _, a := range slices.SortedFunc(maps.Keys(there), netip.Addr.Compare) {
		if ours(there[a]) && !routes[a].announced {
			changes[familyOf(a)] = append(changes[familyOf(a)], fmt.Sprintf("no network %s", hostRoute(a)))
		}
	}
	for _, f := range slices.Sorted(maps.Keys(changes)) {
		lines = slices.Concat(lines, []string{router.head, f.section()}, changes[f], []string{"exit-address-family", "exit"})
	}
	for _, s := range is {
		if strings.HasPrefix(s.head, "route-map "+mapPrefix) && !used[s.head] {
			lines = append(lines, "no route-map "+strings.Fields(s.head)[1])
			used[s.head] = true
		}
	}
	return lines
}

func ours(routeMap string) bool { return strings.HasPrefix(routeMap, mapPrefix) }

func (f family) section() string { return "address-family " + string(f) + " unicast" }

// neighbor is what matters here of `show bgp neighbors json`.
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
		NeedsPolicy string `json:"outboundEbgpRequiresPolicy"`
	} `json:"addressFamilyInfo"`
}

func (f family) key() string { return string(f) + "Unicast" }

// carries reports whether there is a session for a family.
func (n *neighbor) carries(f family) bool {
	return n.State == "Established" && n.Capabilities.Families[f.key()].Agreed
}

// neighbors are called by their address or interface.
type neighbors map[string]*neighbor

func readNeighbors(ctx context.Context, v VTY) (all neighbors, err error) {
	err = v.ShowJSON(ctx, string(routing.BGP), "show bgp neighbors json", &all)
	maps.DeleteFunc(all, func(_ string, n *neighbor) bool { return n == nil })
	return all, err
}

// that returns the names of some, sorted.
func (all neighbors) that(are func(*neighbor) bool) []string {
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
		Name: "bgp-import-check", Level: doctor.OK, Is: "a route ends with its address", Want: "bgp network import-check",
		Lines: typed(router.head, "bgp network import-check"), Gain: "clients do not go on sending to a node whose srrd is dead",
	}
	if slices.Contains(router.lines, "no bgp network import-check") {
		check.Level, check.Is = doctor.Warn, "bgpd has `no bgp network import-check`, so a route would outlive srrd"
	}
	return slices.Concat(out, []finding{{Finding: check}}, all.timers(router)), nil
}

// sessions says whether any neighbor hears of a family, and else what is the next thing to mend.
func (all neighbors) sessions(router section, f family) doctor.Finding {
	x := doctor.Finding{Name: "bgp-session", On: f.title(), Level: doctor.Fail, Gain: "routers hear of the addresses on this node"}
	each := func(names []string, setting string) (lines []string) {
		for _, name := range names {
			lines = append(lines, "neighbor "+name+" "+setting)
		}
		return slices.Concat([]string{router.head, f.section()}, lines)
	}
	up := all.that(func(n *neighbor) bool { return n.State == "Established" })
	carry := all.that(func(n *neighbor) bool { return n.carries(f) })
	hear := all.that(func(n *neighbor) bool { return n.carries(f) && n.Families[f.key()].NeedsPolicy == "" })
	switch {
	case len(hear) > 0:
		x.Level, x.Is = doctor.OK, "established with "+strings.Join(hear, ", ")
	case len(carry) > 0:
		x.Is, x.Want = "bgpd sends nothing of "+f.title()+" without a policy (RFC 8212)", "a route-map for what goes out"
		x.Lines = typed(append([]string{"route-map OWN permit 10", "match peer local", "exit"}, each(carry, "route-map OWN out")...)...)
	case len(up) > 0:
		x.Is, x.Want, x.Lines = "no BGP session carries "+f.title(), "that family activated, here and on the router", typed(each(up, "activate")...)
	default:
		x.Is, x.Want, x.Lines = "no BGP session is established", "a session to the router of this host", []string{"show bgp summary failed"}
	}
	return x
}

// timers says what delays a failover.
func (all neighbors) timers(router section) (out []finding) {
	for _, name := range all.that(func(n *neighbor) bool { return n.carries(ipv4) || n.carries(ipv6) }) {
		n := all[name]
		bfd := doctor.Finding{
			Name: "bgp-bfd", On: name, Level: level(n.BFD != nil, doctor.Warn), Is: "BFD watches the session", Want: "BFD at both ends, with bfdd=yes",
			Lines: typed(router.head, "neighbor "+name+" bfd"), Gain: "the router forgets a dead node's routes at once, not after the hold time of up to 180 s",
		}
		if n.BFD == nil {
			bfd.Is = "no BFD"
		}
		out = append(out, finding{Finding: bfd})
		if n.Interval > 0 {
			out = append(out, finding{Finding: doctor.Finding{
				Name: "bgp-interval", On: name, Level: doctor.Warn, Is: fmt.Sprintf("routes are sent every %d s", n.Interval/1000), Want: "at once",
				Lines: typed(router.head, "neighbor "+name+" advertisement-interval 0"), Gain: "an address that moves is not dark for that long",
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
		for _, name := range all.that(func(n *neighbor) bool { return n.carries(f) }) {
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

// delay matches what has bgpd hold routes back, and for how many seconds at most.
var delay = regexp.MustCompile(`(?:update-delay|advertisement-interval) (\d{1,4})`)

// manners wait for longer than the 1.1 s for which bgpd gathers the first routes of a session.
func (bgpd) manners(is running) manners {
	router, _ := is.router("bgp")
	there, longest := networks(router), 0
	for _, m := range delay.FindAllStringSubmatch(is.theirs(), -1) {
		seconds, _ := strconv.Atoi(m[1]) // they are few digits
		longest = max(longest, seconds)
	}
	return manners{
		patience: time.Duration(3+2*longest) * time.Second, // one delay may follow the other
		advice:   "permit it in the prefix-lists and route-maps for what goes out to them",
		graceful: func(a netip.Addr) bool { routeMap, configured := there[a]; return !configured || ours(routeMap) },
	}
}
