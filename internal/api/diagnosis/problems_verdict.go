package diagnosis

import (
	"cmp"

	"srr/internal/api"
)

// verdictProblems ensures that no service is green without positive evidence. found are the service's
// other problems, which may explain a verdict in more detail.
func (v *view) verdictProblems(svc *api.Service, found []problem) (p []problem) {
	if svc.Served == nil || svc.Protected == nil { // an older srrd has answered
		return nil
	}
	add := func(severity api.Severity, text string) {
		p = append(p, problem{Problem: api.Problem{Severity: severity, Subject: svc.Name, Text: text, Advice: v.adviceOnNodeFor(svc.Unit(), "srrctl show "+svc.Name)}})
	}
	if v.blind { // A lost medium and isolation are critical by themselves. Joining is only a notice.
		if s := svc.Served; s.Cause == api.CauseNotAnnounced && s.Node == v.Node && v.Medium.State == api.MediumUp && v.Gate.State == api.GateJoining {
			add(outageSeverity(svc), "not served: "+s.Reason)
		}
		return p
	}
	switch s := svc.Served; {
	case s.Green(), s.Cause == api.CauseNotRunning, s.Cause == api.CauseNotSeen: // serviceProblems reports these
	case s.Cause == api.CauseNotAnnounced, s.Cause == api.CauseForeignRoute,
		s.Answer == api.AnswerNo && (s.Cause == api.CauseNoAnswer || svc.Anycast != nil):
		add(outageSeverity(svc), "not served: "+s.Reason)
	case s.Answer == api.AnswerNo && !degrades(found):
		add(s.Severity(), "not served: "+s.Reason)
	case s.Answer == api.AnswerUnknown && !degrades(found):
		add(s.Severity(), "not known whether it is served: "+s.Reason)
	}
	served := len(p)
	switch s := svc.Protected; {
	case s.Green(), s.Cause == api.CauseNotRunning, s.Cause == api.CauseNotSeen, svc.Anycast != nil && svc.Anycast.Serving == 0:
	default:
		add(s.Severity(), unprotected(s)+s.Reason)
	}
	for k := range svc.Instances {
		i := &svc.Instances[k]
		if !v.reachable(i) || !i.Offered() || i.Has(api.FlagLeaving) { // an operator may have deactivated it to work on it
			continue
		}
		told := svc.Protected.Cause == api.CausePreflight && svc.Protected.Node == i.Title()
		if f := i.Preflight; f != nil && f.Result == api.PreflightFailed && !told {
			add(api.Warning, "on "+i.Title()+": preflight failed: "+cmp.Or(f.Fault, "no reason was reported"))
		}
		if i.CheckDiffers {
			add(api.Notice, "on "+i.Title()+": its health check differs from that on "+v.Node)
		}
	}
	for k := served; k < len(p); k++ {
		p[k].Protection = true
	}
	return p
}

// unprotected introduces the reason of a protection verdict that is not green.
func unprotected(v *api.Verdict) string {
	if v.Answer == api.AnswerNo {
		return "not protected: "
	}
	return "not known whether it is protected: "
}

func degrades(found []problem) bool {
	for k := range found {
		if found[k].Severity != api.Notice {
			return true
		}
	}
	return false
}

// outageSeverity returns the severity of an outage of the service.
func outageSeverity(s *api.Service) api.Severity {
	if s.Group != "" && !s.Critical {
		return api.Warning
	}
	return api.Critical
}
