package diagnosis

import (
	"fmt"
	"time"

	"srr/internal/api"
)

// anycastProblems reports an anycast service that is below its minimum, and the faults of its instances that no other
// problem covers.
func (v *view) anycastProblems(svc *api.Service, w *Where) (p []problem) {
	a := svc.Anycast
	if u := v.units[svc.Unit()]; a == nil || v.blind || u != nil && u.Stopped() {
		return nil
	}
	add := func(severity api.Severity, text string) {
		p = append(p, problem{Problem: newProblem(severity, svc.Name, text, time.Time{}, advise(v.adviceOnNodeFor(svc.Unit(), "srrctl explain "+svc.Name)))})
	}
	// A minimum of 1 is missed only in an outage, which has its own problem.
	if a.Min > 1 && a.BelowMin() && (w.Runs == api.Running || w.Outage()) {
		severity := api.Warning
		if a.Serving+a.Pending >= a.Min {
			severity = api.Notice
		}
		add(severity, fmt.Sprintf("below the minimum of %d: %s", a.Min, a.Describe()))
		p[0].BelowMin = true
	}
	for _, n := range a.Nodes {
		switch {
		case n.State == api.AnycastNotAnnounced && a.Serving > 0 && !svc.On(n.RouterID).Has(api.FlagUnreached):
			add(api.Warning, "on "+n.Node+": "+n.Reason)
		case n.Unverified != "" && n.Unverified != api.CausePending && svc.Served.Yes():
			add(api.Warning, "not known whether "+n.Node+" serves it: "+n.Reason)
		}
	}
	return p
}

// dependsOnInstance reports whether a fault of the instance is an outage of the service.
func dependsOnInstance(svc *api.Service, i *api.Instance) bool {
	return i.Runs() && (svc.Anycast == nil || svc.Anycast.Serving == 0)
}
