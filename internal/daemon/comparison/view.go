package comparison

import (
	"cmp"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/drift"
	"srr/internal/service"
)

// maxFindings and maxText bound what is shown of a service.
const (
	maxFindings = 20
	maxText     = 600
)

// trackers has the services of which any node has a manifest, by name.
type trackers map[string]*tracker

type tracker struct {
	drift.Tracker
	since time.Time // of its findings
}

// observe returns the trackers for the present services.
func (ts trackers) observe(now time.Duration, s *api.Snapshot, reports map[string]report) trackers {
	next := make(trackers, len(ts))
	for i := range s.Services {
		svc := &s.Services[i]
		o := observation(s, svc, reports)
		if len(o.Manifests) == 0 {
			continue
		}
		t := cmp.Or(ts[svc.Name], &tracker{})
		if len(t.Findings) == 0 {
			t.since = time.Now().Truncate(time.Second)
		}
		t.Observe(now, o)
		next[svc.Name] = t
	}
	return next
}

func observation(s *api.Snapshot, svc *api.Service, reports map[string]report) drift.Observation {
	o := drift.Observation{Manifests: drift.Manifests{}}
	for i := range s.Nodes {
		n := &s.Nodes[i]
		k := slices.IndexFunc(svc.Instances, func(inst api.Instance) bool { return inst.RouterID == n.RouterID })
		switch m := reports[n.Name].Services[svc.Name]; {
		case k >= 0 && svc.Instances[k].State == service.Disabled.String():
		case m != nil:
			o.Manifests[n.Name] = m
			o.IsServiced = o.IsServiced || n.State != api.NodeUp || n.Has(api.FlagDrained) || n.Has(api.FlagMaintenance)
		case k >= 0 && n.State == api.NodeUp:
			o.Silent = append(o.Silent, n.Title())
		}
	}
	return o
}

// view returns the services that have findings.
func (ts trackers) view() (all []api.Drift) {
	for name, t := range ts {
		if len(t.Findings) == 0 {
			continue
		}
		d := api.Drift{Service: name, Declared: t.IsDeclared, Since: t.since, Lasting: t.IsLasting, Total: len(t.Findings)}
		for _, f := range t.Findings[:min(d.Total, maxFindings)] {
			f.Path = api.Visible(api.Truncate(f.Path, maxText))
			f.Text = api.Visible(api.Truncate(f.Text, maxText))
			d.Findings = append(d.Findings, api.DriftFinding(f))
		}
		all = append(all, d)
	}
	slices.SortFunc(all, func(a, b api.Drift) int { return cmp.Compare(a.Service, b.Service) })
	return all
}
