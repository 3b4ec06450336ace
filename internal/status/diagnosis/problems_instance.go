package diagnosis

import (
	"slices"
	"strings"

	"srr/internal/alarm"
	"srr/internal/api"
	"srr/internal/service"
)

// instanceProblems returns the problems of an instance on a reachable node. runs says whether the service runs anywhere.
func (v *view) instanceProblems(svc *api.Service, i *api.Instance, runs bool) []finding {
	x := instance{Instance: i, view: v, svc: svc, runsSomewhere: runs}
	return slices.Concat(x.condition(), x.restraints(), x.difference(), x.probe())
}

// instance is a service on one node, with what is needed to describe its problems.
type instance struct {
	*api.Instance
	view          *view
	svc           *api.Service
	runsSomewhere bool
}

// found returns a finding that began with the instance's last state change.
func (i instance) found(code alarm.Code, text string) finding {
	return found(code, aboutInstance(i.svc, i.Instance), "on "+i.Title()+": "+text).since(i.Since)
}

func (i instance) anycast() bool { return i.svc.Anycast != nil && i.Has(api.FlagAnycast) }

// alarm returns the instance's alarm with a code, or the zero value.
func (i instance) alarm(code alarm.Code) api.Alarm {
	return i.view.alarmOn(i.RouterID, code, i.svc.Name)
}

// dated corrects the age of a finding that begins without a state change of the instance.
func (i instance) dated(f finding) finding {
	if raised := i.alarm(f.Code).Since; raised.After(f.Since) {
		return f.since(raised)
	}
	return f
}

// condition reports the most important of a failure, an unknown state and bad health.
func (i instance) condition() []finding {
	if failure := i.failure(); failure != nil {
		return failure
	}
	if i.Hold == api.Unknown {
		return i.uncertainty()
	}
	return i.health()
}

func (i instance) failure() []finding {
	name, held := i.svc.Name, i.State == service.FailedHeld.String()
	failed := func(outcome string, r remedy) []finding {
		return []finding{i.found(alarm.Failed, FailureText(i.Failure)+outcome).with(r)}
	}
	switch {
	case i.Has(api.FlagFailing) && i.runsSomewhere:
		return failed("; is still being stopped there", advise("there: srrctl show "+name))
	case i.HasRefusedUnmount():
		again := actionRemedy(api.ClearAction(i.RouterID, name), "there: free the mount point, and repeat the move or drain; to dismiss this warning: ")
		return failed("; the move was canceled", again)
	case held && i.Has(api.FlagReleased):
		return failed("; may still run there, without its addresses", i.confirmation())
	case held && i.anycast():
		return failed("; may still run there", i.confirmation())
	case held:
		return failed("; may still run there and blocks the others", i.confirmation())
	case i.HasFailedCleanup():
		confirm := confirmStoppedAction(i.Title(), name)
		confirm.On = i.RouterID
		return failed("; it was started there again, and cannot move", actionRemedy(confirm, "there: remove what that stop has left, such as a mount below the new one; then: "))
	case !i.Occupies() && i.HasFailedTrial():
		return failed("", actionRemedy(api.ClearAction(i.RouterID, name), "there: look for a filter or a missing route; "))
	case i.State == service.FailedReleased.String():
		return failed("", actionRemedy(api.ClearAction(i.RouterID, name), "there: srrctl output "+name+"; "))
	case i.State == service.Refused.String():
		activate := actionRemedy(activateAction(i.RouterID, name), "there: ")
		return []finding{i.found(alarm.Refused, "could not be activated: "+FailureText(i.Failure)).with(activate)}
	}
	return nil
}

func (i instance) confirmation() remedy {
	if i.State == service.FailedHeld.String() && strings.HasSuffix(i.svc.Agent, ".mount") {
		return advise("there: free the mount point; srrd keeps trying to unmount it")
	}
	return actionRemedy(confirmStoppedAction(i.Title(), i.svc.Name), "make sure that it does not run there, then: ")
}

// uncertainty reports an instance that may be running.
func (i instance) uncertainty() []finding {
	detached := i.view.whyUnclear([]*api.Instance{i.Instance}) == api.WhyDetached
	var f finding
	switch {
	case detached && i.State == service.Started.String():
		return []finding{i.found(alarm.Unattended, string(api.WhyDetached))}
	case detached:
		return []finding{i.found(alarm.Unattended, "srrd is detached")}
	case i.runsSomewhere && i.anycast(): // it blocks no other instance, and its node has its own problem
		return nil
	case i.runsSomewhere && !i.NeedsWord && Joining(i.view.Snapshot, i.RouterID): // the records of its new srrd are arriving
		return nil
	case i.runsSomewhere:
		f = i.found(alarm.MayRun, join("may run there, too", i.HoldReason))
	default:
		f = i.found(alarm.MayRun, join("it is not known whether it is running", i.HoldReason))
	}
	if i.svc.HasOutage() && !i.runsSomewhere && !i.view.blind {
		f = f.rated(OutageSeverity(i.svc))
	}
	if !i.NeedsWord { // the state will be known shortly
		return []finding{f}
	}
	if !i.runsSomewhere {
		f = f.rated(api.Critical)
	}
	return []finding{f.with(i.confirmation())}
}

func (i instance) health() []finding {
	checkFails := func(text string) finding {
		if i.Check != nil {
			text = join(text, i.Check.Text)
		}
		return i.dated(i.found(alarm.Check, text).advise("there: srrctl output " + i.svc.Name + " check"))
	}
	runs, down, unknown := i.Runs(), i.Health == "down", i.Health == "unknown"
	switch served := i.svc.Served; {
	case runs && down && i.anycast() && i.Has(api.FlagAnnounced):
		return []finding{checkFails(string(api.AnycastUnhealthy))}
	case runs && down && i.anycast():
		return []finding{checkFails(string(api.AnycastWithdrawn))}
	case runs && i.Has(api.FlagRecovering):
		f := i.found(alarm.Failed, "is being restarted in place").since(i.svc.DownSince)
		return []finding{f.advise("there: srrctl output " + i.svc.Name)}
	case runs && unknown && served != nil && served.Cause != api.CauseCheckError: // the verdict says more
	case runs && (down || unknown) && i.Check != nil:
		return []finding{checkFails("health is " + i.Health)}
	case i.Has(api.FlagUnhealthy):
		const text = "its health check is down, so this standby does not take over from a healthy node"
		return []finding{checkFails(text).because(api.CauseUnhealthy)}
	}
	return nil
}

// restraints reports what delays a move from or to the instance.
func (i instance) restraints() (all []finding) {
	if i.Runs() && i.Has(api.FlagDraining) {
		all = append(all, i.found(alarm.Draining, "moves away when the next node is ready, and its open connections have closed or drain-for has expired"))
	}
	if i.Has(api.FlagHeldOff) && !i.anycast() && !i.HasFailedTrial() {
		f := i.found(alarm.HeldOff, "failed recently, so it does not take the service from another node")
		all = append(all, f.with(actionRemedy(api.ClearAction(i.RouterID, i.svc.Name), "there: ")))
	}
	return all
}

// difference reports a definition that differs from the running instance's.
func (i instance) difference() []finding {
	if !i.Differs {
		return nil
	}
	same := func(a api.Address, b string) bool { return a.Address == b }
	if !slices.EqualFunc(i.Addresses, i.svc.Addresses, same) { // as while nodes reload one after the other
		return []finding{i.found(alarm.Addresses, "has different addresses for this service")}
	}
	return []finding{i.found(alarm.Differs, "its configuration differs from the running instance's").because(api.CauseDiffers)}
}

// addressProblems returns the address errors on the responding node, which no other node knows.
func (v *view) addressProblems(svc *api.Service) (all []finding) {
	for k := range svc.Instances {
		i := instance{Instance: &svc.Instances[k], view: v, svc: svc}
		for _, a := range i.Addresses {
			if a.Error == "" {
				continue
			}
			f := i.found(alarm.Address, "address "+a.Address+": "+a.Error).advise("srrctl doctor")
			if dependsOnInstance(svc, i.Instance) {
				f = f.rated(api.Critical)
			}
			all = append(all, i.dated(f).local())
		}
	}
	return all
}
