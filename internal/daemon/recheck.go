package daemon

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"srr/internal/base/clock"
	"srr/internal/config"
)

// recheckEvery is how often srrd repeats the validation of a file, unit or image that was missing or not examined.
const recheckEvery = 3 * time.Second

// recheck tracks one such item. The loop owns it.
type recheck struct {
	problems config.Problems // of the latest validation; empty: it has passed
	warnings config.Problems // of that validation
	running  bool
}

// revalidated replaces each problem that is rechecked with the result of its latest validation.
func (d *Daemon) revalidated(ps config.Problems) (now config.Problems) {
	for _, p := range ps {
		if r := d.files.rechecks[p.Recheck]; r != nil {
			now = append(now, r.problems...)
		} else {
			now = append(now, p)
		}
	}
	return now
}

// configWarnings returns the warnings about the configuration in force, including those that a recheck has found.
func (d *Daemon) configWarnings() config.Problems {
	c := d.config.Load()
	all := d.revalidated(c.Warnings)
	for _, p := range c.Unvalidated {
		if r := d.files.rechecks[p.Recheck]; r != nil {
			all = append(all, r.warnings...)
		}
	}
	return all
}

// incomplete returns the services that have lacked a file, unit or image since srrd started. They are not activated: on
// a preferred node, they would take over from a healthy holder and then fail.
func (d *Daemon) incomplete() map[string]bool {
	names := map[string]bool{}
	for _, p := range d.config.Load().Unvalidated.Missing() {
		if p.Recheck.Service != "" && len(d.revalidated(config.Problems{p})) > 0 {
			names[p.Recheck.Service] = true
		}
	}
	return names
}

// awaited returns the services whose activation has to wait.
func (d *Daemon) awaited() map[string]bool {
	names := d.incomplete()
	maps.Copy(names, d.files.pending.awaited())
	maps.Copy(names, d.shared.Awaited())
	return names
}

func (d *Daemon) watchRechecks(ctx context.Context) {
	turn := make(chan struct{}, 1)
	for range clock.Every(ctx, recheckEvery) {
		_ = d.inLoop(ctx, func() { d.startRechecks(ctx, turn) }) // fails only when srrd ends
	}
}

// startRechecks validates each item in its own goroutine, so that a hung disk does not delay the others. Items that were
// not examined take turns: a busy host may have left all of them, and each validation may start a process.
func (d *Daemon) startRechecks(ctx context.Context, turn chan struct{}) {
	next := map[*config.Recheck]*recheck{}
	for _, p := range slices.Concat(d.config.Load().Unvalidated, d.config.Load().Warnings, d.files.errors) {
		if p.Recheck == nil {
			continue
		}
		r := d.files.rechecks[p.Recheck]
		if r == nil {
			r = &recheck{problems: config.Problems{p}}
		}
		next[p.Recheck] = r
		if r.running || len(r.problems) == 0 {
			continue
		}
		r.running = true
		go func() {
			if !p.Missing {
				turn <- struct{}{}
				release := sync.OnceFunc(func() { <-turn })
				defer release()
				time.AfterFunc(recheckEvery, release) // the validation may hang
			}
			problems, warnings := p.Recheck.Validate(ctx)
			_ = d.inLoop(ctx, func() {
				r.problems, r.warnings, r.running = problems, warnings, false
				if len(problems) == 0 {
					d.recheckPassed(p)
				}
			})
		}()
	}
	d.files.rechecks = next
}

// recheckPassed clears the alarm, applies an agent's timeouts, and lets a service that waited for the item be activated.
func (d *Daemon) recheckPassed(p config.Problem) {
	if p.Recheck.Advises() {
		if err := d.activate(d.config.Load().Config, d.files.pending, refuseBlocked); err != nil {
			d.log.Warn("the timeouts of an agent cannot be applied; run srrctl reload-config", "service", p.Recheck.Service, "err", err)
		}
	}
	if p.Missing {
		d.log.Info("a missing part of the configuration is available again", "at", p.Position.String())
		d.core.Reconfigure(d.host.Now(), d.options())
		d.services.RepeatPreflight(p.Recheck.Service)
	}
	d.view.schedule(d.host.SinceBoot())
}
