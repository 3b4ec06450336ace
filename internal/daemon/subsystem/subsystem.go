// Package subsystem is the contract between the daemon and its parts. The daemon owns the loop, the
// core and the configuration; a subsystem connects one concern to them, and never imports the daemon.
// Dependencies between subsystems are constructor arguments.
package subsystem

import (
	"context"
	"time"

	"srr/internal/config"
	"srr/internal/doctor"
	"srr/internal/doctor/frrcheck"
	"srr/internal/status/tracking"
)

// Subsystem is a part of the daemon. Run and Diagnose have goroutines of their own, and the other methods are
// called in the loop, where they must not block.
type Subsystem interface {
	// Prepare validates a configuration, at the start and at each reload, and changes nothing. If every
	// subsystem accepts it, commit is called: Loop.Config then returns it, but the core does not have it yet.
	// Commit may be nil.
	Prepare(next *config.Config) (commit func(), err error)
	// Reconfigured is called when the core has a new configuration. The core may have replaced inactive
	// instances, so state that it has from this subsystem must be sent again.
	Reconfigured()
	// Run does the background work until ctx ends.
	Run(ctx context.Context)
	// Tick is called once a second, with the time since boot.
	Tick(now time.Duration)
	// Alarms returns the current alarms. It is called for each snapshot and tick, and by Loop.AlarmsChanged.
	Alarms() []Alarm
	// Diagnose adds the subsystem's findings for srrctl doctor.
	Diagnose(ctx context.Context, r *Report) error
}

// Base implements Subsystem with methods that do nothing. A subsystem embeds it.
type Base struct{}

// Prepare implements Subsystem.
func (Base) Prepare(*config.Config) (func(), error) { return nil, nil }

// Reconfigured implements Subsystem.
func (Base) Reconfigured() {}

// Run implements Subsystem.
func (Base) Run(context.Context) {}

// Tick implements Subsystem.
func (Base) Tick(time.Duration) {}

// Alarms implements Subsystem.
func (Base) Alarms() []Alarm { return nil }

// Diagnose implements Subsystem.
func (Base) Diagnose(context.Context, *Report) error { return nil }

// Alarm is a condition that needs an operator. The daemon logs when it begins, changes and ends, and sets Since.
type Alarm = tracking.Alarm

// AlarmSet holds the alarms of a subsystem that raises and clears them on events.
type AlarmSet = tracking.Set

// Report collects the findings of all subsystems, in their order.
type Report struct {
	Findings []doctor.Finding
	// Router is what the network subsystem has read from FRR; zero without ospfd.
	Router frrcheck.Facts
}

// Add appends findings.
func (r *Report) Add(findings ...doctor.Finding) { r.Findings = append(r.Findings, findings...) }
