package node

import (
	"slices"

	"srr/internal/medium"
	"srr/internal/routing/uplink"
	"srr/internal/service"
)

// isCritical reports whether the group stops without this member. It no longer does once that is being removed.
func (i *instance) isCritical() bool { return i.spec.Critical && !i.want.removed }

// missingCritical names a critical member that is configured but inactive here. This node does not start the unit
// without it, and the peers have no record of it.
func (u *unit) missingCritical() string {
	for _, i := range u.members {
		if u.Key.Group && i.isCritical() && !i.state.Active() {
			return i.spec.Name
		}
	}
	return ""
}

func holdsStarted(u *unit) bool {
	return slices.ContainsFunc(u.members, func(i *instance) bool { return i.state == service.Started })
}

func startedIn(ms []*medium.Instance) bool {
	return slices.ContainsFunc(ms, func(m *medium.Instance) bool { return m.State == service.Started })
}

func failedOrStopping(s service.State) bool {
	return s == service.Stopping || s == service.FailedReleased || s == service.FailedHeld
}

func stateOf(i *instance) string {
	if i == nil {
		return "not configured here"
	}
	return service.StateWords(i.state.String())
}

// mayRunAny reports whether processes of the unit may exist here.
func mayRunAny(u *unit) bool {
	return slices.ContainsFunc(u.members, func(i *instance) bool { return i.state.Held() })
}

// holdsAny reports whether the other nodes have to wait for this one.
func holdsAny(u *unit) bool {
	return slices.ContainsFunc(u.members, func(i *instance) bool { return i.state.Held() && !i.released() })
}

func startsOrRuns(u *unit) bool {
	return slices.ContainsFunc(u.members, func(i *instance) bool { return i.state == service.Starting || i.state == service.Started })
}

// released reports whether the withdrawal of its addresses has released the service, although it may still run.
func (i *instance) released() bool {
	if i.state == service.FailedHeld {
		return !i.spec.Resource() && !i.exclusive()
	}
	return i.stopping.released && i.cleanup.unconfirmed == ""
}

// findDependency returns a direct or indirect dependency that matches, or nil.
func (i *instance) findDependency(match func(*instance) bool) *instance {
	if len(i.spec.DependsOn) == 0 || !slices.ContainsFunc(i.unit.members, match) {
		return nil
	}
	needed := map[string]bool{i.spec.Name: true}
	for _, m := range slices.Backward(i.unit.members) { // dependents first
		if !needed[m.spec.Name] {
			continue
		}
		if m != i && match(m) {
			return m
		}
		for _, name := range m.spec.DependsOn {
			needed[name] = true
		}
	}
	return nil
}

// requires reports whether another instance is a direct or indirect dependency.
func (i *instance) requires(dependency *instance) bool {
	return i.findDependency(func(m *instance) bool { return m == dependency }) != nil
}

// onStandby reports whether the instance is active and not held.
func (i *instance) onStandby() bool { return i.state.Active() && !i.state.Held() }

// stopsAlone reports whether a member is stopping while the rest of its group is meant to stay.
func (i *instance) stopsAlone() bool {
	if i.state != service.Stopping || i.stopping.failing {
		return false
	}
	return i.reason == service.DependencyRestarts || i.reason == service.MemberStopped || i.pausedBy() != nil
}

// stoppingCritical names a critical member that is stopping or has failed, which stops the whole unit here.
func (n *Node) stoppingCritical(u *unit) string {
	for _, i := range u.members {
		if (i.isCritical() || !u.Key.Group) && failedOrStopping(i.state) && !i.stopsAlone() {
			return i.spec.Name
		}
	}
	return ""
}

// criticalGone names a critical member that is no longer active here. One that a reload added and that was never
// active does not stop the running members (docs/internals/decisions/placement.md).
func (n *Node) criticalGone(u *unit) string {
	for _, i := range u.members {
		if i.isCritical() && u.Key.Group && i.wasActive && (!i.state.Active() || i.want.inactive) {
			return i.spec.Name
		}
	}
	return ""
}

func dependsOn(d *instance, name string) bool {
	return slices.Contains(d.spec.DependsOn, name)
}

// stillRuns reports whether something of a dependent may use its dependency.
func stillRuns(d *instance) bool {
	if d.state == service.Stopping && d.cleanup.unconfirmed != "" {
		return true
	}
	return d.state == service.Started || d.state == service.FailedHeld || d.state == service.Stopping && !d.stopping.verified || d.mayHaveStarted()
}

// mayHaveStarted reports whether a starting instance may have something on the host.
func (i *instance) mayHaveStarted() bool { return i.starting.called || i.starting.isMounted }

// user returns a running dependent of the instance that is not being stopped, or nil.
func (i *instance) user() *instance {
	for _, d := range i.unit.members {
		if dependsOn(d, i.spec.Name) && stillRuns(d) && d.state != service.Stopping && !d.want.inactive {
			return d
		}
	}
	return nil
}

func anyFailing(u *unit) bool {
	return slices.ContainsFunc(u.members, func(i *instance) bool {
		return i.stopping.failing || i.state == service.FailedReleased || i.state == service.FailedHeld
	})
}

// allFailed reports whether all members, critical or not, have failed here.
func allFailed(u *unit) bool {
	return !slices.ContainsFunc(u.members, func(i *instance) bool { return i.state != service.FailedReleased && i.state != service.FailedHeld })
}

func unitHeld(u *unit) bool {
	for _, i := range u.members {
		if i.state.Held() && i.state != service.FailedHeld {
			return true
		}
	}
	return false
}

// heldAny reports whether anything runs here, or may.
func (n *Node) heldAny() bool {
	for _, i := range n.instances {
		if i.state.Held() {
			return true
		}
	}
	return false
}

// allGone reports whether no instance is active, except those that could not be stopped.
func (n *Node) allGone() bool {
	for _, i := range n.instances {
		switch i.state {
		case service.Disabled, service.Inactive, service.Refused, service.FailedHeld:
		case service.Stopping:
			if i.unstoppableDependent() == nil {
				return false
			}
		default:
			return false
		}
	}
	return true
}

// unstoppable returns a member with on-stop-failure: fence whose stop has failed, or nil.
func (u *unit) unstoppable() *instance {
	for _, i := range u.members {
		if u.Strict && i.spec.FenceOnStopFailure && i.state == service.FailedHeld {
			return i
		}
	}
	return nil
}

// unstoppableDependent returns a direct or indirect dependent that could not be stopped, or nil.
func (i *instance) unstoppableDependent() *instance {
	for _, d := range i.unit.members {
		if d.state == service.FailedHeld && d.requires(i) {
			return d
		}
	}
	return nil
}

// runs reports whether all essential members have started here. One member's success does not compensate for
// another's failure.
func (u *unit) runs() bool {
	for _, i := range u.members {
		if u.essential(i) && i.state != service.Started && i.pausedBy() == nil {
			return false
		}
	}
	return true
}

// essential reports whether the member is critical, or the unit has no critical members.
func (u *unit) essential(i *instance) bool {
	return i.isCritical() || !u.Key.Group || len(u.view.unit.Critical) == 0
}

// hasProcesses reports whether the service has an agent that starts something, rather than only addresses.
func hasProcesses(s *service.Spec) bool { return s.Primitives[service.Start] }

// pausedBy returns the member whose stop by an operator keeps this one from running: itself or a dependency. It returns
// nil if there is none.
func (i *instance) pausedBy() *instance {
	if i.paused.Stopped() {
		return i
	}
	return i.findDependency(func(d *instance) bool { return d.paused.Stopped() })
}

func isStoppingStray(i *instance) bool { return i.state == service.Stopping && i.faults.stray != "" }

// exclusive reports whether the service must have stopped on one node before it starts on another.
func (i *instance) exclusive() bool {
	return i.unit.Strict || i.spec.Release == service.ReleaseVerified
}

// idle reports whether the instance is inactive, and thus invisible to the peers.
func idle(i *instance) bool {
	return i.state == service.Inactive || i.state == service.Disabled || i.state == service.Refused
}

// needsNoStop reports whether a starting instance has nothing on the host.
func (i *instance) needsNoStop() bool {
	return i.state == service.Starting && !i.mayHaveStarted() && i.cleanup.unconfirmed == ""
}

// isSevered reports whether a stopping member is past the point of return, as at the end of its lease.
func (i *instance) isSevered() bool { return i.stopping.disown || i.stopping.called }

// hasResumed reports whether the instance has left FailedHeld without a confirmation; see resume.go.
func (i *instance) hasResumed() bool {
	return i.cleanup.unconfirmed != "" && i.state != service.FailedHeld
}

func (u *unit) anyPath(is func(uplink.Path) bool) bool {
	return slices.ContainsFunc(u.members, func(i *instance) bool { return is(i.address.Path) })
}

// recoversFromFault reports whether the instance is to be stopped or restarted after a failed check or a crash.
func (i *instance) recoversFromFault() bool {
	if i.state == service.Stopping {
		return i.stopping.failing && (i.reason == service.CheckDown || i.reason == service.ProcessDied)
	}
	return i.restart.due && i.restart.needed && !i.restart.followsRequest
}

// recoversFromCheck reports whether the instance is to be restarted because its check has failed.
func (i *instance) recoversFromCheck() bool {
	return i.recoversFromFault() && i.check.health == service.Down
}
