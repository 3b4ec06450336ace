package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"srr/lab"
)

const (
	pageFile   = "docs/benchmarks.md"
	readmeFile = "README.md"
	pageLogs   = "build/bench-logs"
)

// PageOptions configure WritePage, which runs at the top of the source tree.
type PageOptions struct {
	SRRD     string   // path of srrd
	System   string   // the root file system with nginx, HAProxy, keepalived and PostgreSQL
	SlowDisk []string // as in diskbench.Options
	Parts    []string // none: all
	N        uint     // trials of each row; 0: the part's default
	Log      io.Writer
}

func (o PageOptions) trials(usual int) int { return cmp.Or(int(o.N), usual) }

// part is a generated passage of the page. With an error, measure still returns what it has measured.
type part struct {
	name    string
	measure func(context.Context, PageOptions) (string, error)
}

// stages run one after the other, and the parts of a stage side by side.
var stages = [][]part{
	{{"machine", describeMachine}},
	{{"addresses", measureAddresses}},
	{{"applications", measureApplications}, {"rest", measureCostAtRest}},
	{{"patch-day", measurePatchDays}},
	{{"large-failover", measureLargeFailover}},
	{{"large-rest", measureLargeAtRest}},
	{{"pings", measurePings}},
	{{"mirror", measureMirror}},
}

// stageLimit keeps a part that hangs from blocking the others.
const stageLimit = 8 * time.Minute

// Parts lists the names of the parts.
func Parts() (names []string) {
	for _, p := range slices.Concat(stages...) {
		names = append(names, p.name)
	}
	return names
}

// WritePage measures the parts of docs/benchmarks.md, and writes each when it has ended. A part that fails leaves no
// figure of an earlier run, and does not stop the others.
func WritePage(ctx context.Context, o PageOptions) error {
	if err := lab.Requirements(); err != nil {
		return err
	}
	return o.run(ctx, stages)
}

func (o PageOptions) run(ctx context.Context, stages [][]part) error {
	var errs []error
	for _, stage := range stages {
		if ctx.Err() == nil {
			errs = append(errs, o.runStage(ctx, stage))
		}
	}
	return errors.Join(append(errs, ctx.Err())...)
}

func (o PageOptions) runStage(ctx context.Context, stage []part) error {
	ctx, cancel := context.WithTimeout(ctx, stageLimit)
	defer cancel()
	began := time.Now()
	errs := make([]error, len(stage))
	var writing sync.Mutex
	var running sync.WaitGroup
	for k, p := range stage {
		if len(o.Parts) > 0 && !slices.Contains(o.Parts, p.name) {
			continue
		}
		running.Go(func() {
			text, err := p.measure(ctx, o)
			writing.Lock()
			defer writing.Unlock()
			fmt.Fprintf(o.Log, "\n%s, after %.0f s:\n%s\n", p.name, time.Since(began).Seconds(), text)
			if err := errors.Join(err, publish(p.name, text)); err != nil {
				errs[k] = fmt.Errorf("part %s: %w", p.name, err)
				fmt.Fprintln(o.Log, "failed:", errs[k])
			}
		})
	}
	running.Wait()
	return errors.Join(errs...)
}
