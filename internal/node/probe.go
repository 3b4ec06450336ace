package node

import (
	"slices"

	"srr/internal/medium"
	"srr/internal/service"
)

// A probe looks for a stray: a service that runs although srrd has not started it. The first probe precedes the
// activation, and a standby repeats it. What happens to a stray depends on when it is found:
//
//	                                 at the start of srrd   first probe   periodic probe
//	strict                           stopped                stopped       stopped
//	released by a verified stop      stopped                stopped       alarm
//	released by its addresses        stopped                alarm         alarm
//
// In maintenance there is only the alarm. So it is on the node that runs the rest of the group, until a dependency stops. A
// failed probe is followed by a stop if it precedes an activation of a service that must not run twice; otherwise it
// raises an alarm and stops nothing.

// ProbeWant asks for the probes of one service.
type ProbeWant struct {
	// ID changes whenever srrd may have started or stopped the service, which voids earlier probes.
	ID uint64
	// First asks for a probe as soon as the ID appears. Otherwise one is due within each interval.
	First bool
}

// Finding is the result of a probe.
type Finding uint8

// The findings.
const (
	NotRunning Finding = iota
	Running
	ProbeFailed // it could not tell, or timed out
)

// Probed reports a probe that began while Output.Probes had this ID. The first result for an ID must be reported if it
// was asked for with First, or is not NotRunning; later ones only if they differ from the previous one.
type Probed struct {
	Service string
	ID      uint64
	Finding Finding
	Text    string
}

func (Probed) isInput() {}

// probe is what is known about an instance that srrd does not run. A start or a stop resets it.
type probe struct {
	want    ProbeWant // zero: no probe is wanted
	due     bool      // the first probe has not returned
	first   bool      // the finding is that of the first probe
	finding Finding
	text    string
	// atStartup is set if the first probe replaces one for which the start of srrd could not wait.
	atStartup bool
}

// requireProbe makes the activation wait for a probe.
func (i *instance) requireProbe() {
	i.probe.want = ProbeWant{}
	i.probe.atStartup = false
	i.probe.due = hasProcesses(&i.spec)
}

// awaitsProbe reports whether the first probe is in progress. A service whose files are missing cannot be probed yet.
func (n *Node) awaitsProbe(i *instance) bool { return i.probe.due && !n.opt.Awaited[i.spec.Name] }

// isProbedPeriodically reports whether the instance is offered on this node, is not held, and can have processes.
func (i *instance) isProbedPeriodically() bool {
	return (i.state == service.Injected || i.onStandby()) && hasProcesses(&i.spec)
}

// planProbe sets the probes that the instance needs in its present state.
func (n *Node) planProbe(i *instance) {
	p := &i.probe
	first := n.awaitsProbe(i)
	standby := i.isProbedPeriodically()
	switch {
	case !first && !standby && p.finding != Running && !i.mustStopStray():
		*p = probe{due: p.due}
	case p.want.ID == 0:
		n.calls.lastID++
		p.want = ProbeWant{ID: n.calls.lastID, First: first || p.finding == Running}
	}
}

func (n *Node) stepProbed(in Probed) {
	i := n.instances[in.Service]
	if i == nil || in.ID == 0 || in.ID != i.probe.want.ID {
		return
	}
	p := &i.probe
	if !p.due && p.finding == in.Finding && p.text == in.Text {
		return
	}
	p.first = p.due || p.first && p.finding == in.Finding
	p.due = false
	p.finding = in.Finding
	p.text = in.Text
	n.mark(i.unit)
}

// strayText describes the stray, or returns "" if the service is not known to be one.
func (i *instance) strayText() string {
	if i.probe.finding == Running {
		return "it is running although srrd has not started it: " + i.probe.text
	}
	if i.faults.unproven {
		return ""
	}
	return i.faults.stray
}

// probeFault is the text of the alarm about a failed probe.
func (i *instance) probeFault() string {
	switch {
	case i.probe.finding == ProbeFailed:
		return "srrd cannot tell whether it runs on this standby: " + i.probe.text
	case i.faults.unproven:
		return i.faults.stray
	}
	return ""
}

// probing reports whether a service may run here, or is about to be offered, that the records do not show yet.
func (n *Node) probing() bool {
	return slices.ContainsFunc(n.order, func(i *instance) bool {
		stopping := i.state == service.Stopping && i.unstoppableDependent() == nil // that wait has no end
		unflooded := stopping || i.state == service.Inactive && i.call.id != 0
		return n.awaitsProbe(i) || n.comesBack(i) || unflooded && i.exclusive() && (i.faults.stray != "" || i.probe.finding != NotRunning)
	})
}

// checkProbingPeers notes a reachable node that reports medium.Probing.
func (n *Node) checkProbingPeers() {
	n.condition.probingPeer = 0
	for _, p := range n.peers.Nodes() {
		if p.Record != nil && p.Flags.Has(medium.Probing) && n.peers.Up(p.ID) {
			n.condition.probingPeer = p.ID
			return
		}
	}
}

// mustStopStray reports whether the finding of a probe calls for a stop; see the table in probe.go.
func (i *instance) mustStopStray() bool {
	p := &i.probe
	switch {
	case p.finding == NotRunning || i.state == service.Deactivated:
		return false
	case p.first:
		ranAtStartup := p.atStartup && p.finding == Running
		return ranAtStartup || i.exclusive()
	}
	return p.finding == Running && i.unit.Strict
}
