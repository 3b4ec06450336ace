package bench

import (
	"errors"
	"fmt"
	"os"
	"strings"
)

// tables are the result tables that a document may contain, each between two comments with its name.
var tables = []struct {
	name string
	text func(*File) string
}{
	{"numbers", (*File).numbers},
	{"headlines", (*File).headlines},
}

// mainCases are the most important rows: a case with its timers, in an operator's words.
var mainCases = []struct{ name, timers, text string }{
	{"lan-planned-move", "heartbeat 250 ms", "you move a virtual IP"},
	{"service-crash", "bfd20", "the program crashes, and is restarted"},
	{"lan-power-off", "heartbeat 250 ms", "a server on a LAN loses power"},
	{"power-off", "bfd20", "the same across subnets, with OSPF and BFD"},
	{"keepalived-power-off", "advert 1 s", "*the same on a LAN, with keepalived*"},
	{"pacemaker-power-off", "token 3 s", "*the same on a LAN, with Pacemaker*"},
}

// description is the text of a case in a document.
type description struct{ name, text string }

// described are the descriptions of the cases, in the order of the table.
var described = []description{
	{"planned-move", "planned move of a bare address"},
	{"planned-move-server", "planned move of an address with its server"},
	{"service-crash", "kill -9 of a server, restarted in place"},
	{"service-crash-busy", "the same with one CPU busy"},
	{"power-off", "node power loss, bare address"},
	{"power-off" + knownSuffix, "the part of this after the standby's ospfd detected the loss"},
	{"power-off-server", "node power loss, address with its server"},
	{"power-off-100", "node power loss, 100 bare addresses, until the last responds"},
	{"power-off-1000", "node power loss, 1,000 bare addresses, until the last responds"},
	{"power-off-1000-signed", "the same with signed records"},
	{decideCase, "placing 1,000 services after the loss of their node (CPU time, no network)"},
	{"ospfd-crash", "kill -9 of ospfd"},
	{"srrd-kill", "kill -9 of srrd, restarted after 0.1 s"},
	{"srrd-kill-1000", "the same on a node with 1,000 addresses"},
	{"srrd-kill-no-restart", "kill -9 of srrd, not restarted"},
	{"link-down", "one of two links down"},
	{"router-off", "power loss of the router in use"},
	{"lan-planned-move", "LAN: planned move of a bare address"},
	{"lan-power-off", "LAN: node power loss, bare address"},
	{"lan-power-off-100", "LAN: node power loss, 100 bare addresses, until the last responds"},
	{"ospf6-power-off", "OSPFv3: node power loss, bare IPv6 address"},
	{"bgp-planned-move", "BGP: planned move of a bare address"},
	{"bgp-power-off", "BGP: node power loss, bare address"},
	{"bgp-power-off-ipv6", "BGP: node power loss, bare IPv6 address"},
	{"wide-power-off", "three areas, thirty routers: node power loss, bare address"},
	{"wide-power-off" + knownSuffix, "the part of this after the standby lost its route to the node"},
	{"wide-site-off", "three areas, thirty routers: loss of a whole site, bare address"},
	{"wide-site-off" + knownSuffix, "the part of this after the standby lost its route to the site"},
	{"floor-wide-power-off", "*floor: three areas, thirty routers, node power loss*"},
	{"floor-wide-power-off" + knownSuffix, "*floor: the part of this after the standby lost its route to the node*"},
	{"floor-lan-power-off", "*floor: LAN, node power loss (three heartbeats and one gratuitous ARP)*"},
	{"floor-power-off", "*floor: node power loss (detection and routing only)*"},
	{"floor-power-off-100", "*floor: node power loss, 100 addresses*"},
	{"floor-power-off-1000", "*floor: node power loss, 1,000 addresses*"},
	{"floor-service-crash", "*floor: kill -9 of a server that its parent restarts at once*"},
	{"floor-service-crash-busy", "*floor: the same with one CPU busy*"},
	{"floor-link-down", "*floor: one of two links down, the host's own address*"},
	{"floor-link-down-external", "*floor: one of two links down, an external route that is announced again at once*"},
	{"floor-router-off", "*floor: power loss of the router in use, the host's own address*"},
	{"keepalived-power-off", "*keepalived: LAN, node power loss, bare address*"},
	{"pacemaker-power-off", "*Pacemaker: LAN, node power loss, bare address*"},
}

// WriteNumbers puts the results in place of the tables that a document has between
// markers, such as <!-- numbers --> and <!-- /numbers -->.
func (f *File) WriteNumbers(path string) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return fmt.Errorf("write numbers: %w", err)
	}
	found := false
	for _, t := range tables {
		table := t.text(f)
		updated, hasMarkers := withPassage(string(text), t.name, table)
		if !hasMarkers {
			continue
		}
		found = true
		if table == "" {
			return errors.New("write numbers: nothing was measured; run make bench-matrix")
		}
		text = []byte(updated)
	}
	if !found {
		return fmt.Errorf("write numbers to %s: no line <!-- numbers --> and, below, <!-- /numbers -->", path)
	}
	if err := os.WriteFile(path, text, 0o644); err != nil {
		return fmt.Errorf("write numbers: %w", err)
	}
	return nil
}

// numbers is the table of all results in Markdown.
func (f *File) numbers() string {
	var b strings.Builder
	for _, d := range described {
		for _, e := range f.sorted() {
			if e.Case == d.name {
				fmt.Fprintf(&b, "| %s | %s | %d | %.0f | **%.1f** | %.0f | %.0f |\n", d.text, e.Timers, e.N, e.MinMS, e.MedianMS, e.P95MS, e.MaxMS)
			}
		}
	}
	if b.Len() == 0 {
		return ""
	}
	return "| what happens | timers | n | min | median | p95 | max |\n|---|---|---|---|---|---|---|\n" + b.String()
}

// headlines is the table of the medians of mainCases.
func (f *File) headlines() string {
	var b strings.Builder
	for _, h := range mainCases {
		for _, e := range f.sorted() {
			if e.Case == h.name && e.Timers == h.timers {
				fmt.Fprintf(&b, "| %s | %.0f ms |\n", h.text, e.MedianMS)
			}
		}
	}
	if b.Len() == 0 {
		return ""
	}
	return "| what happens | no answer for |\n|---|--:|\n" + b.String()
}
