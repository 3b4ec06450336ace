// Package frrcheck examines the router beside srrd: it reports actual and recommended settings, the commands to change
// them, and the benefit. It changes nothing.
package frrcheck

import (
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/doctor"
)

// Expect is srrd's configuration of this node.
type Expect struct {
	RouterID routerid.ID  // zero: not configured
	Services []netip.Addr // service addresses of this node
	Scopes   []Scoped     // of the services
	// MinArrival is the configured MinLSArrival of all routers of the domain.
	MinArrival time.Duration
	// Hold is for how long an address is not announced again because of it.
	Hold time.Duration
	// Tolerance is the longest stall that recommended timers must survive.
	Tolerance time.Duration
}

// Check evaluates the facts. Pure.
func Check(f Facts, e Expect) []doctor.Finding {
	if f.OSPF.RouterID == "" {
		noProcess := doctor.Finding{
			Name: "ospf-process", Level: doctor.Fail, Is: "ospfd does not answer or has no `router ospf`", Want: "a running OSPF process",
			Lines: []string{"# shell:", "systemctl status frr", "vtysh -c 'show ip ospf'"},
		}
		return slices.Concat([]doctor.Finding{noProcess}, rpFilter(f, e), memoryChecks(f, e))
	}
	var found []doctor.Finding
	for _, check := range []func(Facts, Expect) []doctor.Finding{
		processChecks, restartChecks, areaChecks, timerChecks, interfaceChecks, neighborChecks, bfdChecks, zebraChecks, apiChecks, rpFilter, arpChecks, memoryChecks, addressChecks, unreadChecks,
	} {
		found = append(found, check(f, e)...)
	}
	return found
}

// grade gives a finding the level OK if good, and the level bad otherwise.
func grade(good bool, bad doctor.Level, f doctor.Finding) doctor.Finding {
	f.Level = bad
	if good {
		f.Level, f.Lines, f.Gain = doctor.OK, nil, ""
	}
	return f
}

func onInterface(name string, lines ...string) []string {
	return append([]string{"configure terminal", "interface " + name}, append(lines, "end")...)
}

func onRouter(lines ...string) []string {
	return append([]string{"configure terminal", "router ospf"}, append(lines, "end")...)
}
