package daemontest

import (
	"slices"
	"time"

	"srr/internal/platform/platformtest"
)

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
	// outlastsOtherMoves means that neither a planned move nor the end of a split brain spends it.
	outlastsOtherMoves bool
}

type reasonKey struct {
	*reason
	server *member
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
		name:     "a lease that too few voters have stored",
		citation: citation{"strict.md", "the voter renews leases but grants no new one"},
		holds: func(j *judge, o *observed, m *member) bool {
			hasGranted := func(voter *member) bool {
				return j.isUp(voter) && !j.anyStep(func(s *step) bool {
					cannotWrite := s.is("disk-hang", "disk-full") && s.hits(voter) && s.isOutstanding()
					return cannotWrite && s.beganAt.Before(o.ran.of(m).began)
				})
			}
			return o.strict && j.hasMajority(m, j.isUp) && !j.hasMajority(m, hasGranted)
		},
	},
	{
		name:     "a peer that has failed in the race",
		citation: citation{"strict.md", "A server fails while the two are bidding. | The other one may have to wait for its return"},
		holds:    func(j *judge, o *observed, m *member) bool { return o.strict && j.awaitsFailedBidder(m) },
	},
	{
		name:     "a late change to strict",
		citation: citation{"operating.md", "can still run twice in a partition until that restart"},
		holds: func(_ *judge, o *observed, m *member) bool {
			hasLease := func(start platformtest.Event) bool { return start.Guarded && start.Host != m.Host }
			lacksLease := func(start platformtest.Event) bool { return !start.Guarded && start.Host == m.Host }
			return slices.ContainsFunc(o.programs, hasLease) && slices.ContainsFunc(o.programs, lacksLease)
		},
	},
	betterPath,
	{
		name:     "a lost carrier, before the standby's dead port is detected",
		citation: citation{"lan.md", "they detect this in 2 to 3 s plus the tolerance"},
		holds: func(j *judge, _ *observed, m *member) bool {
			isUndetected := func(s *step) bool {
				return s.is("dead-port") && !s.hits(m) && time.Since(s.beganAt) < portLoss(j.site.Features)
			}
			return j.hasFault(m, "link-down") && j.anyStep(isUndetected)
		},
	},
	{
		name:     "a doubt",
		citation: citation{"addresses.md", "A doubt only hands a service to a node that is better off now"},
		holds: func(j *judge, _ *observed, m *member) bool {
			isTested := j.site.Routed && !j.site.RoutingCheck // on a LAN, a client needs the gateway that is tested
			return isTested && j.hosts[m].noGateway.hasCounted(j.site.Tolerance) && j.anyOther(m, j.reachesGateway)
		},
	},
	{
		name:     "a route that only another server still has",
		citation: citation{"addresses.md", "A doubt only hands a service to a node that is better off now"},
		holds: func(j *judge, _ *observed, m *member) bool {
			hasLostRoute := j.anyStep(func(s *step) bool { return s.is("temporary-route") && s.hits(m) && !s.isOutstanding() })
			return hasLostRoute && j.anyOther(m, func(other *member) bool { return j.hasFault(other, "temporary-route") })
		},
	},
	{
		name:     "a fault, where another server has only a doubt",
		citation: citation{"addresses.md", "and its services move to a node without one"},
		holds: func(j *judge, _ *observed, m *member) bool {
			mayBeReached := func(other *member) bool { return j.isUp(other) && j.hasOnlyDoubt(other) && !j.hasNoRoute(other) }
			return j.site.Routed && j.hasNoRoute(m) && j.anyOther(m, mayBeReached)
		},
	},
	{
		name:     "an expired address",
		citation: citation{"placement.md", "which adopts them if their addresses have not expired"},
		holds: func(j *judge, o *observed, m *member) bool {
			down := j.hosts[m].down
			lifetime := addressExpiry(j.site.Features) - renewalInterval
			isWithdrawn := o.withdrawnAt.After(o.reachedAt) && !m.Host.Announces(o.address)
			wasNotRenewed := isWithdrawn && (down.last.Sub(o.withdrawnAt) >= lifetime || j.had(o, m, reconnectTime, "stall-all"))
			return down.hasCounted(lifetime) || down.heldWithin(reconnectTime) && wasNotRenewed
		},
	},
	{
		name:     "a hung disk",
		citation: citation{"strict.md", "The disk of `paths.state` hangs on its node. | It fails over if"},
		holds: func(j *judge, o *observed, m *member) bool {
			return o.strict && j.had(o, m, overhead, "disk-hang") && j.anyOther(m, j.canWrite)
		},
		outlastsOtherMoves: true,
	},
	{
		name:     "the end of a split brain",
		citation: citation{"strict.md", "One node keeps the service, as a rule the one that clients reach"},
		holds:    (*judge).isUndecidableSplit,
		repeats:  true,
	},
	{
		name:     "a former holder in maintenance mode",
		citation: citation{"placement.md", "Is in maintenance mode, and the service works there"},
		holds: func(j *judge, o *observed, m *member) bool {
			lasts := pathRepair + j.site.drainTime(o.service)
			return j.anyOther(m, func(former *member) bool {
				ran := o.ran.of(former)
				hasCutOffItsHolder := func(cut *step) bool {
					hasJustEnded := cut.is("link-down", "dead-port") && cut.hits(former) && cut.lastedWithin(lasts)
					return hasJustEnded && ran.began.Before(cut.beganAt.Add(overhead)) && ran.last.After(cut.beganAt)
				}
				return j.had(o, former, lasts, "maintenance") && j.anyStep(hasCutOffItsHolder)
			})
		},
	},
	{
		name:     "the end of a split LAN",
		citation: citation{"lan.md", "withdraws the address when the split ends"},
		holds: func(j *judge, o *observed, m *member) bool {
			wasCutOff := func(other *member) bool {
				noPath := j.hosts[other].noPath.of(j.site.nearestClient())
				return !noPath.holds && noPath.hasCounted(shortestFault(j.site.Features))
			}
			return o.isProxy() && j.site.Redundant && o.split.announced.heldWithin(overhead) && j.anyOther(m, wasCutOff)
		},
	},
	{
		name:     "a trial move",
		citation: citation{"addresses.md", "The service moves to a standby, and returns if it is silent there, too"},
		holds: func(j *judge, o *observed, m *member) bool {
			isFiltered := j.had(o, m, probeInterval+pingTimeout+requestInterval, "filter-pings")
			isSilent := isFiltered || j.hosts[m].noPath.of(j.site.clients[0]).hasCounted(0)
			return j.site.Routed && !o.strict && isSilent
		},
		outlastsOtherMoves: true,
	},
	{
		name:     "a takeover during a stall",
		citation: citation{"timers.md", "Another node took it over. | The stalled node stops it."},
		holds: func(j *judge, o *observed, m *member) bool {
			hasTakenOver := func(other *member) bool { return other.Host.Announces(o.address) }
			return j.had(o, m, reconnectTime, "pause") && !m.Host.Announces(o.address) && j.anyOther(m, hasTakenOver)
		},
	},
	{
		name:     "the return from a planned move",
		citation: citation{"addresses.md", "an address is silent that was not silent on the former node"},
		holds: func(j *judge, o *observed, _ *member) bool {
			return j.anyStep(func(s *step) bool {
				isNear := func(move time.Time) bool { return s.beganAt.Sub(move).Abs() < trialMove(j.site.Features) }
				metMove := isNear(o.plannedAt) || j.anyStep(func(exit *step) bool { // srrd drains its node first
					return exit.is("stop-srrd") && !exit.isOutstanding() && isNear(exit.beganAt)
				})
				return s.is("filter-pings") && s.lastedWithin(reconnectTime) && metMove
			})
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
	evacuation,
	{
		name:     "a move",
		citation: citation{"placement.md", "Was named in `srrctl move`"},
		holds: func(j *judge, o *observed, m *member) bool {
			lasts := overhead + j.site.drainTime(o.service) // An unmove does not cancel a move that has begun.
			return j.anyOther(m, func(target *member) bool { return j.had(o, target, lasts, "move") })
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
	changedDefinition,
	failback,
}

var evacuation = &reason{
	name:     "a drain",
	citation: citation{"placement.md", "is caused by `srrctl move`, `srrctl drain`, `srrctl shutdown`"},
	holds: func(j *judge, o *observed, m *member) bool { // An undrain does not cancel a move that has begun.
		return j.had(o, m, overhead+j.site.drainTime(o.service), evacuations...)
	},
	isPlanned: true,
}

var changedDefinition = &reason{
	name:      "a change",
	citation:  citation{"operating.md", "The active node then restarts the service once"},
	holds:     func(_ *judge, o *observed, _ *member) bool { return o.outdated },
	isPlanned: true,
	target:    inPlace,
}

var failback = &reason{
	name:     "a failback",
	citation: citation{"placement.md", "takes it back soon after it has rejoined"},
	holds: func(j *judge, o *observed, m *member) bool {
		preferred := j.site.servers[0]
		isOverruled := j.isInForce(o, preferred, "drain", "drain-for-reboot") || j.isInForce(o, m, "move")
		return j.site.Preferred && m != preferred && !j.hosts[preferred].down.hasHeldFor(overhead) && !isOverruled
	},
	isPlanned: true,
	target:    func(j *judge, _ *member) *member { return j.site.servers[0] },
}

var betterPath = &reason{
	name:     "a better path",
	citation: citation{"addresses.md", "If no node is better off, the services stay"},
	holds: func(j *judge, _ *observed, m *member) bool {
		h := j.hosts[m]
		shortest := shortestFault(j.site.Features)
		isStillCutOff := h.worseOff.holds && h.noPath.of(j.site.clients[0]).hasHeldFor(shortest)
		return isStillCutOff || h.worseOff.hasCounted(shortest)
	},
}

// renewalInterval is how much of its lifetime an address may have used when srrd falls silent.
const renewalInterval = 2 * time.Second

func inPlace(_ *judge, from *member) *member { return from }

// hasLostLease reports whether a server has lacked a quorum for too long, or has lost the race for the storage witness.
func (j *judge) hasLostLease(m *member) bool {
	hasLostRace := j.race.winner != nil && j.race.winner != m && !j.race.isWrong
	noRoute := j.contact(m, j.site.otherServer(m)).noRoute
	isApart := j.site.Voters == StorageWitness && noRoute.hasCounted(leaseLapse(j.site.Features))
	hasSoleDoubt := j.hasLostGateway(m) && j.reachesGateway(j.site.otherServer(m))
	letsPeerBid := j.hosts[m].worseOff.heldWithin(reconnectTime) || hasSoleDoubt
	isLosingRace := isApart && j.race.winner == nil && letsPeerBid
	bidsTooLate := isApart && leaseLength(j.site.Features) == shortLease && j.hasFault(m, "disk-slow") // both take 2 s
	return hasLostRace || isLosingRace || bidsTooLate || j.hosts[m].lapsed.heldWithin(reconnectTime)
}

// awaitsFailedBidder reports whether a server without its gateway has left the race for the storage witness to a peer
// that still had its own, and that has just failed.
func (j *judge) awaitsFailedBidder(m *member) bool {
	if j.site.Voters != StorageWitness || j.race.winner != nil {
		return false
	}
	other := j.site.otherServer(m)
	apart := j.contact(m, other).noRoute
	peer := j.hosts[other]
	hasFailedInRace := peer.down.began.After(apart.began) && time.Since(peer.down.began) < leaseLength(j.site.Features)
	wasBetterOff := j.hasLostGateway(m) && peer.noGateway.began.After(apart.began)
	return apart.hasCounted(leaseLapse(j.site.Features)) && hasFailedInRace && wasBetterOff
}
