// Package runner runs a function for many seeds in parallel.
package runner

import (
	"context"
	"iter"
	"runtime"
	"runtime/debug"
	"sync"
	"sync/atomic"
)

// Seeds is a range of Count seeds starting at From, of which Jobs run concurrently.
type Seeds struct {
	From, Count uint64
	Jobs        int
}

// Each runs every seed and yields the results as the runs end. Runs that are cut off by the end of the context or of
// the loop yield nothing.
func Each[R any](ctx context.Context, s Seeds, run func(context.Context, uint64) R) iter.Seq[R] {
	return func(yield func(R) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer tradeMemory(s.Jobs)()
		results := make(chan R, s.Jobs)
		var next atomic.Uint64
		var workers sync.WaitGroup
		for range max(s.Jobs, 1) {
			workers.Go(func() {
				for i := next.Add(1) - 1; i < s.Count; i = next.Add(1) - 1 {
					result := run(ctx, s.From+i)
					if ctx.Err() != nil {
						return
					}
					select {
					case results <- result:
					case <-ctx.Done():
					}
				}
			})
		}
		go func() {
			workers.Wait()
			close(results)
		}()
		for result := range results {
			if !yield(result) {
				return
			}
		}
	}
}

// heapPerJob trades memory for speed. Most runs have a small heap, so garbage is collected only when the process
// reaches this size per concurrent run, or when the heap of a large run has doubled.
const heapPerJob = 192 << 20

// tradeMemory allocates a heap ballast, which delays garbage collection, and returns a function that frees it. The
// ballast is never touched, so it occupies no physical memory.
func tradeMemory(jobs int) (undo func()) {
	kept := make([]byte, jobs*heapPerJob/2)
	percent := debug.SetGCPercent(100)
	return func() {
		debug.SetGCPercent(percent)
		runtime.KeepAlive(kept)
	}
}
