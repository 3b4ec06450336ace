package interruption

import (
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/service"
)

// maxIdle is how long a planned interruption may last while no node starts or stops the unit.
const maxIdle = 10 * time.Second

// isOrdered reports whether an interruption that begins now has a sign of an order. See hasPlanFailed for the faults.
func (t *tracked) isOrdered(c *causes, svc *api.Service) bool {
	n, old := c.nodes[t.holder.id], svc.On(t.holder.id)
	switch {
	case t.servedSince.IsZero(), t.cause.rank == rankPlanned:
		return true
	case svc.Anycast != nil:
		return len(svc.Select(func(i *api.Instance) bool { return i.Has(api.FlagRecovering) })) > 0
	case n == nil:
		return false
	case isWithdrawn(old):
		return true
	}
	staysAsItWas := old.Runs() && old.Claim == t.holder.claim && len(svc.Select((*api.Instance).Runs)) == 1
	return n.ReportsDisruptions && !staysAsItWas
}

// hasPlanFailed reports whether an ordered interruption has become an outage.
func (t *tracked) hasPlanFailed(c *causes, svc *api.Service) bool {
	now := c.snapshot.At
	u := c.progressOf(svc.Unit())
	n := c.nodes[t.holder.id]
	if t.isRestored {
		n = c.nodes[c.snapshot.RouterID]
	}
	hasFault := t.cause.rank > rankPlanned && !t.isRestored || t.setback != ""
	if t.noteAcceptance(n) && !u.isBusy {
		t.noticed = now // the timeouts apply to the start that follows
		t.idleSince = now
		return hasFault
	}
	awaitsPeers := t.holder.id == 0 && (c.isBlind || svc.Why == api.WhyUnclear) // as a node does after its own start
	if u.isBusy || awaitsPeers || t.idleSince.IsZero() {
		t.idleSince = now
	}
	hasFault = hasFault || t.isObstructed(svc)
	isAbandoned := (c.isLeaving(t.holder.id) || c.isLeaving(c.snapshot.RouterID)) && !t.isAccepted && !c.hasStandby(svc)
	return hasFault || isAbandoned || now.Sub(t.idleSince) >= maxIdle || now.Sub(t.noticed) >= u.timeout
}

// noteMaintenance makes a planned restart of what the operator has stopped by hand in maintenance mode.
func (t *tracked) noteMaintenance(c *causes, svc *api.Service) {
	n, old := c.nodes[t.holder.id], svc.On(t.holder.id)
	switch {
	case !t.isOpen(), n == nil, old == nil:
	case n.Has(api.FlagMaintenance):
		t.isMaintained = true
	case t.isMaintained && n.ReportsDisruptions && !old.Evidence.Disrupted && isRestarting(old, &t.holder):
		t.record = record{
			began: t.began, noticed: c.snapshot.At, cause: restarted(t.holder.name), isWritten: t.isWritten,
			sight: sight{isUncertain: t.isUncertain},
		}
	}
}

// noteAcceptance follows the --stop of a drain or shutdown of the holder, which stays in force while that is away.
func (t *tracked) noteAcceptance(n *api.Node) bool {
	if n != nil && (n.State == api.NodeUp || !t.isAccepted) {
		t.isAccepted = n.Has(api.FlagDrainedHard) || n.Evidence.AcceptsOutage
	}
	return t.isAccepted
}

// isObstructed reports whether the service has a fault on its way to the next holder.
func (t *tracked) isObstructed(svc *api.Service) bool {
	v := svc.Served
	// A restart keeps its address, so the probes fail until their next round after it.
	isSilent := v.Cause == api.CauseNoAnswer && t.cause != restarted(t.holder.name)
	if v.Answer == api.AnswerNo && (isSilent || v.Cause == api.CauseForeignRoute) {
		return true
	}
	return len(svc.Select(func(i *api.Instance) bool {
		return i.Runs() && (i.Evidence.Disrupted || i.Evidence.Unpublished || i.Has(api.FlagUnreached) || i.Has(api.FlagUnhealthy))
	})) > 0
}

// noteSetback keeps the first failure or loss of a node that was to take over.
func (t *tracked) noteSetback(c *causes, svc *api.Service) {
	hasNoHolder := svc.Anycast != nil || t.isRestored
	isStuckPlan := t.isOpen() && !t.isOutage && svc.Why == api.WhyIneligible
	if t.setback != "" || hasNoHolder && !isStuckPlan {
		return
	}
	t.setback = setback(svc, &t.holder)
	for k := range svc.Instances {
		i := &svc.Instances[k]
		if t.setback == "" && i.RouterID == t.successor && c.isLost(i.RouterID) {
			t.setback = "then " + i.Title() + " was lost"
		}
		if !t.isOutage && i.RouterID != t.holder.id && i.Word() == "starting" {
			t.successor = i.RouterID
		}
	}
}

func (c *causes) isLost(id routerid.ID) bool {
	n := c.nodes[id]
	return !c.isBlind && n != nil && n.State == api.NodeDown && !n.Has(api.FlagLeaving) && !n.Has(api.FlagDrained)
}

// hasStandby reports whether any reachable node still offers the service, and has not failed to run it.
func (c *causes) hasStandby(svc *api.Service) bool {
	return len(svc.Select(func(i *api.Instance) bool {
		hasFailed := i.State == service.FailedReleased.String()
		return !isWithdrawn(i) && !hasFailed && i.LastKnown.IsZero() && !c.isLeaving(i.RouterID)
	})) > 0
}

func (c *causes) isLeaving(id routerid.ID) bool {
	return c.nodes[id] != nil && c.nodes[id].Has(api.FlagLeaving)
}

func isWithdrawn(i *api.Instance) bool { return i == nil || !i.Offered() || i.Has(api.FlagLeaving) }

// progress sums up the members of a unit, which may be thousands.
type progress struct {
	isBusy  bool // a member starts or stops, or waits for its first check
	timeout time.Duration
}

func (c *causes) progressOf(u service.Unit) progress {
	c.index()
	p, isKnown := c.progress[u]
	if isKnown {
		return p
	}
	for _, m := range c.members[u] {
		p.isBusy = p.isBusy || m.Why == api.WhyChanging || m.Runs == api.Running && !m.Served.Yes()
		p.timeout += c.facts.MoveTimeout(m.Name)
	}
	c.progress[u] = p
	return p
}
