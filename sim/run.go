// Package sim is a deterministic simulator. It runs whole clusters in one goroutine on virtual time: the core of srrd,
// its records and its routing, on hosts and networks with random faults. A seed determines a run, byte for byte.
package sim

import (
	"context"
	"fmt"
	"io"
	"time"

	"srr/sim/host"
	"srr/sim/property"
	"srr/sim/script"
)

// Report is the result of a run.
type Report struct {
	Seed       uint64
	Violations []property.Violation
	Err        error // an invalid script, or a livelock
	Broken     script.Assumptions
	Effects    uint64
	Hosts      int
	drawn      []drawn
	digest     string // see Batch.Digest
}

// Failed reports whether a property did not hold.
func (r *Report) Failed() bool { return r.Err != nil || len(r.Violations) > 0 }

// First returns the first error or violation.
func (r *Report) First() string {
	if r.Err != nil {
		return r.Err.Error()
	}
	return r.Violations[0].String()
}

// Run runs a plan until the first violation, or until the context is done, which becomes the report's error. trace
// receives one line per event; it may be nil.
func Run(ctx context.Context, p *Plan, trace io.Writer) *Report {
	watch := property.New(p.Display)
	observe := watch.See
	if trace != nil {
		observe = func(e *host.Effect) {
			fmt.Fprintln(trace, e)
			watch.See(e)
		}
	}
	w := script.New(p.Seed, observe)
	w.SetAudit(p.Audit)
	if trace != nil {
		w.Replies = func(line, reply string) { say(trace, w, "  "+line+": "+reply) }
		w.Steps = func(s script.Step) { say(trace, w, "> "+s.Text) }
	}
	watch.Begin(w)
	r := &Report{Seed: p.Seed, Broken: w.Broken, drawn: p.drawn}
	r.Err = execute(p, w, watch, func() bool { return watch.Failed() || ctx.Err() != nil })
	if ctx.Err() != nil {
		r.Err = context.Cause(ctx)
	}
	r.Violations, r.Effects, r.Hosts = watch.Violations, watch.Effects, len(w.Hosts)
	if trace != nil {
		for _, v := range r.Violations {
			say(trace, w, "! "+v.String())
		}
	}
	return r
}

func say(trace io.Writer, w *script.World, text string) {
	fmt.Fprintf(trace, "%11.6f %s\n", w.Queue.Now().Seconds(), text)
}

// execute runs the phases: build, faults, repair, and calm.
func execute(p *Plan, w *script.World, watch *property.Watch, stop func() bool) error {
	build := make([]script.Step, len(p.Build))
	for i, text := range p.Build {
		build[i] = script.Step{Text: text}
	}
	for _, phase := range []struct {
		steps []script.Step
		end   time.Duration
	}{{build, 0}, {p.Faults, settleFor + faultsFor}, {p.Repair, p.End - calmFor}} {
		if err := w.Run(phase.steps, phase.end, stop); err != nil || stop() {
			return err
		}
	}
	if _, broken := w.Broken[script.KnownPast]; broken {
		return nil // a host that lost its incarnation may be ignored for ever, so liveness is not promised
	}
	watch.Calm(p.Core)
	const floodedWithin = 20 * time.Second // databases are compared at the end
	w.Queue.After(p.End-floodedWithin-w.Queue.Now(), func() { w.PostponeReports(p.End + time.Millisecond) })
	if err := w.Run(nil, p.End, stop); err != nil || stop() {
		return err
	}
	watch.Finish()
	return acts(w, watch, p.Core, stop)
}

// acts runs the scenarios that must work in a cluster at rest: stalls below the tolerance, failing checks of addresses,
// anti-affinity, planned moves, failover from a dead node and its return, failover from a permanently silent srrd, the
// expiry of a failure's penalty, a move beside a hung service, an overload, and failover from a hung service.
// Before each further failure, an operator confirms the stops that have failed, or that a silent srrd cannot report.
func acts(w *script.World, watch *property.Watch, core []string, stop func() bool) error {
	for _, act := range []struct {
		begin func() (check func())
		takes time.Duration
	}{
		{watch.Stall, watch.StallWithin()},
		{watch.Stall, watch.StallWithin()},
		{watch.HealthyHolder, property.HealthyWithin},
		{watch.HealthyHolder, property.HealthyWithin},
		{watch.Recover, property.HealthyWithin},
		{watch.Colocate, watch.ColocateWithin()},
		{watch.Separate, watch.ColocateWithin()},
		{watch.Moves, property.MoveWithin},
		{watch.Takeover, watch.TakeoverWithin()},
		{watch.UsableAgain, watch.UsableWithin()},
		{watch.Silence, watch.SilenceWithin()},
		{watch.FailureExpires, property.ExpiresWithin},
		{watch.Hung, property.WithoutDelay},
		{watch.Overload, watch.OverloadFor()},
		{watch.HungService, watch.HungServiceWithin()},
	} {
		if stop() {
			return nil
		}
		for _, host := range core {
			if err := w.Do("attend " + host); err != nil {
				return err
			}
		}
		check := act.begin()
		if err := w.Run(nil, w.Queue.Now()+act.takes, stop); err != nil || stop() {
			return err
		}
		check()
	}
	return nil
}
