package health

import (
	"context"

	"srr/internal/service"
)

// All combines several checks, such as one for each address of a service: down if any is down, else unknown if any is
// unknown, else up. They run concurrently.
type All struct {
	Checks []Check
}

// Check runs all of them.
func (a *All) Check(ctx context.Context) Result {
	results := make([]Result, len(a.Checks))
	done := make(chan struct{})
	for i, c := range a.Checks {
		go func() {
			results[i] = c.Check(ctx)
			done <- struct{}{}
		}()
	}
	for range a.Checks {
		<-done
	}
	return worst(results)
}

func worst(results []Result) Result {
	for _, h := range []service.Health{service.Down, service.Unknown, service.Up} {
		for _, r := range results {
			if r.Health == h {
				return r
			}
		}
	}
	return Unknownf("nothing to check")
}
