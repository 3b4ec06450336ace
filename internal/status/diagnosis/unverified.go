package diagnosis

import (
	"fmt"

	"srr/internal/api"
)

// Unverified describes the served services that are not known to respond to other hosts. That is no problem in itself,
// since a site may filter the probes on purpose, but the cluster is not shown as verified.
type Unverified struct {
	Services []string
	Reason   string // of the first one, which has the worst evidence
	Advice   string // empty while results are pending
}

// FindUnverified returns nil if there is no such service. Selected, unless nil, restricts the services.
func FindUnverified(s *api.Snapshot, selected func(*api.Service) bool) *Unverified {
	var silent, unprobed, pending []*api.Service
	for i := range s.Services {
		svc := &s.Services[i]
		switch r := svc.Responds; {
		case r == nil, r.Green(), selected != nil && !selected(svc):
		case r.Answer == api.AnswerNo:
			silent = append(silent, svc)
		case r.Cause == api.CausePending:
			pending = append(pending, svc)
		default:
			unprobed = append(unprobed, svc)
		}
	}
	all := append(append(silent, unprobed...), pending...)
	if len(all) == 0 {
		return nil
	}
	u := &Unverified{Reason: all[0].Responds.Reason, Advice: unverifiedAdvice(all[0].Responds)}
	for _, svc := range all {
		u.Services = append(u.Services, svc.Name)
	}
	return u
}

func unverifiedAdvice(v *api.Verdict) string {
	const key = "set probe-from-standbys: false for the service"
	switch {
	case v.Cause == api.CauseNoAnswer:
		return "test it from a client, and look at the witness's route to it; if you filter the probes on purpose, " + key
	case v.Answer == api.AnswerNo:
		return "likely causes are a cloud or switch that delivers only assigned addresses, a packet filter, or a missing route; if you filter the probes on purpose, " + key
	case v.Cause == api.CauseNoProber:
		return "let a witness that stands among the clients probe it; or test it from a client, and " + key
	}
	return ""
}

// String names the services, and gives the reason.
func (u *Unverified) String() string { return fmt.Sprintf("%s (%s)", someOf(u.Services), u.Reason) }
