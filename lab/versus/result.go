package versus

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// result is a scenario that both daemons have played.
type result struct {
	*scenario
	keepalived, srr outcome
}

// failures lists where SRR did worse than keepalived, beyond the scenario's exception. Outages are
// compared step by step: a gain in one does not excuse a loss in another.
func (r *result) failures() []string {
	var out []string
	if r.keepalived.err != nil {
		out = append(out, "keepalived: "+r.keepalived.err.Error())
	}
	if r.srr.err != nil {
		out = append(out, "SRR: "+r.srr.err.Error())
	}
	if out != nil {
		return out
	}
	allowed := r.tolerance() + r.except.longer
	if r.pause != nil {
		allowed += r.pause.tolerance // clients wait for a master whose pause is tolerated
	}
	for i := range r.steps {
		if longer := r.srr.outages.excess(r.keepalived.outages, i); longer > allowed {
			out = append(out, fmt.Sprintf("the outage of step %d is %s s longer; %s s are allowed", i+1, seconds(longer), seconds(allowed)))
		}
	}
	if r.pause != nil {
		return append(out, r.pause.failures(&r.srr.effects)...)
	}
	for _, key := range r.subjects() {
		got := r.srr.notified[key]
		if declared, ok := r.except.notified[key]; got != r.keepalived.notified[key] && (!ok || got != declared) {
			out = append(out, "the notifications of "+key+" differ")
		}
	}
	return out
}

// outages are those of each step and client.
type outages [][]time.Duration

// excess returns by how much the outage of a step is longer than another daemon's, for the client that loses most.
func (o outages) excess(other outages, step int) (most time.Duration) {
	for client, d := range o[step] {
		most = max(most, d-other[step][client])
	}
	return most
}

// summary lists the longest outage of each step, or the sum of them if there are many steps.
func (o outages) summary() string {
	var longest []time.Duration
	var sum time.Duration
	for _, step := range o {
		longest = append(longest, slices.Max(step))
		sum += slices.Max(step)
	}
	if len(o) > 6 {
		return seconds(sum) + " in all"
	}
	return seconds(longest...)
}

// subjects are the keys of both sides' notifications that are compared.
func (r *result) subjects() []string {
	if r.outagesOnly {
		return nil
	}
	all := notifications{}
	maps.Copy(all, r.keepalived.notified)
	maps.Copy(all, r.srr.notified)
	return slices.Sorted(maps.Keys(all))
}

func seconds(durations ...time.Duration) string {
	var out []string
	for _, d := range durations {
		out = append(out, fmt.Sprintf("%.1f", d.Seconds()))
	}
	return cmp.Or(strings.Join(out, " "), "-")
}

func (r *result) print(w io.Writer) {
	fmt.Fprintf(w, "%s: %s\n", r.name, r.about)
	if r.source != "" {
		fmt.Fprintf(w, "  from %s\n", r.source)
	}
	for i, s := range r.steps[:min(len(r.keepalived.outages), len(r.srr.outages))] {
		fmt.Fprintf(w, "  outage: keepalived %4s s, SRR %4s s   %s\n", seconds(r.keepalived.outages[i]...), seconds(r.srr.outages[i]...), cmp.Or(s.actions, "at rest"))
	}
	if r.pause != nil {
		fmt.Fprintf(w, "  effects\n    keepalived  %s\n    SRR         %s\n", r.keepalived.effects.summary(), r.srr.effects.summary())
	}
	for _, key := range r.subjects() {
		fmt.Fprintf(w, "  %s\n    keepalived  %s\n    SRR         %s\n", key, cmp.Or(r.keepalived.notified[key], "-"), cmp.Or(r.srr.notified[key], "-"))
	}
	if r.except.reason != "" {
		fmt.Fprintf(w, "  exception, see docs/keepalived.md: %s\n", r.except.reason)
	}
	for _, f := range r.failures() {
		fmt.Fprintf(w, "  FAILED: %s\n", f)
	}
	fmt.Fprintln(w)
}

// printTable prints a line for each result, and returns how many have failed.
func printTable(w io.Writer, results []result) (failed int) {
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprintln(t, "scenario\tkeepalived, s\tSRR, s\tnotifications\tresult")
	for _, r := range results {
		notified, verdict := "same", "ok"
		if r.outagesOnly {
			notified = "-"
		} else if !maps.Equal(r.keepalived.notified, r.srr.notified) {
			notified = "differ"
		}
		switch {
		case len(r.failures()) > 0:
			verdict = "FAILED"
			failed++
		case r.except.reason != "":
			verdict = "exception"
		}
		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\n", r.name, r.keepalived.outages.summary(), r.srr.outages.summary(), notified, verdict)
	}
	_ = t.Flush()
	return failed
}
