package daemon

import (
	"context"
	"maps"
	"slices"
	"time"

	"srr/internal/base/clock"
	"srr/internal/config"
	"srr/internal/daemon/subsystem"
)

// missingEvery is how often srrd checks whether a missing file, unit or image has returned.
const missingEvery = 3 * time.Second

// recheck tracks one file, unit or image that was missing when the configuration was read. The loop owns it.
type recheck struct {
	problems config.Problems // of the latest validation; empty: it is available again
	running  bool
}

// revalidated replaces each problem about a missing item with the result of its latest validation.
func (d *Daemon) revalidated(ps config.Problems) (now config.Problems) {
	for _, p := range ps {
		if r := d.files.rechecks[p.Missing]; r != nil {
			now = append(now, r.problems...)
		} else {
			now = append(now, p)
		}
	}
	return now
}

// incomplete returns the services that have lacked a file, unit or image since srrd started. They are not activated: on
// a preferred node, they would take over from a healthy holder and then fail.
func (d *Daemon) incomplete() map[string]bool {
	names := map[string]bool{}
	for _, p := range d.config.Load().Unvalidated.Missing() {
		if p.Missing.Service != "" && len(d.revalidated(config.Problems{p})) > 0 {
			names[p.Missing.Service] = true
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

func (d *Daemon) watchMissing(ctx context.Context) {
	for range clock.Every(ctx, missingEvery) {
		_ = d.inLoop(ctx, func() { d.recheckMissing(ctx) }) // fails only when srrd ends
	}
}

// recheckMissing validates each item in its own goroutine, so that a hung disk does not delay the others.
func (d *Daemon) recheckMissing(ctx context.Context) {
	next := map[*config.Missing]*recheck{}
	for _, p := range slices.Concat(d.config.Load().Unvalidated, d.config.Load().Warnings, d.files.errors).Missing() {
		r := d.files.rechecks[p.Missing]
		if r == nil {
			r = &recheck{problems: config.Problems{p}}
		}
		if next[p.Missing] = r; r.running || len(r.problems) == 0 {
			continue
		}
		r.running = true
		go func() {
			problems := p.Missing.Validate(ctx)
			_ = d.inLoop(ctx, func() {
				if r.problems, r.running = problems, false; len(problems) == 0 {
					d.missingRestored(p)
				}
			})
		}()
	}
	d.files.rechecks = next
}

// missingRestored clears the alarm, and lets the service be activated.
func (d *Daemon) missingRestored(p config.Problem) {
	d.log.Info("a missing part of the configuration is available again", "at", p.Position.String())
	d.core.Reconfigure(subsystem.Now(), d.options())
	d.services.RepeatPreflight(p.Missing.Service)
	d.view.schedule(bootTime())
}
