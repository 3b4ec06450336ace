package diagnosis

import (
	"fmt"

	"srr/internal/alarm"
	"srr/internal/api"
)

// anycastProblems reports an anycast service that is below its minimum, and the faults of its instances that no other
// problem covers.
func (v *view) anycastProblems(svc *api.Service, w *Where) (all []finding) {
	a := svc.Anycast
	if u := v.units[svc.Unit()]; a == nil || v.blind || u != nil && u.Stopped() {
		return nil
	}
	explain := v.inspect("explain", svc)
	// A minimum of 1 is missed only in an outage, which has its own problem.
	if a.Min > 1 && a.BelowMin() && (w.Runs == api.Running || w.Outage()) {
		f := found(alarm.BelowMin, aboutService(svc.Name), fmt.Sprintf("below the minimum of %d: %s", a.Min, a.Describe()))
		f.BelowMin = true
		if a.Serving+a.Pending >= a.Min {
			f = f.rated(api.Notice)
		}
		all = append(all, f.with(explain))
	}
	for _, n := range a.Nodes {
		about := api.Subject{Kind: api.SubjectService, Service: svc.Name, Node: n.Node, RouterID: n.RouterID}
		switch {
		case n.State == api.AnycastNotAnnounced && a.Serving > 0 && !svc.On(n.RouterID).Has(api.FlagUnreached):
			all = append(all, found(alarm.NotAnnounced, about, "on "+n.Node+": "+n.Reason).with(explain))
		case n.Unverified != "" && n.Unverified != api.CausePending && svc.Served.Yes():
			all = append(all, found(alarm.Unverified, about, "not known whether "+n.Node+" serves it: "+n.Reason).with(explain))
		}
	}
	return all
}

// dependsOnInstance reports whether a fault of the instance is an outage of the service.
func dependsOnInstance(svc *api.Service, i *api.Instance) bool {
	return i.Runs() && (svc.Anycast == nil || svc.Anycast.Serving == 0)
}
