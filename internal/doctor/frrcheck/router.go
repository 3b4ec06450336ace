package frrcheck

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"srr/internal/doctor"
	"srr/internal/frr/filter"
)

func processChecks(f Facts, e Expect) []doctor.Finding {
	filters := strings.Contains(f.OSPFConfig, " out connected")
	return []doctor.Finding{
		routerID(f, e),
		grade(f.OSPF.Opaque, doctor.Fail, doctor.Finding{
			Name: "opaque-capability", Is: onOff(f.OSPF.Opaque), Want: "on", Lines: onRouter("capability opaque"),
			Gain: "node and service records are opaque LSAs; every router must support them",
		}),
		grade(!filters, doctor.Warn, doctor.Finding{
			Name: "distribute-list", Is: map[bool]string{true: "a distribute-list filters connected routes", false: "none for connected routes"}[filters],
			Want: "service addresses must pass the filter", Lines: []string{"show running-config ospfd"}, Gain: "addresses that the list denies are never announced",
		}),
	}
}

// routerID: the right one must also be configured. Otherwise FRR takes the highest address
// on lo when it starts, from 10 on also later, and that may be one of a service.
func routerID(f Facts, e Expect) doctor.Finding {
	id := doctor.Finding{Name: "router-id", Is: f.OSPF.RouterID, Want: f.OSPF.RouterID}
	if e.RouterID != 0 {
		id.Want = e.RouterID.String()
	}
	id.Lines = onRouter("ospf router-id " + id.Want)
	if id.Is == id.Want && f.OSPFConfig != "" && !FixedRouterID(id.Want, f.OSPFConfig, f.Zebra) {
		id.Is += ", which is not in its configuration"
		id.Gain = "a service address cannot become the router ID when FRR restarts, which would change the identity of this node"
		return grade(false, doctor.Warn, id)
	}
	return grade(id.Is == id.Want, doctor.Fail, id)
}

// FixedRouterID reports whether one of the running configurations, of ospfd or zebra, says
// that this is the router ID.
func FixedRouterID(id string, configurations ...string) bool {
	line := regexp.MustCompile(`(?m)^\s*(ospf |ip )?router-id ` + regexp.QuoteMeta(id) + `\s*$`)
	return slices.ContainsFunc(configurations, line.MatchString)
}

// restartLine matches the settings for graceful restart (RFC 3623), as restarting router or as helper.
var restartLine = regexp.MustCompile(`(?m)^ (graceful-restart.*)$`)

// restartChecks: other nodes rely on the exit of ospfd to detect a node failure at once.
func restartChecks(f Facts, _ Expect) []doctor.Finding {
	found := restartLine.FindAllStringSubmatch(f.OSPFConfig, -1)
	r := doctor.Finding{Name: "graceful-restart", Level: doctor.OK, Is: "not used"}
	if len(found) == 0 {
		return []doctor.Finding{r}
	}
	var lines, undo []string
	for _, m := range found {
		lines = append(lines, strings.TrimSpace(m[1]))
		undo = append(undo, "no "+strings.TrimSpace(m[1]))
	}
	r.Level, r.Is, r.Want, r.Lines = doctor.Warn, strings.Join(lines, "; "), "not used, here and on the routers", onRouter(undo...)
	r.Gain = "a node whose ospfd is down is not considered reachable for the whole grace period, so its services fail over at once"
	return []doctor.Finding{r}
}

func onOff(on bool) string { return map[bool]string{true: "on", false: "off"}[on] }

func timerChecks(f Facts, e Expect) []doctor.Finding {
	o := f.OSPF
	return []doctor.Finding{
		grade(o.SPFDelay == 0 && o.SPFHold <= 50 && o.SPFMax <= 1000, doctor.Warn, doctor.Finding{
			Name: "spf-throttle", Is: fmt.Sprintf("delay %d ms, hold %d to %d ms", o.SPFDelay, o.SPFHold, o.SPFMax), Want: "delay 0 ms, hold 50 to 1000 ms",
			Lines: onRouter("timers throttle spf 0 50 1000"),
			Gain:  "after several failures in a row a route waits for 1 s at most, not 5 s",
		}),
		minArrival(o, e),
		grade(o.LSAInterval == 0, doctor.Warn, doctor.Finding{
			Name: "lsa-throttle", Is: fmt.Sprintf("%d ms", o.LSAInterval), Want: "0 ms",
			Lines: onRouter("timers throttle lsa all 0"),
			Gain:  "the metric of a claim and a changed list of addresses apply at once instead of after 5 s",
		}),
	}
}

// minArrival compares the configured MinLSArrival with that of the local router.
func minArrival(o Process, e Expect) doctor.Finding {
	own := time.Duration(o.LSAMinArrival) * time.Millisecond
	r := doctor.Finding{Name: "lsa-min-arrival", Is: fmt.Sprintf("%d ms here; routing.frr.min-arrival says %s of every router", o.LSAMinArrival, e.MinArrival)}
	switch {
	case own > e.MinArrival:
		r.Level, r.Want = doctor.Fail, fmt.Sprintf("%s here, too: until then addresses are held as if it were %s everywhere", e.MinArrival, own)
		r.Lines = onRouter(fmt.Sprintf("timers lsa min-arrival %d", e.MinArrival.Milliseconds()))
		r.Gain = "routing.frr.min-arrival must hold for every router in the domain, and does not hold for this one"
	case e.MinArrival > 0:
		r.Level, r.Want = doctor.Warn, "0 ms on every router of the domain, and then `routing: {frr: {min-arrival: 0s}}` on every node"
		r.Lines = onRouter("timers lsa min-arrival 0")
		r.Gain = fmt.Sprintf("an address may return to this node at once; currently it is delayed by %s. If any router lacks the setting, "+
			"the address is unreachable for 7 to 10 s, and OSPF does not reveal another router's value", e.Hold)
	default:
		r.Level = doctor.OK
	}
	return r
}

func zebraChecks(f Facts, _ Expect) []doctor.Finding {
	const gain = "20 ms less for a planned move (2.6 instead of 25.6 ms) and after a crash (55 instead of 75 ms), if routers have it too"
	w := doctor.Finding{Name: "zebra-work-queue", Want: "0 ms", Lines: []string{"configure terminal", "zebra work-queue 0", "end"}, Gain: gain}
	_, after, set := strings.Cut("\n"+f.Zebra, "\nzebra work-queue ")
	switch {
	case f.Zebra == "":
		w.Level, w.Is = doctor.Unknown, "zebra does not answer"
	case !set:
		w.Level, w.Is = doctor.Warn, "10 ms (the default)"
	default:
		value, _, _ := strings.Cut(after, "\n")
		w.Is = value + " ms"
		w = grade(value == "0", doctor.Warn, w)
	}
	return []doctor.Finding{w}
}

// APIFinding names the finding that advises starting ospfd with -a.
const APIFinding = "ospf-api"

// apiChecks check the OSPF API, which has no authentication (malformed requests crash ospfd).
func apiChecks(f Facts, _ Expect) []doctor.Finding {
	open := grade(len(f.Host.Listens) > 0, doctor.Fail, doctor.Finding{
		Name: APIFinding, Is: fmt.Sprintf("port %d: %d listening", apiPort, len(f.Host.Listens)), Want: "open",
		Lines: []string{"# shell: add -a to ospfd_options in /etc/frr/daemons, then", "systemctl restart frr"},
		Gain:  "srrd connects to ospfd through this API",
	})
	if open.Level == doctor.Fail {
		return []doctor.Finding{open}
	}
	exposed := false
	for _, a := range f.Host.Listens {
		exposed = exposed || !a.Unmap().IsLoopback()
	}
	by := "open to other hosts"
	switch {
	case f.Host.OwnFilter:
		by = "closed to other hosts by srrd (nftables, table " + filter.Table + ")"
	case f.Host.Filtered:
		by = "closed to other hosts by your own rule"
	}
	reach := grade(!exposed || f.Host.Filtered, doctor.Warn, doctor.Finding{
		Name: "ospf-api-exposed", Is: fmt.Sprintf("listens on %v, %s", f.Host.Listens, by), Want: "reachable from this host only",
		Lines: []string{
			"# srrd does this itself, unless srr.yaml has medium: {api-filter: none}; in that case, in a shell:", "nft add table inet srr_guard",
			"nft add chain inet srr_guard input '{ type filter hook input priority -10; }'",
			fmt.Sprintf("nft add rule inet srr_guard input iifname != \"lo\" tcp dport %d drop", apiPort),
		},
		Gain: "no other host can withdraw the records of this node or crash ospfd",
	})
	clients := doctor.Finding{
		Name: "ospf-api-clients", Level: doctor.OK, Is: fmt.Sprintf("%d connections", f.Host.Clients),
		Want: "only srrd's; ospfd does not show who owns an opaque type, and a second owner gets error -5",
	}
	return []doctor.Finding{open, reach, clients}
}
