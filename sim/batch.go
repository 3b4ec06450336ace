package sim

import (
	"context"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"srr/sim/property"
	"srr/sim/runner"
)

// Batch configures a run of many seeds and its output.
type Batch struct {
	From, Seeds uint64
	Jobs        int // concurrent runs
	Trace       bool
	UntilFailed bool // stop at the first run that fails, and do not shrink it
	Digest      bool // print only a hash of the trace of each run
	Out         io.Writer
	Display     property.Display // nil: the status shown to operators is not checked
	// Audit makes the cores check themselves in a script, in a single seed, and in every auditEvery-th seed of a batch. It
	// changes no run that passes; see node.Options.
	Audit bool
}

func (b Batch) plan(seed uint64) *Plan {
	p := NewPlan(seed)
	p.Display = b.Display
	p.Audit = b.Audit
	return p
}

// auditEvery limits the cost of the audit, which makes a run more than twice as long.
const auditEvery = 4

// shownFailures bounds how many failing runs of a batch are shrunk and printed.
const shownFailures = 3

// Run runs the seeds and reports whether all passed. Failures are printed as they occur, the first ones shrunk. If the
// context ends early, it reports false.
func (b Batch) Run(ctx context.Context) bool {
	b.Jobs = max(b.Jobs, 1)
	if b.Digest {
		return b.digests(ctx)
	}
	if b.UntilFailed {
		return b.untilFailed(ctx)
	}
	began := time.Now()
	var sum summary
	for r := range b.reports(ctx) {
		sum.add(r)
		switch {
		case r.Failed() && sum.failed <= shownFailures:
			b.show(ctx, r)
		case r.Failed():
			fmt.Fprintf(b.Out, "seed %d: %s\n", r.Seed, r.First())
		}
	}
	fmt.Fprintf(b.Out, "%d passed, %d failed: %.0f node-hours in %v\n%s\n",
		sum.runs-sum.failed, sum.failed, sum.nodeHours, time.Since(began).Round(time.Second), &sum.pairs)
	if ctx.Err() != nil {
		fmt.Fprintf(b.Out, "interrupted: %v\n", context.Cause(ctx))
	}
	return sum.failed == 0 && ctx.Err() == nil
}

// reports yields the report of each seed as its run ends.
func (b Batch) reports(ctx context.Context) iter.Seq[*Report] {
	return runner.Each(ctx, runner.Seeds{From: b.From, Count: b.Seeds, Jobs: b.Jobs}, b.run)
}

// untilFailed runs the seeds until one fails.
func (b Batch) untilFailed(ctx context.Context) bool {
	for r := range b.reports(ctx) {
		if r.Failed() {
			fmt.Fprintf(b.Out, "seed %d: %s\n", r.Seed, r.First())
			return false
		}
	}
	return ctx.Err() == nil
}

// summary aggregates the runs.
type summary struct {
	runs, failed int
	nodeHours    float64
	pairs        pairs
}

func (s *summary) add(r *Report) {
	s.runs++
	s.pairs.add(r.drawn)
	if r.Failed() {
		s.failed++
	}
	s.nodeHours += float64(r.Hosts) * (calmBefore + calmFor).Hours()
}

// show prints a failing run: its seed, the shortest schedule that still fails, and the trace of that schedule.
func (b Batch) show(ctx context.Context, r *Report) {
	p, small := Shrink(ctx, b.plan(r.Seed), r)
	fmt.Fprintf(b.Out, "seed %d: %s\n\n%s\n", r.Seed, r.First(), p)
	if b.Trace {
		Run(ctx, p, b.Out)
	} else {
		last := tail{keep: shownLines}
		Run(ctx, p, &last)
		fmt.Fprintf(b.Out, "… %d lines: srrd sim --seed %d --trace\n%s", last.dropped, r.Seed, strings.Join(last.lines, ""))
	}
	fmt.Fprintf(b.Out, "\n%s\nreplay: srrd sim --seed %d\n\n", small.First(), r.Seed)
}

// shownLines is how much of the trace of a failing run is printed.
const shownLines = 80

// tail keeps the last lines that are written to it. Each Write is one line.
type tail struct {
	keep    int
	lines   []string
	dropped int
}

func (t *tail) Write(line []byte) (int, error) {
	t.lines = append(t.lines, string(line))
	if len(t.lines) > t.keep {
		t.lines = t.lines[1:]
		t.dropped++
	}
	return len(line), nil
}

// One runs one seed with readable output, and reports whether it passed.
func (b Batch) One(ctx context.Context, seed uint64) bool {
	p, trace, out := b.plan(seed), b.Trace, b.Out
	var lines io.Writer
	if trace {
		lines = out
		fmt.Fprintf(out, "%s\n", p)
	}
	r := Run(ctx, p, lines)
	switch {
	case ctx.Err() != nil:
	case !r.Failed():
		fmt.Fprintf(out, "seed %d passed: %d hosts, %d effects\n", seed, r.Hosts, r.Effects)
	case trace:
		fmt.Fprintf(out, "seed %d: %s\n", seed, r.First())
	default:
		b.show(ctx, r)
	}
	for _, a := range slices.Sorted(maps.Keys(r.Broken)) {
		fmt.Fprintf(out, "broken assumption: %s (%s)\n", a, r.Broken[a])
	}
	return !r.Failed()
}
