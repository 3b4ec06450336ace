package node

import (
	"slices"
	"time"

	"srr/internal/medium"
	"srr/internal/service"
)

// disruption tells status whether a fault has interrupted an instance, rather than an order. No decision depends on it.
type disruption struct {
	is           bool
	missedChecks uint8         // see medium.InstanceEvidence
	passedAt     time.Duration // of the last check that has passed
	isFailing    bool          // the last check has not
}

var (
	orderedStops = []service.Reason{
		service.ByOperator, service.IntentIsStop, service.MemberStopped, service.Reconfigured, service.Outranked,
		service.Drained, service.DaemonStops,
		service.NotEligible, // for a started instance, that is drain --stop
	}
	consequentStops = []service.Reason{service.CriticalLost, service.DependencyLost, service.DependencyRestarts}
)

func (n *Node) noteSignOfService(i *instance, in Checked) {
	i.evidence.disruption.isFailing = in.Last == service.Down
	if in.Last == service.Up {
		i.evidence.disruption.passedAt = n.now.Boot
	}
}

func (n *Node) disrupt(i *instance) {
	d := &i.evidence.disruption
	if d.is {
		return
	}
	d.is = true
	if interval := i.spec.CheckInterval; d.isFailing && d.passedAt >= i.since && interval > 0 {
		d.missedChecks = uint8(min((n.now.Boot-d.passedAt)/interval, medium.MaxMissedChecks))
	}
	n.mark(i.unit)
}

// noteStopReason is called before a started instance stops.
func (n *Node) noteStopReason(i *instance, reason service.Reason) {
	isCause := func(m *instance) bool { return m.evidence.disruption.is && (m.isCritical() || i.requires(m)) }
	switch {
	case i.state != service.Started, slices.Contains(orderedStops, reason):
	case slices.Contains(consequentStops, reason) && !slices.ContainsFunc(i.unit.members, isCause):
	default:
		n.disrupt(i)
	}
}

// stepDisruption ends a disruption when the service works again, here or elsewhere, or an operator has stopped it.
func (n *Node) stepDisruption(i *instance) {
	if i.state == service.Started && i.unhealthy() {
		n.disrupt(i)
	}
	if !i.evidence.disruption.is {
		return
	}
	// A failing ranking check keeps the evidence, since an address alone fails over between two snapshots of the others.
	isReplaced := i.unit.view.healthyHolder() != 0 && !i.unhealthy()
	isOver := i.unit.intent.Kind == medium.IntentStopped || isReplaced
	if i.state == service.Started {
		isHealthy := !i.spec.HasCheck || i.floodedHealth() == service.Up && i.check.every == 0
		isOver = isHealthy && !i.restart.due && !i.restart.died
	}
	if isOver {
		i.endDisruption()
	}
}

func (i *instance) endDisruption() {
	i.evidence.disruption.is = false
	i.evidence.disruption.missedChecks = 0
}
