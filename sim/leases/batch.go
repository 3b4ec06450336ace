package leases

import (
	"context"
	"fmt"
	"io"
	"runtime"

	"srr/sim/runner"
)

// Batch runs seeds. It has the shape of the simulator's, so that sim/mutant can hunt with either.
type Batch struct {
	From, Seeds uint64
	UntilFailed bool // stop at the first seed that fails
	Out         io.Writer
}

// Run reports whether all seeds passed, and prints those that did not.
func (b Batch) Run(ctx context.Context) bool {
	type result struct {
		seed  uint64
		wrong *Violation
	}
	passed := true
	all := runner.Seeds{From: b.From, Count: b.Seeds, Jobs: runtime.GOMAXPROCS(0)}
	for r := range runner.Each(ctx, all, func(_ context.Context, seed uint64) result { return result{seed, Run(seed, nil)} }) {
		if r.wrong == nil {
			continue
		}
		passed = false
		fmt.Fprintf(b.Out, "seed %d: %v\n", r.seed, r.wrong)
		if b.UntilFailed {
			break
		}
	}
	return passed && ctx.Err() == nil
}
