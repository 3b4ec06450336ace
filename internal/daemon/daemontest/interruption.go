package daemontest

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/platform/platformtest"
)

// This file judges the rule Interrupted.

// reason is a condition under which the manual lets SRR give up a working service on a server. Between two steps it counts
// once for each server.
type reason struct {
	name string
	citation
	holds func(j *judge, o *observed, m *member) bool
	// isPlanned means that SRR could have waited, so that the outage must not exceed a stop and a start.
	isPlanned bool
	// repeats means that it counts for as long as it holds.
	repeats bool
	// target returns the server on which the service must continue; nil: any.
	target func(j *judge, from *member) *member
}

type reasonKey struct {
	*reason
	server *member
}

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

var reasons = []*reason{
	{
		name:     "a stop",
		citation: citation{"operating.md", "Stop the service; start it again"},
		holds:    func(_ *judge, o *observed, m *member) bool { return o.stoppedOn[m] },
	},
	{
		name:     "the exit of srrd",
		citation: citation{"operating.md", "They move to other nodes, or stop if no other node can run them"},
		holds:    func(j *judge, _ *observed, m *member) bool { return j.hasFault(m, "stop-srrd") },
	},
	{
		name:     "the end of its lease",
		citation: citation{"strict.md", "A node that cannot renew its lease ends the service itself"},
		holds: func(j *judge, o *observed, m *member) bool {
			return (o.strict || o.outdated) && j.hasLostLease(m)
		},
	},
	{
		name:     "a better path",
		citation: citation{"addresses.md", "If no node is better off, the services stay"},
		holds: func(j *judge, _ *observed, m *member) bool {
			h := j.hosts[m]
			shortest := shortestFault(j.site.Features)
			isStillCutOff := h.worseOff.holds && h.noPath.of(j.site.clients[0]).hasHeldFor(shortest)
			return isStillCutOff || h.worseOff.hasCounted(shortest)
		},
	},
	{
		name:     "an expired address",
		citation: citation{"placement.md", "which adopts them if their addresses have not expired"},
		holds: func(j *judge, _ *observed, m *member) bool {
			return j.hosts[m].down.hasCounted(addressExpiry(j.site.Features) - renewalInterval)
		},
	},
	{
		name:     "a hung disk",
		citation: citation{"strict.md", "The disk of `paths.state` hangs on its node. | It fails over if"},
		holds: func(j *judge, o *observed, m *member) bool {
			return o.strict && j.had(o, m, overhead, "disk-hang") && j.anyOther(m, j.canWrite)
		},
	},
	{
		name:     "the end of a split brain",
		citation: citation{"strict.md", "One node keeps the service, as a rule the one that clients reach"},
		holds:    func(j *judge, o *observed, _ *member) bool { return j.isUndecidableSplit(o) },
		repeats:  true,
	},
	{
		name:     "the end of a split LAN",
		citation: citation{"lan.md", "withdraws the address when the split ends"},
		holds: func(j *judge, o *observed, m *member) bool {
			wasCutOff := func(other *member) bool { return j.hosts[other].worseOff.heldWithin(reconnectTime) }
			return o.isProxy() && j.site.Redundant && o.split.announced.heldWithin(overhead) && j.anyOther(m, wasCutOff)
		},
	},
	{
		name:     "a trial move",
		citation: citation{"addresses.md", "The service moves to a standby, and returns if it is silent there, too"},
		holds: func(j *judge, o *observed, m *member) bool {
			isSilent := j.had(o, m, reconnectTime, "filter-pings") || j.hosts[m].noPath.of(j.site.clients[0]).hasCounted(0)
			return j.site.Routed && !o.strict && isSilent
		},
	},
	{
		name:     "a failed check",
		citation: citation{"placement.md", "or the check reports *down* `fall` times in a row"},
		holds: func(j *judge, o *observed, m *member) bool {
			return j.had(o, m, firstRetry, "false-alarm", "wrong", "wrong-everywhere")
		},
		isPlanned: true,
		repeats:   true,
	},
	{
		name:     "a drain",
		citation: citation{"placement.md", "is caused by `srrctl move`, `srrctl drain`, `srrctl shutdown`"},
		holds: func(j *judge, o *observed, m *member) bool {
			return j.had(o, m, overhead, "drain", "shutdown", "remove-node")
		},
		isPlanned: true,
	},
	{
		name:     "a move",
		citation: citation{"placement.md", "Was named in `srrctl move`"},
		holds: func(j *judge, o *observed, m *member) bool {
			return j.anyOther(m, func(target *member) bool { return j.had(o, target, overhead, "move") })
		},
		isPlanned: true,
	},
	{
		name:     "a restart",
		citation: citation{"operating.md", "Restart it in place"},
		holds: func(j *judge, o *observed, _ *member) bool {
			return j.anyServer(func(m *member) bool { return j.had(o, m, overhead, "restart") })
		},
		isPlanned: true,
		target:    inPlace,
	},
	{
		name:      "a change",
		citation:  citation{"operating.md", "The active node then restarts the service once"},
		holds:     func(_ *judge, o *observed, _ *member) bool { return o.outdated },
		isPlanned: true,
		target:    inPlace,
	},
	{
		name:     "a failback",
		citation: citation{"placement.md", "takes it back soon after it has rejoined"},
		holds: func(j *judge, o *observed, m *member) bool {
			preferred := j.site.servers[0]
			isOverruled := j.isInForce(o, preferred, "drain") || j.isInForce(o, m, "move")
			return j.site.Preferred && m != preferred && !j.hosts[preferred].down.hasHeldFor(overhead) && !isOverruled
		},
		isPlanned: true,
		target:    func(j *judge, _ *member) *member { return j.site.servers[0] },
	},
}

// renewalInterval is how much of its lifetime an address may have used when srrd falls silent.
const renewalInterval = 2 * time.Second

func inPlace(_ *judge, from *member) *member { return from }

// hasLostLease reports whether a server has lacked a quorum for too long, or has lost the race for the storage witness.
func (j *judge) hasLostLease(m *member) bool {
	hasLostRace := j.race.winner != nil && j.race.winner != m && !j.race.isWrong
	isApart := j.site.Voters == StorageWitness && j.contact(m, j.site.otherServer(m)).noRoute.hasCounted(leaseLapse(j.site.Features))
	isLosingRace := isApart && j.race.winner == nil && j.hosts[m].worseOff.heldWithin(reconnectTime)
	return hasLostRace || isLosingRace || j.hosts[m].noQuorum.hasCounted(leaseLapse(j.site.Features))
}

// checkLoss judges the end of a program or of an address.
func (j *judge) checkLoss(o *observed, e platformtest.Event) {
	if o.holder == nil || o.holder.Host != e.Host {
		return
	}
	host := j.hosts[o.holder]
	hasExpired := e.Detail == platformtest.ByExpiry && host.silent.hasCounted(j.site.Tolerance)
	isUnreached := e.Kind == platformtest.Withdrawn && j.clientsOf(o.holder) == 0
	switch {
	case e.Detail == platformtest.ByCrash, e.Detail == platformtest.ByPowerCut:
		o.holder = nil
	case hasExpired, isUnreached: // The program still works.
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
	if !j.contact(by, o.holder).unheard.hasCounted(shortestFault(j.site.Features)) {
		j.interrupt(o, by.name+" has taken the clients from "+o.holder.name)
	}
}

// interrupt spends all reasons that apply, so that they do not accumulate.
func (j *judge) interrupt(o *observed, cause string) {
	for _, r := range reasons {
		key := reasonKey{reason: r, server: o.holder}
		if o.spent[key] || !r.holds(j, o, o.holder) {
			continue
		}
		o.spent[key] = !r.repeats
		isFirst := o.handover == nil
		if isFirst {
			j.site.logf("%s gives %s up for %s", o.holder.name, o.id, r.name)
			o.handover = &handover{from: o.holder, at: time.Now(), reason: r, wasReached: j.clientsOf(o.holder) > 0}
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
		isLatent := s.isLatent || s.is("session-down") && !j.site.RoutingCheck
		if s.is("false-alarm") && s.node == h.from {
			isLatent = false
		}
		if s.is("preflight-fails") { // It only warns, unless the node is to leave.
			isLatent = !j.had(o, h.from, time.Since(h.at), "shutdown", "remove-node") || h.at.Sub(s.beganAt) < preflightInterval
		}
		isUndetected := s.isFault() && s.beganAt.Add(s.detection(j.site.Features)+requestInterval).After(h.at)
		isLaterCommand := s.lacks != nil && s.beganAt.After(h.at)
		return s.concerns(o) && s.lastedUntil(h.at) && (isLatent || isUndetected || isLaterCommand)
	}
	return h.reason.isPlanned && h.wasReached && !j.anyStep(isSurprise)
}

// checkArrival judges where a service has continued after a handover.
func (j *judge) checkArrival(o *observed, at *member) {
	h := o.handover
	if h == nil || h.reason.target == nil || !h.isSoleReason || !j.isAsPlanned(o) {
		return
	}
	if want := h.reason.target(j, h.from); at != want {
		j.violate(Interrupted, o.id, fmt.Sprintf("it runs on %s after %s, want %s", at.name, h.reason.name, want.name))
	}
}
