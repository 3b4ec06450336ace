package services

import (
	"slices"
	"sync"

	"srr/internal/api"
	"srr/internal/health"
)

// maxCheckRuns is how many runs of equal results are kept of each service.
const maxCheckRuns = 32

// checkHistory keeps recent health check results for operators. Consecutive equal results share an entry, so that few
// entries cover a long time. Its keys are bounded by the local configuration. The scheduler's goroutines write it, and
// the API's read it.
type checkHistory struct {
	mu sync.Mutex
	of map[string][]api.CheckRun // oldest first
}

func (c *checkHistory) keep(r health.Report) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.of == nil {
		c.of = map[string][]api.CheckRun{}
	}
	runs := c.of[r.Service]
	next := api.CheckRun{Health: r.Health.String(), Text: r.Text, First: r.At, Last: r.At, Count: 1, SlowestSeconds: r.Took.Seconds()}
	if k := len(runs) - 1; k >= 0 && runs[k].Health == next.Health && runs[k].Text == next.Text {
		runs[k].Last, runs[k].SlowestSeconds = next.Last, max(runs[k].SlowestSeconds, next.SlowestSeconds)
		runs[k].Count++
		return
	}
	runs = append(runs, next)
	if len(runs) > maxCheckRuns {
		runs = slices.Delete(runs, 0, 1)
	}
	c.of[r.Service] = runs
}

// list returns the entries of a service, newest first.
func (c *checkHistory) list(name string) []api.CheckRun {
	c.mu.Lock()
	defer c.mu.Unlock()
	runs := slices.Clone(c.of[name])
	slices.Reverse(runs)
	return runs
}
