package diagnosis

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/service"
)

func (v *view) serviceProblems(svc *api.Service) []finding {
	w := v.locate(svc)
	about := aboutService(svc.Name)
	all := v.absenceProblems(svc, &w)
	if svc.StoppedMember == svc.Name {
		run := api.RequestAction("Run", 0, api.Request{Verb: api.Run, Unit: svc.Name})
		all = append(all, found(alarm.Stopped, about, v.describeMemberStop(svc)).with(v.actionOnNodeFor(svc.Unit(), run)))
	}
	if w.Copies() > 1 && w.Runs == api.Running {
		f := found(alarm.SplitBrain, about, "runs on "+titles(w.On, " and ")+" at once")
		all = append(all, f.since(newest(w.On)).with(v.inspect("explain", svc)))
	}
	if why := v.exclusionDiffers(svc); why != "" {
		all = append(all, found(alarm.ExclusionDiffers, about, why))
	}
	for i := range svc.Instances {
		if inst := &svc.Instances[i]; v.reachable(inst) {
			all = append(all, v.instanceProblems(svc, inst, w.Runs == api.Running)...)
		}
	}
	return slices.Concat(all, v.verdictProblems(svc), v.anycastProblems(svc, &w))
}

// absenceProblems reports a service that is not known to run.
func (v *view) absenceProblems(svc *api.Service, w *Where) []finding {
	about, why := aboutService(svc.Name), string(w.Why)
	outage := func(code alarm.Code, text string) finding { return found(code, about, text).rated(OutageSeverity(svc)) }
	var f finding
	switch w.Why {
	case api.WhyNotOffered:
		f = found(alarm.NotActivated, about, why).with(v.actionOnNodeFor(svc.Unit(), activateAction(0, svc.Name)))
		if v.Shared.Withholds(svc.Name) {
			f = outage(alarm.NotRunning, "not running: "+withheldText).since(v.Gate.Since).advise(withheldAdvice)
		} else if self := v.Shared.Member(v.Node); self != nil && self.State != api.MemberCurrent { // it may wait for its definition
			f = f.advise("srrctl explain " + svc.Name)
		}
	case api.WhyJoining:
		f = found(alarm.NotStarted, about, "not started yet: "+why)
		if svc.HasOutage() && v.Gate.State == api.GateOpen { // this node has joined, and knows that it is down
			f = outage(alarm.NotRunning, "not running: "+why).since(svc.DownSince).with(v.inspect("explain", svc))
		}
	case api.WhyChanging:
		if v.stopped(svc) {
			return nil
		}
		between := svc.InTransition()
		r := cmp.Or(leaseRemedy(v.Snapshot, svc), v.inspect("explain", svc))
		f = outage(alarm.NotRunning, "not running: "+describeTransitions(between)).since(cmp.Or(svc.DownSince, newest(between))).with(r)
	case api.WhyNowhere:
		f = outage(alarm.NotRunning, why).since(svc.DownSince).with(v.inspect("explain", svc))
	case api.WhyNoQuorum:
		f = outage(alarm.NotSeen, "not known whether it runs: "+why+lastOn(w)).advise("srrctl quorum; on another node: srrctl status")
	case api.WhyNotHeard:
		f = outage(alarm.NotSeen, "not known whether it runs: "+why+lastOn(w))
	default:
		return nil
	}
	return []finding{f}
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

// SameExclusion is the advice for a unit that ExclusionDiffers reports.
var SameExclusion = alarm.Of(alarm.ExclusionDiffers).Advice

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
			text += " (waits: " + i.Pending.Awaited() + ")"
		}
		what = append(what, text)
	}
	return strings.Join(what, ", ")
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
