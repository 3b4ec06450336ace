package cli

import (
	"context"
	"fmt"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/api/client"
)

const (
	// briefCheckRuns is how many results accompany the output of all actions. They reach back before a restart.
	briefCheckRuns = 5
	// checkRunsTimeout is how long a server may take to send its results.
	checkRunsTimeout = 5 * time.Second
)

// checkResults are the last results of a health check on one node, newest first.
type checkResults struct {
	node string
	runs []api.CheckRun
}

// readCheckResults returns the latest results of this node, or in full all those of every server. It prints a note for
// a server that it cannot ask.
func (a *app) readCheckResults(ctx context.Context, name string, inFull bool) (all []checkResults) {
	s, err := a.client.Snapshot(ctx)
	if err != nil {
		a.printError("note: the results of the health check are not included: %v", err)
		return nil
	}
	svc, err := s.FindService(name)
	if err != nil {
		return nil
	}
	asksOthers := inFull && a.remote.on == ""
	for i := range s.Nodes {
		n := &s.Nodes[i]
		isAsked := n.Self || asksOthers
		if !isAsked || svc.On(n.RouterID) == nil {
			continue
		}
		var runs []api.CheckRun
		c, err := a.clientOf(&s, n)
		if err == nil {
			runs, err = checkRuns(ctx, c, name)
		}
		if err != nil {
			a.printError("note: the results of %s are not included: %v", n.Title(), err)
		}
		if !inFull {
			runs = runs[:min(len(runs), briefCheckRuns)]
		}
		if len(runs) > 0 {
			all = append(all, checkResults{n.Title(), runs})
		}
	}
	return all
}

func checkRuns(ctx context.Context, c *client.Client, name string) ([]api.CheckRun, error) {
	ctx, cancel := context.WithTimeout(ctx, checkRunsTimeout)
	defer cancel()
	return c.CheckRuns(ctx, name)
}

var checkRunStyle = map[string]style{"up": green, "down": red, "unknown": yellow}

func (p *printer) printCheckResults(name string, r checkResults, now time.Time) {
	p.line(in(bold, name+" health on "+r.node))
	for _, run := range slices.Backward(r.runs) {
		repeats := ""
		if run.Count > 1 {
			repeats = fmt.Sprintf("  %d times since %s", run.Count, p.clock(run.First, now))
		}
		result := run.Health
		if run.Text != "" {
			result += ": " + run.Text
		}
		p.line(text("  "+p.clock(run.Last, now)+"  "), in(checkRunStyle[run.Health], result), in(faint, repeats))
	}
}
