package bench

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

// tables are what a document may hold of the results, each between two comments with its name.
var tables = []struct {
	name string
	text func(*File) string
}{
	{"numbers", (*File).numbers},
	{"headlines", (*File).headlines},
}

// headlines are the rows of the README: a case with its timers.
var headlines = [][2]string{
	{"planned-move", "bfd20"},
	{"service-crash", "bfd20"},
	{"srrd-kill", "bfd20"},
	{"power-off", "bfd20"},
	{"power-off", "hello"},
	{"keepalived-power-off", "advert 0.1 s"},
	{"keepalived-power-off", "advert 1 s"},
	{"pacemaker-power-off", "token 3 s"},
}

// description is a case in the words of a document.
type description struct{ name, text string }

// described are the cases in the words of docs/benchmarks.md, in its order.
var described = []description{
	{"planned-move", "an operator moves an address"},
	{"service-crash", "kill -9 of the process, restarted in place"},
	{"service-crash-busy", "the same beside a busy processor"},
	{"power-off", "power off of the node"},
	{"power-off" + knownSuffix, "of this, since its successor's ospfd knew"},
	{"power-off-100", "power off, 100 addresses, to the last"},
	{"power-off-1000", "power off, 1,000 addresses, to the last"},
	{"power-off-1000-signed", "the same, records signed"},
	{decideCase, "deciding for 1,000 services after the loss of their node (processor time, no network)"},
	{"ospfd-crash", "kill -9 of ospfd"},
	{"srrd-kill", "kill -9 of srrd, started again after 0.1 s"},
	{"srrd-kill-1000", "the same on a node with 1,000 addresses"},
	{"srrd-kill-no-restart", "kill -9 of srrd, not started again"},
	{"srrd-freeze", "srrd frozen, not started again"},
	{"link-down", "one of two links down"},
	{"router-off", "the router in use off"},
	{"lan-planned-move", "on a plain LAN: an operator moves an address"},
	{"lan-power-off", "on a plain LAN: power off"},
	{"lan-power-off-100", "the same, 100 services, to the last"},
	{"ospf6-power-off", "IPv6 through ospf6d: power off"},
	{"bgp-planned-move", "through bgpd: an operator moves an address"},
	{"bgp-power-off", "through bgpd: power off"},
	{"bgp-power-off-ipv6", "the same, IPv6"},
	{"floor-lan-power-off", "*power off on a plain LAN without any daemon: three heartbeats and one ARP*"},
	{"floor-power-off", "*power off without any daemon: detection and routing alone*"},
	{"floor-power-off-100", "*the same, 100 addresses, to the last*"},
	{"floor-power-off-1000", "*the same, 1,000 addresses, to the last*"},
	{"floor-service-crash", "*kill -9 of a process that its parent starts again at once*"},
	{"floor-service-crash-busy", "*the same beside a busy processor*"},
	{"floor-link-down", "*one of two links down: the host's own address*"},
	{"floor-link-down-external", "*the same, an external route that is announced again at once*"},
	{"floor-router-off", "*the router in use off: the host's own address*"},
	{"keepalived-power-off", "*keepalived, the same fault, one LAN*"},
	{"pacemaker-power-off", "*Pacemaker, the same fault, one LAN*"},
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
		begin, end := []byte("<!-- "+t.name+" -->\n"), []byte("<!-- /"+t.name+" -->\n")
		before, rest, ok := bytes.Cut(text, begin)
		_, after, ok2 := bytes.Cut(rest, end)
		if !ok || !ok2 {
			continue
		}
		found = true
		table := t.text(f)
		if table == "" {
			return errors.New("write numbers: nothing was measured; run make bench")
		}
		text = slices.Concat(before, begin, []byte(table), end, after)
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

// headlines is the table of the medians that the README has.
func (f *File) headlines() string {
	var b strings.Builder
	for _, h := range headlines {
		for _, e := range f.sorted() {
			if e.Case == h[0] && e.Timers == h[1] {
				k := slices.IndexFunc(described, func(d description) bool { return d.name == e.Case })
				fmt.Fprintf(&b, "| %s | %s | %.0f ms |\n", described[k].text, e.Timers, e.MedianMS)
			}
		}
	}
	if b.Len() == 0 {
		return ""
	}
	return "| what happens | timers | no answer for |\n|---|---|---|\n" + b.String()
}
