package api

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"srr/internal/service"
)

// Occupies reports whether something of the service is on the instance's node, or
// may be: also what holds nobody up any more, while it is still being stopped.
func (i *Instance) Occupies() bool {
	var s service.State
	return i.Hold != Released || s.UnmarshalText([]byte(i.State)) == nil && s.Held()
}

func (v *sight) serviceProblems(svc *Service) []problem {
	var p []problem
	w := v.where(svc)
	explain := advise(v.onHaving(svc.Unit(), "srrctl explain "+svc.Name))
	outage := svc.outage()
	add := func(severity Severity, text string, since time.Time, r remedy) {
		p = append(p, problem{Problem: newProblem(severity, svc.Name, text, since, r)})
	}
	switch w.Why {
	case WhyNotOffered:
		add(Notice, string(w.Why), time.Time{}, v.doOnHaving(svc.Unit(), activateAction(0, svc.Name)))
	case WhyJoining:
		add(Notice, "not started yet: "+string(w.Why), time.Time{}, remedy{})
	case WhyChanging:
		if u := v.units[svc.Unit()]; u == nil || !u.Stopped() {
			between := svc.InTransition()
			add(outage, "not running: "+changing(between), newest(between), cmp.Or(v.endLease(svc), explain))
		}
	case WhyNowhere:
		add(outage, string(w.Why), time.Time{}, explain)
	case WhyNoQuorum:
		add(outage, "not known whether it runs: "+string(w.Why)+lastOn(&w), time.Time{}, advise("srrctl quorum; srrctl status on another node"))
	case WhyNotHeard:
		add(outage, "not known whether it runs: "+string(w.Why)+lastOn(&w), time.Time{}, remedy{})
	}
	if len(w.On) > 1 && w.Runs == Running {
		add(Critical, "runs on "+titles(w.On, " and ")+" at once", newest(w.On), explain)
	}
	if why := v.exclusionDiffers(svc); why != "" {
		add(Warning, why, time.Time{}, advise(SameExclusion))
	}
	for i := range svc.Instances {
		if inst := &svc.Instances[i]; v.reached(inst) {
			p = append(p, v.instanceProblems(svc, inst, w.Runs == Running)...)
		}
	}
	return sayOnce(svc.Protected, p, v.verdictProblems(svc, p))
}

// sayOnce appends the problems of the verdicts. If the problem of a standby is the very reason why the
// service is not protected, it takes the place of the verdict's, since it has the details.
func sayOnce(protected *Verdict, found, verdicts []problem) []problem {
	told := slices.IndexFunc(verdicts, func(p problem) bool { return p.Protection })
	if told >= 0 && !protected.Green() {
		same := func(p problem) bool { return p.cause == protected.Cause && p.node == protected.Node }
		if k := slices.IndexFunc(found, same); k >= 0 {
			found[k].Text, found[k].Protection = "not protected: "+found[k].Text, true
			verdicts = slices.Delete(verdicts, told, told+1)
		}
	}
	return append(found, verdicts...)
}

// SameExclusion is the way out where ExclusionDiffers.
const SameExclusion = "set the same exclusion on every node, and there: srrctl reload-config"

// ExclusionDiffers names the nodes if a unit is strict on some of them only; "": it is not so.
func (s *Snapshot) ExclusionDiffers(u service.Unit) (why string) {
	v := s.sight()
	for i := range s.Services {
		if s.Services[i].Unit() == u {
			why = cmp.Or(why, v.exclusionDiffers(&s.Services[i]))
		}
	}
	return why
}

func (v *sight) exclusionDiffers(svc *Service) string {
	with := func(strict bool) []*Instance {
		return svc.which(func(i *Instance) bool { return i.Has(FlagStrict) == strict && i.Offered() && v.reached(i) })
	}
	if len(with(true)) == 0 || len(with(false)) == 0 {
		return ""
	}
	return "strict on " + titles(with(true), " and ") + ", not on " + titles(with(false), " or ") + ": no node starts it until the configuration files match"
}

// lastOn says where the service ran when that was known last.
func lastOn(w *Where) string {
	if len(w.On) == 0 {
		return ""
	}
	return "; it ran on " + titles(w.On, " and ")
}

// changing says who starts or stops the service, and what that waits for.
func changing(between []*Instance) string {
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

func (v *sight) instanceProblems(svc *Service, i *Instance, runs bool) []problem {
	on := "on " + i.Title()
	var p []problem
	add := func(sev Severity, alarm, text string, r remedy) {
		f := problem{Problem: newProblem(sev, svc.Name, text, i.Since, r)}
		if alarm != "" && (i.RouterID == v.RouterID || alarm == "differs" || alarm == "addresses") {
			f.alarm = alarmKey{alarm, svc.Name}
		}
		p = append(p, f)
	}
	explains := func(c Cause) { p[len(p)-1].cause, p[len(p)-1].node = c, i.Title() }
	confirm := func() remedy {
		return confirmStoppedAction(i.Title(), svc.Name).after("make sure that it does not run there, then: ")
	}
	var word remedy
	if i.NeedsWord { // else it will be known in a moment
		word = confirm()
	}
	started := i.Runs()
	switch {
	case i.State == service.FailedHeld.String():
		add(Warning, "failed", on+": "+failureText(i.Failure)+"; may still run there and blocks the others", confirm())
	case i.State == service.FailedReleased.String():
		add(Warning, "failed", on+": "+failureText(i.Failure), clearAction(i.RouterID, svc.Name).after("there: srrctl output "+svc.Name+"; "))
	case i.State == service.Refused.String():
		add(Warning, "refused", on+": could not be activated: "+failureText(i.Failure), activateAction(i.RouterID, svc.Name).after("there: "))
	case i.Hold == Unknown && v.whyUnclear([]*Instance{i}) == WhyDetached:
		text := "srrd is detached"
		if i.State == service.Started.String() {
			text = string(WhyDetached)
		}
		add(Notice, "", on+": "+text, remedy{})
	case i.Hold == Unknown && runs:
		add(Warning, "", on+": "+join("may run there, too", i.HoldReason), word)
	case i.Hold == Unknown && i.NeedsWord:
		add(Critical, "", on+": "+join("it is not known whether it is running", i.HoldReason), word)
	case i.Hold == Unknown:
		add(Warning, "", on+": "+join("it is not known whether it is running", i.HoldReason), remedy{})
	case started && i.Has(FlagRecovering):
		add(Warning, "failed", on+": is being restarted in place", advise("there: srrctl output "+svc.Name))
	case started && i.Health == "unknown" && svc.Served != nil && svc.Served.Cause != CauseCheckError: // the verdict says more
	case started && (i.Health == "down" || i.Health == "unknown") && i.Check != nil:
		add(Warning, "check", on+": "+join("health is "+i.Health, i.Check.Text), advise("there: srrctl output "+svc.Name+" check"))
	case i.Has(FlagUnhealthy):
		text := "its health check is down, so this standby does not take over from a healthy node"
		if i.Check != nil {
			text = join(text, i.Check.Text)
		}
		add(Warning, "check", on+": "+text, advise("there: srrctl output "+svc.Name+" check"))
		explains(CauseUnhealthy)
	}
	if started && i.Has(FlagDraining) {
		add(Notice, "", on+": moves away when the next node is ready, and its open connections have closed or drain-for has expired", remedy{})
	}
	if i.Has(FlagHeldOff) {
		add(Notice, "", on+": failed recently, so it does not take the service from another node", clearAction(i.RouterID, svc.Name).after("there: "))
	}
	switch {
	case !i.Differs:
	case i.otherAddresses(svc): // as while nodes reload one after the other
		add(Notice, "addresses", on+": has different addresses for this service", advise("srrctl reload-config, on each node whose file has changed"))
	default:
		add(Warning, "differs", on+": its configuration differs from the running instance's", advise("srrctl show "+svc.Name))
		explains(CauseDiffers)
	}
	return p
}

// otherAddresses reports whether the instance has not the addresses that the service has on the
// answering node.
func (i *Instance) otherAddresses(svc *Service) bool {
	return !slices.EqualFunc(i.Addresses, svc.Addresses, func(a Address, b string) bool { return a.Address == b })
}

// addressProblems are those of the addresses on the answering node: no other one knows them.
func addressProblems(svc *Service) (p []problem) {
	for k := range svc.Instances {
		i := &svc.Instances[k]
		for _, a := range i.Addresses {
			if a.Error == "" {
				continue
			}
			severity := Warning
			if i.Runs() {
				severity = Critical
			}
			p = append(p, problem{
				Problem: newProblem(severity, svc.Name, "on "+i.Title()+": address "+a.Address+": "+a.Error, i.Since, advise("srrctl doctor")),
				alarm:   alarmKey{"address", svc.Name},
			})
		}
	}
	return p
}

// failureText is the failure in one line.
func failureText(f *Failure) string {
	if f == nil {
		return "failed"
	}
	return join(f.Code, f.Text) + count(f.Count)
}

func newest(in []*Instance) time.Time {
	var t time.Time
	for _, i := range in {
		if i.Since.After(t) {
			t = i.Since
		}
	}
	return t
}
