// Package frrcheck examines the router beside srrd: it reports actual and recommended settings, the commands to change
// them, and the benefit. It changes nothing.
package frrcheck

import (
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/routerid"
)

// Level of a Finding.
type Level string

// The levels. Unknown means that the setting could not be read.
const (
	OK      Level = "ok"
	Warn    Level = "warn" // it works, but slower or with a risk
	Fail    Level = "fail" // it does not work
	Unknown Level = "unknown"
)

// Finding is the result of one check.
type Finding struct {
	Name  string   `json:"name"`            // short and constant, for scripts
	On    string   `json:"on,omitempty"`    // interface, neighbor or unit concerned
	Level Level    `json:"level"`           //
	Is    string   `json:"is"`              // the actual state
	Want  string   `json:"want,omitempty"`  // the recommended state
	Lines []string `json:"lines,omitempty"` // commands to enter; for vtysh unless the first says otherwise
	Gain  string   `json:"gain,omitempty"`  // the benefit of the change
}

// Report holds all findings.
type Report struct {
	Findings []Finding `json:"findings"`
}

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
func Check(f Facts, e Expect) Report {
	var r Report
	if f.OSPF.RouterID == "" {
		r.Findings = append(r.Findings, Finding{
			Name: "ospf-process", Level: Fail, Is: "ospfd does not answer or has no `router ospf`", Want: "a running OSPF process",
			Lines: []string{"# shell:", "systemctl status frr", "vtysh -c 'show ip ospf'"},
		})
		r.Findings = slices.Concat(r.Findings, rpFilter(f, e), memoryChecks(f, e))
		return r
	}
	for _, check := range []func(Facts, Expect) []Finding{
		processChecks, restartChecks, areaChecks, timerChecks, interfaceChecks, neighborChecks, bfdChecks, zebraChecks, apiChecks, rpFilter, arpChecks, memoryChecks, addressChecks, unreadChecks,
	} {
		r.Findings = append(r.Findings, check(f, e)...)
	}
	return r
}

// grade gives a finding the level OK if good, and the level bad otherwise.
func grade(good bool, bad Level, f Finding) Finding {
	f.Level = bad
	if good {
		f.Level, f.Lines, f.Gain = OK, nil, ""
	}
	return f
}

func onInterface(name string, lines ...string) []string {
	return append([]string{"configure terminal", "interface " + name}, append(lines, "end")...)
}

func onRouter(lines ...string) []string {
	return append([]string{"configure terminal", "router ospf"}, append(lines, "end")...)
}
