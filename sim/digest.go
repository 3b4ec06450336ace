package sim

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
)

// digests runs the seeds and prints a hash of each trace, in seed order. A code change that changes no hash is
// invisible to the simulator. It reports whether all runs passed.
func (b Batch) digests(ctx context.Context) bool {
	ok, next, early := true, b.From, map[uint64]*Report{}
	for r := range b.reports(ctx) {
		for early[r.Seed] = r; early[next] != nil; next++ {
			r := early[next]
			delete(early, next)
			fmt.Fprintf(b.Out, "%d %s\n", r.Seed, r.digest)
			if r.Failed() {
				ok = false
				fmt.Fprintf(b.Out, "seed %d: %s\n", r.Seed, r.First())
			}
		}
	}
	return ok && ctx.Err() == nil
}

// run runs one seed of a batch.
func (b Batch) run(ctx context.Context, seed uint64) *Report {
	b.Audit = b.Audit && seed%auditEvery == 0
	if !b.Digest {
		return Run(ctx, b.plan(seed), nil)
	}
	trace := sha256.New()
	r := Run(ctx, b.plan(seed), trace)
	r.digest = hex.EncodeToString(trace.Sum(nil))
	return r
}
