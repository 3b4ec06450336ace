package diagnosis

import (
	"maps"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/service"
)

const (
	// stableAfter is how long a restarted service must run. A program with a wrong argument starts, and exits at once.
	stableAfter = 1500 * time.Millisecond
	// downAfter is how long no further node must try to start a service. It exceeds the 5 s for which starts wait for a
	// rollout.
	downAfter = 6 * time.Second
)

// Outcome follows the services that ran before a change, until each runs again or is down.
type Outcome struct {
	// Outages describe the services that run nowhere, although no operator has stopped them.
	Outages []string
	// Unknown names the services that may run on nodes that the observer does not hear.
	Unknown []string
	open    map[string]*progress
}

type phase int

const (
	undisturbed phase = iota // it has not been seen to stop, and the change does not restart it
	starting
	running
	down
)

type progress struct {
	phase phase
	since time.Duration
	// downSince is when the service was last seen to go down. Nodes that have failed retry in turn every 5 s, so their
	// attempts leave it unchanged. It is valid if wentDown is set.
	downSince time.Duration
	wentDown  bool
	failedOn  map[routerid.ID]bool
}

// advance records the phase at a time, given the instances of the service's unit.
func (p *progress) advance(now time.Duration, is phase, instances []*api.Instance) {
	if is != p.phase {
		p.phase = is
		p.since = now
	}
	for _, inst := range instances {
		switch {
		case inst.State == service.FailedReleased.String():
			p.failedOn[inst.RouterID] = true
		case is != down && inst.Occupies() && !p.failedOn[inst.RouterID]:
			p.wentDown = false
		}
	}
	if is == down && !p.wentDown {
		p.wentDown = true
		p.downSince = now
	}
}

// NewOutcome follows the services that ran. It expects those in restarted to stop first.
func NewOutcome(ran, restarted []string) *Outcome {
	o := &Outcome{open: map[string]*progress{}}
	for _, name := range ran {
		o.open[name] = &progress{failedOn: map[routerid.ID]bool{}}
	}
	for _, name := range restarted {
		if p := o.open[name]; p != nil {
			p.phase = starting
		}
	}
	return o
}

// Open returns the services whose outcome is not known yet, sorted.
func (o *Outcome) Open() []string { return slices.Sorted(maps.Keys(o.open)) }

// Observe takes the snapshot that is current at a time, and reports whether all outcomes are known.
func (o *Outcome) Observe(now time.Duration, s *api.Snapshot) (done bool) {
	v := newView(s)
	var problems []api.Problem
	for _, name := range o.Open() {
		p := o.open[name]
		is, deliberate := v.phaseOf(v.services[name])
		if deliberate || is == running && p.phase == undisturbed {
			delete(o.open, name)
			continue
		}
		p.advance(now, is, v.unitInstances(name))
		staysDown := is == down && now >= p.downSince+downAfter
		switch {
		case is == running && now >= p.since+stableAfter:
			delete(o.open, name)
		case staysDown && v.mayRunUnseen(v.services[name]):
			o.Unknown = append(o.Unknown, name)
			delete(o.open, name)
		case staysDown:
			if problems == nil {
				problems = Problems(s)
			}
			o.Outages = append(o.Outages, v.describeOutage(name, problems))
			delete(o.open, name)
		}
	}
	return len(o.open) == 0
}

// phaseOf also reports whether an operator has caused that the service does not run, or is not managed. svc may be nil.
func (v *view) phaseOf(svc *api.Service) (_ phase, deliberate bool) {
	if svc == nil {
		return down, false
	}
	w := v.locate(svc)
	troubled := func(i *api.Instance) bool { return i.Has(api.FlagRecovering) || i.Has(api.FlagFailing) }
	switch {
	case v.stopped(svc), w.Why == api.WhyDetached:
		return down, true
	case w.Runs == api.Running && slices.ContainsFunc(w.On, troubled), w.Why == api.WhyChanging:
		return starting, false
	case w.Runs == api.Running:
		return running, false
	case v.isChanging(svc.Unit()): // it may wait for a dependency
		return starting, false
	}
	return down, false
}

// mayRunUnseen reports whether there is no evidence that a service is down. svc may be nil.
func (v *view) mayRunUnseen(svc *api.Service) bool {
	if v.blind || svc == nil {
		return v.blind
	}
	failed := svc.Select(func(i *api.Instance) bool { return i.Failure != nil && v.reachable(i) })
	return v.locate(svc).Runs == api.NotKnown && len(failed) == 0
}

// unitInstances returns the instances of a service and of the other members of its unit.
func (v *view) unitInstances(name string) (all []*api.Instance) {
	svc := v.services[name]
	if svc == nil || v.units[svc.Unit()] == nil {
		return nil
	}
	for _, member := range v.units[svc.Unit()].Members {
		if m := v.services[member]; m != nil {
			all = append(all, m.Select(v.reachable)...)
		}
	}
	return all
}

// isChanging reports whether a member of a unit is starting or stopping.
func (v *view) isChanging(key service.Unit) bool {
	u := v.units[key]
	return u != nil && slices.ContainsFunc(u.Members, func(name string) bool {
		return v.services[name] != nil && len(v.services[name].InTransition()) > 0
	})
}

// describeOutage prefers the failure of an instance to the general problem that the service runs nowhere.
func (v *view) describeOutage(name string, problems []api.Problem) string {
	text, svc := name+" ran before this change, and now runs nowhere", v.services[name]
	if svc == nil {
		return text
	}
	for i := range svc.Instances {
		if inst := &svc.Instances[i]; inst.Failure != nil && v.reachable(inst) {
			return text + ": on " + inst.Title() + ": " + FailureText(inst.Failure)
		}
	}
	for _, p := range problems {
		if u := v.units[svc.Unit()]; p.Subject == name || u != nil && p.Subject == u.Title() {
			return text + ": " + strings.TrimPrefix(p.Text, string(api.WhyNowhere)+": ")
		}
	}
	return text
}
