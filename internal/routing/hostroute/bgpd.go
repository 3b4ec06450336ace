package hostroute

import (
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// bgpd announces each address by a `network` line, which is there only while the address is
// (docs/internals/decisions/peers.md). With `bgp network import-check`, the default, the line counts only while
// the kernel has the address, so the route ends with its lifetime.
type bgpd struct{}

// mapPrefix begins the names of our route-maps. Each has one entry, which sets what its name says.
const mapPrefix = "SRR-BGP-"

// highestMetric is the MULTI_EXIT_DISC of claim 0. Each newer claim has a lower one, so routers prefer the new holder
// without a withdrawal by the old one, which may be frozen or cut off from its peers.
const highestMetric = 1_000_000

// AnycastMED is the MULTI_EXIT_DISC of all anycast routes, whose claim is 0.
const AnycastMED = highestMetric

// mapsAtOnce is how many route-maps are made in one round: bgpd takes tens of milliseconds for each where it
// has hundreds. A route whose map has to wait has the best metric meanwhile. The map of claim 0 never waits:
// anycast routes use it, and a better metric would attract all their traffic.
const mapsAtOnce = 16

// routeMap is the entry that gives a route its attributes.
func (r route) routeMap() (name string, entry section) {
	metric := highestMetric - min(r.claim, highestMetric)
	name, entry.lines = fmt.Sprint(mapPrefix, metric), []string{fmt.Sprint("set metric ", metric)}
	if r.leaving { // RFC 8326. With a local preference of 0 bgpd would prefer an operator's `redistribute connected`.
		name = mapPrefix + "leaving"
		entry.lines = []string{"set community graceful-shutdown", fmt.Sprint("set metric ", highestMetric)}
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
			made++
			if made > mapsAtOnce && !routes[a].leaving && routes[a].claim != 0 {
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

// delay matches the settings that delay bgpd's advertisements, and their value in seconds.
var delay = regexp.MustCompile(`(?:update-delay|advertisement-interval) (\d{1,4})`)

// behavior has a timeout above the 1.1 s for which bgpd coalesces the first routes of a session.
func (bgpd) behavior(is running) behavior {
	router, _ := is.router("bgp")
	there, longest := networks(router), 0
	for _, m := range delay.FindAllStringSubmatch(is.operatorConfig(), -1) {
		seconds, _ := strconv.Atoi(m[1]) // they are few digits
		longest = max(longest, seconds)
	}
	return behavior{
		timeout:  time.Duration(3+2*longest) * time.Second, // one delay may follow the other
		advice:   "permit it in the outbound prefix-lists and route-maps",
		graceful: func(a netip.Addr) bool { routeMap, configured := there[a]; return !configured || ours(routeMap) },
	}
}
