package node

import (
	"slices"

	"srr/internal/service"
)

// mustStopStray reports whether the finding of a probe calls for a stop; see the table in probe.go.
func (i *instance) mustStopStray() bool {
	p := &i.probe
	return p.finding == Running && i.state != service.Deactivated && (i.unit.Strict || p.first && i.exclusive())
}

// stopStrays stops the strays of a unit. The node that runs the unit leaves them alone, since it is about to start them.
func (n *Node) stopStrays(u *unit) {
	if !slices.ContainsFunc(u.members, (*instance).mustStopStray) || n.maintenance() || startsOrRuns(u) {
		return
	}
	if slices.ContainsFunc(u.members, n.awaitsProbe) { // a dependent has to stop first
		return
	}
	for _, i := range u.members {
		offered := i.state == service.Injected || i.state.Active() && !i.state.Held()
		switch {
		case i.mustStopStray():
			n.stopStray(i, i.probe.text)
		case offered && hasProcesses(&i.spec) && i.findDependency(isStoppingStray) != nil: // its own probe may be late
			n.stopUnstarted(i, service.DependencyLost, "a dependency was running although srrd had not started it")
		}
	}
}

// stopStray stops a service that srrd has not started.
func (n *Node) stopStray(i *instance, text string) {
	i.faults.stray = "it was running although srrd had not started it: " + text
	if !idle(i) {
		n.stopUnstarted(i, service.StrayFound, text)
		return
	}
	n.cancel(i)
	i.want.again = i.want.active // `activate` has not been called yet
	i.deactivate(service.StrayFound)
	n.stopLeftover(i, service.StrayFound, text)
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
