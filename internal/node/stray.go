package node

import (
	"slices"

	"srr/internal/service"
)

// stopStrays stops the strays of a unit. The node that runs the unit leaves them to stopUnmanagedMembers.
func (n *Node) stopStrays(u *unit) {
	if !slices.ContainsFunc(u.members, (*instance).mustStopStray) || n.maintenance() || startsOrRuns(u) {
		return
	}
	if slices.ContainsFunc(u.members, n.awaitsProbe) { // a dependent has to stop first
		return
	}
	for _, i := range u.members {
		switch {
		case i.mustStopStray():
			n.stopStray(i, i.probe.finding, i.probe.text)
		case i.isProbedPeriodically() && i.findDependency(isStoppingStray) != nil: // its own probe may be late
			n.stopUnstarted(i, service.DependencyLost, "a dependency was running although srrd had not started it")
		}
	}
}

// stopStray stops a service that srrd has not started, or that a probe could not examine.
func (n *Node) stopStray(i *instance, found Finding, text string) {
	reason := service.StrayFound
	i.faults.stray = "it was running although srrd had not started it: " + text
	i.faults.unproven = found == ProbeFailed
	if i.faults.unproven {
		reason = service.ProbeUnclear
		i.faults.stray = "it is stopped because srrd cannot tell whether it runs: " + text
	}
	if !idle(i) {
		n.stopUnstarted(i, reason, text)
		return
	}
	n.cancel(i)
	i.want.again = i.want.active // `activate` has not been called yet
	i.deactivate(reason)
	n.stopLeftover(i, reason, text)
}

// stopUnmanagedMembers stops the members that may have been started by hand, before a member that they depend on stops
// or restarts, and before the group leaves. An operator who has stopped a member may do that at any time, so its last
// probe proves nothing.
func (n *Node) stopUnmanagedMembers(i *instance, groupLeaves bool) {
	for _, m := range i.unit.members {
		if !m.onStandby() || !hasProcesses(&m.spec) || m.pausedBy() == nil && m.probe.finding != Running {
			continue
		}
		if groupLeaves || m.requires(i) {
			n.stopUnstarted(m, service.DependencyLost, "it may have been started by hand")
		}
	}
}

// stopUnstarted calls `stop` on a standby. An earlier failure remains.
func (n *Node) stopUnstarted(i *instance, reason service.Reason, text string) {
	failed := i.state == service.FailedReleased
	n.cancel(i)
	n.set(i, service.EvStray, reason, text)
	i.stopping.failing = failed
}

// stopLeftover moves an inactive instance that may be running directly to Stopping.
func (n *Node) stopLeftover(i *instance, reason service.Reason, text string) {
	if !i.want.active {
		i.deactivate(reason)
		i.want.disabled = i.state == service.Disabled
	}
	i.want.active = false
	n.set(i, service.EvStray, reason, text)
}
