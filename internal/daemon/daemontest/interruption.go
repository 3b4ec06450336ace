package daemontest

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/platform/platformtest"
)

// This file judges the rule Interrupted.

// handover is an interruption by SRR, until a client is served again.
type handover struct {
	from   *member
	at     time.Time
	reason *reason
	// isSoleReason means that no other one has applied.
	isSoleReason bool
	wasReached   bool // by a client
}

// isGivenUpFor reports whether SRR has interrupted a service for one of the reasons, and no client has reached it since.
func (o *observed) isGivenUpFor(names ...string) bool {
	return o.handover != nil && slices.Contains(names, o.handover.reason.name)
}

// checkLoss judges the end of a program or of an address.
func (j *judge) checkLoss(o *observed, e platformtest.Event) {
	if o.holder == nil || o.holder.Host != e.Host {
		return
	}
	host := j.hosts[o.holder]
	hasExpired := e.Detail == platformtest.ByExpiry && host.silent.hasCounted(addressExpiry(j.site.Features)-renewalInterval)
	isUnreached := e.Kind == platformtest.Withdrawn && j.clientsOf(o.holder) == 0
	switch {
	case e.Detail == platformtest.ByCrash, e.Detail == platformtest.ByPowerCut:
		o.holder = nil
	case hasExpired, isUnreached: // The program still works.
		o.withdrawnAt = e.At
	default:
		j.interrupt(o, e.String())
	}
}

// noteHolder follows the server that a client reaches; nil if there is none.
func (j *judge) noteHolder(o *observed, reached *member) {
	switch {
	case reached != nil:
		j.checkTakeover(o, reached)
		j.checkArrival(o, reached)
		o.holder = reached
		o.reachedAt = time.Now()
		o.handover = nil
	case o.holder == nil:
	case !o.worksOn(o.holder.Host) && j.had(o, o.holder, overhead, "hang", "wrong", "wrong-everywhere"):
		o.holder = nil
	}
}

// checkTakeover judges a server that has drawn the clients away from a working holder, which it may in a partition.
func (j *judge) checkTakeover(o *observed, by *member) {
	if o.holder == nil || o.holder == by {
		return
	}
	if !j.contact(by, o.holder).apart.heldWithin(time.Since(o.reachedAt) + reconnectTime) {
		j.interrupt(o, by.name+" has taken the clients from "+o.holder.name)
	}
}

// interrupt spends all reasons that apply, so that they do not accumulate.
func (j *judge) interrupt(o *observed, cause string) {
	applies := func(r *reason) bool {
		return !o.spent[reasonKey{reason: r, server: o.holder}] && r.holds(j, o, o.holder)
	}
	isPlanned := slices.ContainsFunc(reasons, func(r *reason) bool { return r.isPlanned && applies(r) })
	endsSplit := j.isUndecidableSplit(o, o.holder)
	for _, r := range reasons {
		if !applies(r) {
			continue
		}
		remains := r.repeats || r.outlastsOtherMoves && (isPlanned || endsSplit)
		o.spent[reasonKey{reason: r, server: o.holder}] = !remains
		if r.isPlanned {
			o.plannedAt = time.Now()
		}
		isFirst := o.handover == nil
		if isFirst {
			j.site.logf("%s gives %s up for %s", o.holder.name, o.id, r.name)
			wasReached := j.clientsOf(o.holder) > 0 && !o.withdrawnAt.After(o.reachedAt)
			o.handover = &handover{from: o.holder, at: time.Now(), reason: r, wasReached: wasReached}
		}
		o.handover.isSoleReason = isFirst
	}
	if o.handover == nil {
		j.violate(Interrupted, o.id, cause+", want no interruption without a reason that the manual states")
	}
	o.holder = nil
}

// isAsPlanned reports whether a handover is voluntary, and has met nothing that the cluster could not foresee.
func (j *judge) isAsPlanned(o *observed) bool {
	h := o.handover
	isSurprise := func(s *step) bool {
		isUndetected := s.isFault() && s.beganAt.Add(s.detection(j.site.Features)+requestInterval).After(h.at)
		isCommand := s.lacks != nil || s.is("maintenance")
		isStopAtOnce := s.is("stop") && s.beganAt.Equal(h.at) // the judge looks just before each step
		isLaterCommand := isCommand && s.beganAt.After(h.at) || isStopAtOnce
		return s.concerns(o) && s.lastedUntil(h.at) && (isUndetected || isLaterCommand || j.showsOnlyInAttempt(s, o))
	}
	return h.reason.isPlanned && h.wasReached && !j.anyStep(isSurprise)
}

// showsOnlyInAttempt reports whether the current handover may run into a fault; see "The preflight" in docs/checks.md.
func (j *judge) showsOnlyInAttempt(s *step, o *observed) bool {
	switch h := o.handover; s.name {
	case "session-down":
		return !j.site.RoutingCheck
	case "no-default-route", "dead-port", "rack-uplink-down", "gateway-down":
		return s.node != h.from && j.hasOnlyDoubt(s.node) && h.reason != failback
	case "false-alarm":
		return s.node != h.from
	case "disk-full": // The voters grant a test lease before a move.
		return h.reason.repeats || h.reason.name == "a restart"
	case "preflight-fails": // It only warns, unless the service could not return.
		isFinal := j.had(o, h.from, time.Since(h.at), departures...)
		return !isFinal || h.at.Sub(s.beganAt) < preflightInterval
	}
	return s.isLatent
}

// checkArrival judges where a service has continued after a handover.
func (j *judge) checkArrival(o *observed, at *member) {
	h := o.handover
	if o.isGivenUpFor("a restart", "a change", "the end of its lease") && at == h.from { // A failback is still to come.
		delete(o.spent, reasonKey{reason: failback, server: at})
	}
	mustLeave := o.isGivenUpFor("a drain", "a better path") && at == h.from
	hasRestarted := mustLeave && (j.had(o, at, time.Since(h.at)+overhead, "restart") || o.spent[reasonKey{changedDefinition, at}])
	if hasRestarted { // The move is still to come.
		delete(o.spent, reasonKey{reason: h.reason, server: at})
	}
	if o.isGivenUpFor("the end of a split LAN") { // The other server has only announced it, so the move is still to come.
		delete(o.spent, reasonKey{reason: betterPath, server: at})
	}
	if o.isGivenUpFor("a restart") && o.outdated { // The change has not reached that server yet.
		delete(o.spent, reasonKey{reason: changedDefinition, server: at})
	}
	if h == nil || h.reason.target == nil || !h.isSoleReason || !j.isAsPlanned(o) {
		return
	}
	if want := h.reason.target(j, h.from); at != want {
		j.violate(Interrupted, o.id, fmt.Sprintf("it runs on %s after %s, want %s", at.name, h.reason.name, want.name))
	}
}
