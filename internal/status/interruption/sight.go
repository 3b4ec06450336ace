package interruption

import (
	"cmp"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/service"
	"srr/internal/status/diagnosis"
)

// sight is whether this node can tell that a service is down.
type sight struct {
	isRestored   bool // see api.Interruption
	wasElsewhere bool // it is restored, and another node was serving
	mayBePlanned bool // see api.Interruption
	wasOutage    bool // see api.Interruption
	isUnseen     bool // this node was off, cut off or without quorum, and has seen no start since
	isUncertain  bool // see api.Interruption
	holderSilent bool // the holder's host responds, but its srrd has reported no stop
	holderLost   bool // the holder could not be reached when the interruption began
	isUnclear    bool // in the last snapshot, a reachable node may have run it
	// unknownSince is the last sign of service before this node lost sight of it; zero: it has not.
	unknownSince time.Time
	// probers are the standbys whose probes were the only evidence when the interruption began.
	probers []routerid.ID
	// hidden are the nodes that could not be reached, and have not been seen without the service since.
	hidden []routerid.ID
}

// noteBeginning dates an interruption that has just been noticed.
func (t *tracked) noteBeginning(c *causes, svc *api.Service) {
	t.began = t.lastSign(c, svc)
	isUnordered := t.isOutage || t.cause.rank > rankPlanned
	unknownSince := cmp.Or(t.unknownSince, t.stalledSince(c))
	if isUnordered && !unknownSince.IsZero() && t.began.Sub(unknownSince) >= shortestOutage {
		t.began = unknownSince
		t.isUncertain = true
	}
	if svc.Served.Cause != api.CauseNoAnswer {
		return
	}
	for _, i := range svc.Select(func(i *api.Instance) bool { return i.ProbeResults.Silent != medium.Probes{} }) {
		t.probers = append(t.probers, i.RouterID)
	}
}

// stalledSince returns the beginning of a stall of this node after which it has found its own service down; otherwise zero.
func (t *tracked) stalledSince(c *causes) time.Time {
	began, ended := c.facts.LastStall()
	wasServedHere := t.holder.id == c.snapshot.RouterID && t.servedSince.Before(began)
	if wasServedHere && t.began.Sub(ended) < shortestOutage {
		return began
	}
	return time.Time{}
}

// reviewProbes corrects an interruption that the probes have found before its cause was detected.
func (t *tracked) reviewProbes(c *causes, svc *api.Service) {
	hasPath := func(id routerid.ID) bool {
		i := svc.On(id)
		return !c.isBlind && i != nil && i.LastKnown.IsZero() && !i.Has(api.FlagUnreached) && !i.Has(api.FlagDoubted)
	}
	switch n := c.nodes[t.holder.id]; {
	case len(t.probers) == 0:
	case !slices.ContainsFunc(t.probers, hasPath):
		t.isUncertain = true
	case n != nil && n.State == api.NodeDown && !t.isWritten:
		t.holderLost = true
		if heard := c.facts.LastResponse(svc.Name, t.holder.id); heard.After(t.began) && heard.Before(t.noticed) {
			t.began = heard
		}
	}
}

func (t *tracked) noteHidden(c *causes, svc *api.Service) {
	for _, id := range c.unheard {
		if !slices.Contains(t.hidden, id) {
			t.hidden = append(t.hidden, id)
		}
	}
	for k := range svc.Instances {
		i := &svc.Instances[k]
		switch at := slices.Index(t.hidden, i.RouterID); {
		case at < 0 && !i.LastKnown.IsZero():
			t.hidden = append(t.hidden, i.RouterID)
		case at >= 0 && i.LastKnown.IsZero() && i.State != service.Started.String():
			t.hidden = slices.Delete(t.hidden, at, at+1)
		}
	}
}

// hasMissedEnd reports whether next may have served for some time before this node could see that.
func (t *tracked) hasMissedEnd(next *holder) bool {
	return t.isOpen() && (t.isUnclear || slices.Contains(t.hidden, next.id))
}

func (t *tracked) noteSight(c *causes, svc *api.Service) {
	lacksSight := c.isBlind || svc.Why == api.WhyNoQuorum
	isStarting := svc.Why == api.WhyChanging || svc.Runs == api.Running && svc.Served.Answer == api.AnswerNo
	isAdopted := t.isRestored && c.isAdopted(svc)
	t.isUnseen = lacksSight || t.isUnseen && (!isStarting || isAdopted)
	n, old := c.nodes[t.holder.id], svc.On(t.holder.id)
	if !t.isOpen() {
		isOwn := t.holder.id == c.snapshot.RouterID
		mayStillServe := n != nil && n.State == api.NodeSilent && t.cause.rank == rankFault
		t.isUncertain = !isOwn && (t.isUnseen || mayStillServe || svc.Why == api.WhyNotHeard)
		t.holderLost = n != nil && n.State == api.NodeDown
	}
	if svc.Runs == api.NotKnown && t.unknownSince.IsZero() && !t.servedSince.IsZero() {
		t.unknownSince = t.lastSign(c, svc)
	} else if svc.Runs == api.Running && svc.Served.Answer != api.AnswerNo {
		t.unknownSince = time.Time{}
	}
	t.isUnclear = svc.Why == api.WhyUnclear
	t.noteHidden(c, svc)
	isUnreached := old != nil && old.Runs() && old.Has(api.FlagUnreached)
	mayBeReplaced := isUnreached && (len(t.hidden) > 0 || diagnosis.Isolation(c.snapshot) != "")
	t.isUncertain = t.isUncertain || mayBeReplaced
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
// So may one whose lease no other node has obtained.
func (t *tracked) noteReturn(svc *api.Service, next *holder) {
	if t.holderLost {
		t.isUncertain = t.hasContinued(next) || t.hasMissedEnd(next) || svc.Strict()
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
		isHandingOver := i.Word() == "stopping" && !t.isUnclear
		hasRun := isHandingOver || i.Runs() && i.Has(api.FlagAnnounced)
		if i.RouterID != self && i.LastKnown.IsZero() && hasRun && isNew && svc.Anycast == nil {
			return i
		}
	}
	return nil
}

// isAdopted reports whether the service has run on this node through the restart of srrd, and still works.
func (c *causes) isAdopted(svc *api.Service) bool {
	own := svc.On(c.snapshot.RouterID)
	return own != nil && own.Reason == string(service.Adopted) && !own.Evidence.Disrupted
}

// isActivating reports whether a service that no node offers is about to be offered by this one.
func (c *causes) isActivating(svc *api.Service) bool {
	own := svc.On(c.snapshot.RouterID)
	return svc.Why == api.WhyNotOffered && own != nil && own.Activating
}

// awaitsHolder reports whether a restored interruption is no news yet, because a silent node may still run the service.
// An address that does not respond disproves that, unless the operator may have stopped it.
func (t *tracked) awaitsHolder(c *causes, svc *api.Service) bool {
	mayStillRunThere := t.wasElsewhere && !c.hasLostAddress(svc)
	return t.isUnseen && svc.Why == api.WhyUnclear && (mayStillRunThere || t.mayBePlanned)
}

// hasLostAddress reports whether an address of the service no longer responds to this node's probes.
func (c *causes) hasLostAddress(svc *api.Service) bool {
	own := svc.On(c.snapshot.RouterID)
	return own != nil && own.ProbeResults.Lost() != 0
}
