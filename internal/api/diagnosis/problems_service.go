package diagnosis

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"srr/internal/api"
	"srr/internal/service"
)

func (v *view) serviceProblems(svc *api.Service) []problem {
	var p []problem
	w := v.locate(svc)
	explain := advise(v.adviceOnNodeFor(svc.Unit(), "srrctl explain "+svc.Name))
	outage := outageSeverity(svc)
	add := func(severity api.Severity, text string, since time.Time, r remedy) {
		p = append(p, problem{Problem: newProblem(severity, svc.Name, text, since, r)})
	}
	switch w.Why {
	case api.WhyNotOffered:
		r := v.actionOnNodeFor(svc.Unit(), activateAction(0, svc.Name))
		if self := v.Shared.Member(v.Node); self != nil && self.State != api.MemberCurrent { // it may wait for its definition
			r = advise("srrctl explain " + svc.Name)
		}
		add(api.Notice, string(w.Why), time.Time{}, r)
	case api.WhyJoining:
		add(api.Notice, "not started yet: "+string(w.Why), time.Time{}, remedy{})
	case api.WhyChanging:
		if !v.stopped(svc) {
			between := svc.InTransition()
			add(outage, "not running: "+describeTransitions(between), newest(between), cmp.Or(leaseRemedy(v.Snapshot, svc), explain))
		}
	case api.WhyNowhere:
		add(outage, string(w.Why), time.Time{}, explain)
	case api.WhyNoQuorum:
		add(outage, "not known whether it runs: "+string(w.Why)+lastOn(&w), time.Time{}, advise("srrctl quorum; on another node: srrctl status"))
	case api.WhyNotHeard:
		add(outage, "not known whether it runs: "+string(w.Why)+lastOn(&w), time.Time{}, remedy{})
	}
	if svc.StoppedMember == svc.Name {
		run := api.RequestAction("Run", 0, api.Request{Verb: api.Run, Unit: svc.Name})
		add(api.Notice, v.describeMemberStop(svc), time.Time{}, v.actionOnNodeFor(svc.Unit(), run))
	}
	if w.Copies() > 1 && w.Runs == api.Running {
		add(api.Critical, "runs on "+titles(w.On, " and ")+" at once", newest(w.On), explain)
	}
	if why := v.exclusionDiffers(svc); why != "" {
		add(api.Warning, why, time.Time{}, advise(SameExclusion))
	}
	for i := range svc.Instances {
		if inst := &svc.Instances[i]; v.reachable(inst) {
			p = append(p, v.instanceProblems(svc, inst, w.Runs == api.Running)...)
			p = append(p, v.probeProblems(svc, inst)...)
		}
	}
	return append(mergeVerdictProblems(svc.Protected, p, v.verdictProblems(svc, p)), v.anycastProblems(svc, &w)...)
}

// describeMemberStop names the dependents of a member that an operator has stopped.
func (v *view) describeMemberStop(svc *api.Service) string {
	var with []string
	for k := range v.Services {
		if d := &v.Services[k]; d.StoppedMember == svc.Name && d.Name != svc.Name {
			with = append(with, d.Name)
		}
	}
	if len(with) == 0 {
		return string(api.WhyStopped)
	}
	return string(api.WhyStopped) + ", together with " + strings.Join(with, ", ")
}

// mergeVerdictProblems appends the problems of the verdicts to found. If a standby's problem is the reason why the
// service is not protected, it replaces the verdict's problem, because it has the details.
func mergeVerdictProblems(protected *api.Verdict, found, verdicts []problem) []problem {
	told := slices.IndexFunc(verdicts, func(p problem) bool { return p.Protection })
	if told >= 0 && !protected.Green() {
		same := func(p problem) bool { return p.cause == protected.Cause && p.node == protected.Node }
		if k := slices.IndexFunc(found, same); k >= 0 {
			found[k].Text, found[k].Protection = unprotected(protected)+found[k].Text, true
			verdicts = slices.Delete(verdicts, told, told+1)
		}
	}
	return append(found, verdicts...)
}

// SameExclusion is the advice for a unit that ExclusionDiffers reports.
const SameExclusion = "set the same exclusion on every node, and there: srrctl reload-config"

// ExclusionDiffers describes a unit that is strict on only some of its nodes; otherwise it returns "".
func ExclusionDiffers(s *api.Snapshot, u service.Unit) (why string) {
	v := newView(s)
	for i := range s.Services {
		if s.Services[i].Unit() == u {
			why = cmp.Or(why, v.exclusionDiffers(&s.Services[i]))
		}
	}
	return why
}

func (v *view) exclusionDiffers(svc *api.Service) string {
	with := func(strict bool) []*api.Instance {
		return svc.Select(func(i *api.Instance) bool { return i.Has(api.FlagStrict) == strict && i.Offered() && v.reachable(i) })
	}
	if len(with(true)) == 0 || len(with(false)) == 0 {
		return ""
	}
	return "strict on " + titles(with(true), " and ") + ", not on " + titles(with(false), " or ") + ": no node starts it until the configuration files match"
}

// lastOn names the nodes on which the service was last known to run.
func lastOn(w *Where) string {
	if len(w.On) == 0 {
		return ""
	}
	return "; it ran on " + titles(w.On, " and ")
}

// describeTransitions names the nodes that are starting or stopping the service, with their pending actions.
func describeTransitions(between []*api.Instance) string {
	var what []string
	for _, i := range between {
		_, run, _ := strings.Cut(i.State, "/")
		text := run + " on " + i.Title()
		if i.Pending != nil {
			text += " (waits: " + i.Pending.Action + ")"
		}
		what = append(what, text)
	}
	return strings.Join(what, ", ")
}

func (v *view) instanceProblems(svc *api.Service, i *api.Instance, runs bool) []problem {
	on := "on " + i.Title()
	var p []problem
	add := func(sev api.Severity, alarm, text string, r remedy) {
		f := problem{Problem: newProblem(sev, svc.Name, text, i.Since, r)}
		if alarm != "" && (i.RouterID == v.RouterID || alarm == "differs" || alarm == "addresses") {
			f.alarm = alarmKey{alarm, svc.Name}
		}
		p = append(p, f)
	}
	explains := func(c api.Cause) { p[len(p)-1].cause, p[len(p)-1].node = c, i.Title() }
	confirm := func() remedy {
		return actionRemedy(confirmStoppedAction(i.Title(), svc.Name), "make sure that it does not run there, then: ")
	}
	var word remedy
	if i.NeedsWord { // otherwise the state will be known shortly
		word = confirm()
	}
	started, anycast := i.Runs(), svc.Anycast != nil && i.Has(api.FlagAnycast)
	switch {
	case i.Has(api.FlagFailing) && runs:
		add(api.Warning, "failed", on+": "+FailureText(i.Failure)+"; is still being stopped there", advise("there: srrctl show "+svc.Name))
	case i.State == service.FailedHeld.String() && i.Has(api.FlagReleased):
		add(api.Warning, "failed", on+": "+FailureText(i.Failure)+"; may still run there, without its addresses", confirm())
	case anycast && i.State == service.FailedHeld.String():
		add(api.Warning, "failed", on+": "+FailureText(i.Failure)+"; may still run there", confirm())
	case i.State == service.FailedHeld.String():
		add(api.Warning, "failed", on+": "+FailureText(i.Failure)+"; may still run there and blocks the others", confirm())
	case i.State == service.FailedReleased.String():
		add(api.Warning, "failed", on+": "+FailureText(i.Failure), actionRemedy(api.ClearAction(i.RouterID, svc.Name), "there: srrctl output "+svc.Name+"; "))
	case i.State == service.Refused.String():
		add(api.Warning, "refused", on+": could not be activated: "+FailureText(i.Failure), actionRemedy(activateAction(i.RouterID, svc.Name), "there: "))
	case i.Hold == api.Unknown && v.whyUnclear([]*api.Instance{i}) == api.WhyDetached:
		text := "srrd is detached"
		if i.State == service.Started.String() {
			text = string(api.WhyDetached)
		}
		add(api.Notice, "", on+": "+text, remedy{})
	case anycast && i.Hold == api.Unknown && runs: // it blocks no other instance, and its node has its own problem
	case anycast && started && i.Health == "down":
		text := on + ": " + string(api.AnycastWithdrawn)
		if i.Has(api.FlagAnnounced) {
			text = on + ": " + string(api.AnycastUnhealthy)
		}
		if i.Check != nil {
			text = join(text, i.Check.Text)
		}
		add(api.Warning, "check", text, advise("there: srrctl output "+svc.Name+" check"))
	case i.Hold == api.Unknown && runs:
		add(api.Warning, "", on+": "+join("may run there, too", i.HoldReason), word)
	case i.Hold == api.Unknown && i.NeedsWord:
		add(api.Critical, "", on+": "+join("it is not known whether it is running", i.HoldReason), word)
	case i.Hold == api.Unknown:
		add(api.Warning, "", on+": "+join("it is not known whether it is running", i.HoldReason), remedy{})
	case started && i.Has(api.FlagRecovering):
		add(api.Warning, "failed", on+": is being restarted in place", advise("there: srrctl output "+svc.Name))
	case started && i.Health == "unknown" && svc.Served != nil && svc.Served.Cause != api.CauseCheckError: // the verdict says more
	case started && (i.Health == "down" || i.Health == "unknown") && i.Check != nil:
		add(api.Warning, "check", on+": "+join("health is "+i.Health, i.Check.Text), advise("there: srrctl output "+svc.Name+" check"))
	case i.Has(api.FlagUnhealthy):
		text := "its health check is down, so this standby does not take over from a healthy node"
		if i.Check != nil {
			text = join(text, i.Check.Text)
		}
		add(api.Warning, "check", on+": "+text, advise("there: srrctl output "+svc.Name+" check"))
		explains(api.CauseUnhealthy)
	}
	if started && i.Has(api.FlagDraining) {
		add(api.Notice, "", on+": moves away when the next node is ready, and its open connections have closed or drain-for has expired", remedy{})
	}
	if i.Has(api.FlagHeldOff) && !anycast {
		add(api.Notice, "", on+": failed recently, so it does not take the service from another node", actionRemedy(api.ClearAction(i.RouterID, svc.Name), "there: "))
	}
	switch {
	case !i.Differs:
	case otherAddresses(i, svc): // as while nodes reload one after the other
		add(api.Notice, "addresses", on+": has different addresses for this service", advise("srrctl reload-config, on each node whose file has changed"))
	default:
		add(api.Warning, "differs", on+": its configuration differs from the running instance's", advise("srrctl show "+svc.Name))
		explains(api.CauseDiffers)
	}
	return p
}

// otherAddresses reports whether the instance's addresses differ from those configured on the responding node.
func otherAddresses(i *api.Instance, svc *api.Service) bool {
	return !slices.EqualFunc(i.Addresses, svc.Addresses, func(a api.Address, b string) bool { return a.Address == b })
}

// addressProblems returns the address errors on the responding node, which no other node knows.
func addressProblems(svc *api.Service) (p []problem) {
	for k := range svc.Instances {
		i := &svc.Instances[k]
		for _, a := range i.Addresses {
			if a.Error == "" {
				continue
			}
			severity := api.Warning
			if dependsOnInstance(svc, i) {
				severity = api.Critical
			}
			p = append(p, problem{
				Problem: newProblem(severity, svc.Name, "on "+i.Title()+": address "+a.Address+": "+a.Error, i.Since, advise("srrctl doctor")),
				alarm:   alarmKey{"address", svc.Name},
			})
		}
	}
	return p
}

// FailureText formats a failure as one line.
func FailureText(f *api.Failure) string {
	if f == nil {
		return "failed"
	}
	return join(f.Code, f.Text) + repeatSuffix(f.Count)
}

func newest(in []*api.Instance) time.Time {
	var t time.Time
	for _, i := range in {
		if i.Since.After(t) {
			t = i.Since
		}
	}
	return t
}
