package simulation

import (
	"slices"

	"srr/internal/api"
	"srr/internal/status"
	"srr/internal/status/diagnosis"
	"srr/sim/host"
	"srr/sim/property"
)

// Display computes the status of a simulated node with the same code as srrd. The simulator links only pure packages,
// so it receives this function as a parameter.
func Display() property.Screen {
	var view status.View
	return func(h *host.Host) *property.Status {
		now := h.Now()
		s := view.Snapshot(&status.Source{Core: h.Core().Snapshot(), Cluster: "sim", RouterID: h.ID, Name: h.Name, Now: now.Wall, Boot: now.Boot})
		shown := &property.Status{Services: make(map[string]property.Verdicts, len(s.Services))}
		for _, p := range diagnosis.Problems(&s) {
			if p.Severity != api.Notice {
				shown.Problems = append(shown.Problems, p.Subject+": "+p.Text)
			}
		}
		for i := range s.Services {
			svc := &s.Services[i]
			shown.Services[svc.Name] = property.Verdicts{
				Served: verdict(svc.Served), Protected: verdict(svc.Protected),
				Expected: slices.Contains([]api.Why{api.WhyDetached, api.WhyJoining, api.WhyBlind}, svc.Why),
			}
		}
		return shown
	}
}

func verdict(v *api.Verdict) property.Verdict {
	return property.Verdict{Yes: v.Yes(), Green: v.Green(), Node: v.Node, Reason: v.Reason}
}
