package diagnosis

import "srr/internal/api"

// PreflightChecks are the doctor's findings on the preflights that fail on the answering node.
func PreflightChecks(s *api.Snapshot) (all []api.Check) {
	for k := range s.Services {
		svc := &s.Services[k]
		if i := svc.On(s.RouterID); i != nil && i.Offered() && i.Preflight != nil && i.Preflight.Result == api.PreflightFailed {
			all = append(all, api.Check{Name: "preflight " + svc.Name, Result: api.CheckBad, Found: i.Preflight.Fault, Gain: "the service can start on this node"})
		}
	}
	return all
}
