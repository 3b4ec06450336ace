// Package versus plays scenarios on keepalived and on srrd with the import of the same
// keepalived.conf files, and compares the clients' outages and the notifications.
package versus

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"srr/lab/shard"

	"golang.org/x/sync/errgroup"
)

// Options of a comparison.
type Options struct {
	SRRD  string      // absolute path of srrd
	Logs  string      // directory in which each scenario leaves its configurations and logs
	Jobs  int         // scenarios to play at once; each takes two labs
	Shard shard.Shard // of the chosen scenarios; zero: all
	Out   io.Writer
}

// Run plays the scenarios with these names, or all. It prints each result when it is known and a table
// at the end, and fails if SRR did worse than keepalived in any.
func Run(ctx context.Context, o Options, names ...string) error {
	chosen, err := choose(names)
	if err != nil {
		return err
	}
	chosen = shard.Select(o.Shard, chosen)
	for _, program := range []string{"keepalived", "haproxy"} {
		if _, err := exec.LookPath(program); err != nil {
			return fmt.Errorf("%w; make lab-keepalived installs it", err)
		}
	}
	o.Logs, err = filepath.Abs(o.Logs)
	if err != nil {
		return err
	}
	results := make([]result, len(chosen))
	var printing sync.Mutex
	var jobs errgroup.Group
	jobs.SetLimit(max(o.Jobs, 1))
	for i, s := range chosen {
		jobs.Go(func() error {
			results[i] = o.compare(ctx, s)
			printing.Lock()
			defer printing.Unlock()
			if ctx.Err() == nil {
				results[i].print(o.Out)
			}
			return context.Cause(ctx)
		})
	}
	if err := jobs.Wait(); err != nil {
		return err
	}
	if failed := printTable(o.Out, results); failed > 0 {
		return fmt.Errorf("%d of %d scenarios failed; their logs are in %s", failed, len(results), o.Logs)
	}
	return nil
}

func choose(names []string) ([]*scenario, error) {
	var all []string
	for _, s := range scenarios {
		all = append(all, s.name)
	}
	for _, name := range names {
		if !slices.Contains(all, name) {
			return nil, fmt.Errorf("find scenario %q: want one of %s", name, strings.Join(all, ", "))
		}
	}
	var chosen []*scenario
	for i, name := range all {
		if len(names) == 0 || slices.Contains(names, name) {
			chosen = append(chosen, &scenarios[i])
		}
	}
	return chosen, nil
}

// compare plays both sides at the same time, so that they meet the same load.
func (o *Options) compare(ctx context.Context, s *scenario) result {
	play := func(daemon string) outcome {
		b := bed{scenario: s, daemon: daemon, srrd: o.SRRD, dir: filepath.Join(o.Logs, s.name, daemon)}
		if err := os.RemoveAll(b.dir); err != nil {
			return outcome{err: err}
		}
		return b.play(ctx)
	}
	r := result{scenario: s}
	var both sync.WaitGroup
	both.Go(func() { r.keepalived = play(keepalived) })
	both.Go(func() { r.srr = play(srrd) })
	both.Wait()
	return r
}
