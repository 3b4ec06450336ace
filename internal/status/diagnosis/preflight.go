package diagnosis

import "srr/internal/api"

// PreflightChecks returns a doctor's finding for each preflight that fails on the responding node.
func PreflightChecks(s *api.Snapshot) (all []api.Check) {
	for k := range s.Services {
		svc := &s.Services[k]
		if i := svc.On(s.RouterID); i != nil && i.Offered() && i.Preflight != nil && i.Preflight.Result == api.PreflightFailed {
			all = append(all, api.Check{Name: "preflight " + svc.Name, Result: api.CheckBad, Found: i.Preflight.Fault, Gain: "the service can start on this node"})
		}
	}
	return all
}
