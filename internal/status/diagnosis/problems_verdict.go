package diagnosis

import (
	"cmp"
	"slices"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/service"
)

// verdictProblems ensures that no service is green without positive evidence.
func (v *view) verdictProblems(svc *api.Service) (all []finding) {
	switch s := svc.Served; {
	case s == nil, svc.Protected == nil: // an older srrd has answered
	case !v.blind:
		all = slices.Concat(v.servedProblems(svc), protectedProblems(svc), v.readinessProblems(svc))
	// A lost medium and isolation are critical by themselves. Joining is only a notice.
	case s.Cause == api.CauseNotAnnounced && s.Node == v.Node && v.Medium.State == api.MediumUp && v.Gate.State == api.GateJoining:
		all = v.servedProblems(svc)
	}
	for k := range all {
		all[k] = all[k].with(v.verdictRemedy(svc, all[k].Code))
	}
	return all
}

// verdictRemedy advises clear for a service that is silent on a node that has had its trial move, and so begins no other.
func (v *view) verdictRemedy(svc *api.Service, code alarm.Code) remedy {
	if code != alarm.NotServed || svc.Served.Cause != api.CauseNoAnswer {
		return v.inspect("show", svc)
	}
	for _, i := range svc.Running() {
		if i.Failure != nil && i.Failure.Code == service.FailNoResponse.String() {
			advice := "on " + i.Title() + ": look for a filter or a missing route; to try another node: "
			return actionRemedy(api.ClearAction(i.RouterID, svc.Name), advice)
		}
	}
	return v.inspect("show", svc)
}

// needsFinding reports whether a verdict is not green, for a reason that absenceProblems and replicaProblems do not cover.
func needsFinding(v *api.Verdict) bool {
	return !v.Green() && v.Cause != api.CauseNotRunning && v.Cause != api.CauseNotSeen && v.Cause != api.CauseReplicasDiffer
}

func (v *view) servedProblems(svc *api.Service) []finding {
	s, about := svc.Served, aboutService(svc.Name)
	unconfirmed := func(text string) []finding {
		f := found(alarm.NotConfirmed, about, text+s.Reason).rated(s.Severity())
		f.holder = s.Node
		return []finding{f}
	}
	switch {
	case !needsFinding(s):
	case v.isDown(svc), s.Cause == api.CauseNotAnnounced, s.Cause == api.CauseForeignRoute,
		s.Answer == api.AnswerNo && (s.Cause == api.CauseNoAnswer || svc.Anycast != nil):
		return []finding{found(alarm.NotServed, about, "not served: "+s.Reason).rated(OutageSeverity(svc)).since(svc.DownSince)}
	case s.Answer == api.AnswerNo:
		return unconfirmed("not served: ")
	case s.Answer == api.AnswerUnknown:
		return unconfirmed("not known whether it is served: ")
	}
	return nil
}

func protectedProblems(svc *api.Service) []finding {
	p := svc.Protected
	if !needsFinding(p) || svc.Anycast != nil && svc.Anycast.Serving == 0 {
		return nil
	}
	about := aboutService(svc.Name)
	about.Node = p.Node
	if standby := svc.Select(func(i *api.Instance) bool { return i.Title() == p.Node }); len(standby) > 0 {
		about.RouterID = standby[0].RouterID
	}
	effect := "not protected"
	if p.Answer != api.AnswerNo {
		effect = "not known whether it is protected"
	}
	f := found(alarm.NotProtected, about, effect+": "+p.Reason).rated(p.Severity()).because(p.Cause)
	f.Protection = true
	f.effect = effect
	return []finding{f}
}

// readinessProblems reports the instances that would not start, or would be checked differently.
func (v *view) readinessProblems(svc *api.Service) (all []finding) {
	for k := range svc.Instances {
		i := &svc.Instances[k]
		if !v.reachable(i) || !i.Offered() || i.Has(api.FlagLeaving) { // an operator may have deactivated it to work on it
			continue
		}
		if p := i.Preflight; p != nil && p.Result == api.PreflightFailed {
			text := "on " + i.Title() + ": preflight failed: " + cmp.Or(p.Fault, "no reason was reported")
			all = append(all, found(alarm.Preflight, aboutInstance(svc, i), text).because(api.CausePreflight))
		}
		if i.CheckDiffers {
			text := "on " + i.Title() + ": its health check differs from that on " + v.Node
			all = append(all, found(alarm.CheckDiffers, aboutInstance(svc, i), text))
		}
	}
	for k := range all {
		all[k].Protection = true
	}
	return all
}

// OutageSeverity returns the severity of an outage of the service.
func OutageSeverity(s *api.Service) api.Severity {
	if s.Group != "" && !s.Critical {
		return api.Warning
	}
	return api.Critical
}
