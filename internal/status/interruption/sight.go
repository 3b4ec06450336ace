package interruption

import (
	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/service"
)

// sight is whether this node can tell that a service is down.
type sight struct {
	isRestored   bool // see api.Interruption
	isUnseen     bool // this node was off, cut off or without quorum, and has seen no start since
	isUncertain  bool // see api.Interruption
	holderSilent bool // the holder's host responds, but its srrd has reported no stop
	holderLost   bool // the holder could not be reached when the interruption began
}

func (t *tracked) noteSight(c *causes, svc *api.Service) {
	lacksSight := c.isBlind || svc.Why == api.WhyNoQuorum
	isStarting := svc.Why == api.WhyChanging || svc.Runs == api.Running && svc.Served.Answer == api.AnswerNo
	isAdopted := t.isRestored && c.isAdopted(svc)
	t.isUnseen = lacksSight || t.isUnseen && (!isStarting || isAdopted)
	n, old := c.nodes[t.holder.id], svc.On(t.holder.id)
	if !t.isOpen() {
		isOwn := t.holder.id == c.snapshot.RouterID
		t.isUncertain = !isOwn && (t.isUnseen || svc.Why == api.WhyNotHeard)
		t.holderLost = n != nil && n.State == api.NodeDown
	}
	stillAnswers := svc.Runs == api.Running && svc.Served.Cause == api.CauseNotSeen
	switch {
	case n == nil:
	case stillAnswers:
		t.holderSilent = true
		t.isUncertain = true
	case n.State == api.NodeSilent:
		t.holderSilent = true
	case n.State == api.NodeDown && !t.isUncertain, old != nil && old.LastKnown.IsZero() && !old.Runs():
		t.holderSilent = false
	}
}

// noteReturn settles what the return of a lost holder proves. One that has kept running may have served its clients.
func (t *tracked) noteReturn(next *holder) {
	if t.holderLost {
		t.isUncertain = t.hasContinued(next)
	}
}

func (t *tracked) hasContinued(next *holder) bool {
	return next.id == t.holder.id && next.claim == t.holder.claim
}

// wasOutOfSight reports whether this node knows of no interruption, or not of its end, now that next serves.
func (t *tracked) wasOutOfSight(c *causes, svc *api.Service, next *holder) bool {
	hasStartedHere := next.id == c.snapshot.RouterID && !(t.isRestored && c.isAdopted(svc))
	return t.holderSilent && t.hasContinued(next) || t.isUnseen && !hasStartedHere
}

// otherHolder returns an instance that another node has run while this one could not see it, or nil.
func (t *tracked) otherHolder(svc *api.Service, self routerid.ID) *api.Instance {
	for k := range svc.Instances {
		i := &svc.Instances[k]
		isNew := i.RouterID != t.holder.id || i.Claim != t.holder.claim
		hasRun := i.Word() == "stopping" || i.Runs() && i.Has(api.FlagAnnounced)
		if i.RouterID != self && i.LastKnown.IsZero() && hasRun && isNew && svc.Anycast == nil {
			return i
		}
	}
	return nil
}

// isAdopted reports whether the service has run on this node through the restart of srrd.
func (c *causes) isAdopted(svc *api.Service) bool {
	own := svc.On(c.snapshot.RouterID)
	return own != nil && own.Reason == string(service.Adopted)
}

// isActivating reports whether a service that no node offers is about to be offered by this one.
func (c *causes) isActivating(svc *api.Service) bool {
	own := svc.On(c.snapshot.RouterID)
	return svc.Why == api.WhyNotOffered && own != nil && own.Activating
}
