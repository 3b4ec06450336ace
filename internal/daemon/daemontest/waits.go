package daemontest

import (
	"slices"
	"time"
)

// wait is an exception to the rule Unserved: a condition under which the manual does not let a server start a service.
type wait struct {
	citation
	holds func(j *judge, o *observed, m *member) bool
	// lingers is how long the server may take to notice its end.
	lingers time.Duration
}

type waitKey struct {
	*wait
	server *member
}

// noteWaits reports whether any wait applies to a server.
func (j *judge) noteWaits(o *observed, m *member) (mayWait bool) {
	for _, w := range waits {
		p := o.waits.of(waitKey{wait: w, server: m})
		p.note(w.holds(j, o, m))
		mayWait = mayWait || p.heldWithin(w.lingers)
	}
	return mayWait
}

var waits = slices.Concat(waitsForNodes, waitsForLeases, waitsForPrograms)

var waitsForNodes = []*wait{
	{
		citation: citation{"placement.md", "It starts nothing until it has heard the other nodes"},
		holds:    func(j *judge, _ *observed, m *member) bool { return j.isJoining(m) },
	},
	{
		citation: citation{"strict.md", "clients reach the instance on their side"},
		holds: func(j *judge, o *observed, m *member) bool {
			return !o.strict && j.anyOther(m, func(other *member) bool {
				isReached := other.Host.Announces(o.address) && j.clientsOf(other) > 0
				return isReached && j.isUp(other) && j.contact(m, other).unseen.holds
			})
		},
		lingers: reconnectTime,
	},
	{
		citation: citation{"operating.md", "It first waits for [`join.alone-after`]"},
		holds: func(j *judge, o *observed, m *member) bool {
			lacksLink := !j.reachesGateway(m) || j.hasFault(m, "management-down", "management-off")
			isCautious := o.strict || lacksLink
			return j.site.Shared && isCautious && j.hosts[m].down.heldWithin(aloneAfter) && j.hearsNoPeer(m)
		},
		lingers: joinTime,
	},
	{
		citation: citation{"placement.md", "It starts nothing, with an [exception for virtual IPs]"},
		holds: func(j *judge, o *observed, m *member) bool {
			return j.site.Routed && !o.runsOn(m.Host) && j.hosts[m].isolated.holds
		},
		lingers: reconnectTime,
	},
	{
		citation: citation{"lan.md", "A node that reaches no peer keeps each address whose own path works"},
		holds: func(j *judge, o *observed, m *member) bool {
			hasWithdrawn := o.withdrawnAt.After(o.reachedAt) && !m.Host.Announces(o.address)
			return j.site.Routed && hasWithdrawn && j.hosts[m].isolated.holds
		},
		lingers: reconnectTime,
	},
	{
		citation: citation{"lan.md", "It may also be isolated, so it starts no group with a resource"},
		holds: func(j *judge, o *observed, m *member) bool {
			return o.inGroup && !o.strict && !o.runsOn(m.Host) && j.hosts[m].isolated.holds
		},
		lingers: reconnectTime,
	},
	{
		citation: citation{"placement.md", "When srrd is back, when the host becomes unreachable, or when you [confirm]"},
		holds: func(j *judge, o *observed, m *member) bool {
			return o.inGroup && !o.strict && j.anyOther(m, func(other *member) bool { return j.isSilentHolder(o, m, other) })
		},
		lingers: joinTime,
	},
	{
		citation: citation{"placement.md", "`dead-after: 0` is the default with `release: verified`"},
		holds: func(j *judge, o *observed, m *member) bool {
			wasStrictThere := func(s *step) bool {
				return s.is("edit-exclusion") && s.concerns(o) && j.anyOther(m, func(other *member) bool {
					return j.isSilentHolder(o, m, other) && s.lastedUntil(j.hosts[other].silent.began)
				})
			}
			return !o.strict && j.anyStep(wasStrictThere)
		},
		lingers: joinTime,
	},
	{
		citation: citation{"timers.md", "A repaired default route, gateway or `routing.check` is usable again"},
		holds: func(j *judge, o *observed, m *member) bool {
			mayRankFirst := func(other *member) bool {
				hasJustReturned := !j.hasFault(other, "short-outage") && j.had(o, other, pathRepair, "short-outage")
				return hasJustReturned && !o.ran.of(other).heldWithin(pathRepair) && j.isUp(other)
			}
			return j.site.RoutingCheck && j.anyOther(m, mayRankFirst)
		},
	},
	{
		citation: citation{"timers.md", "1 min; the takeover follows 2 s later"},
		holds:    (*judge).awaitsDetached,
		lingers:  joinTime,
	},
	{
		citation: citation{"timers.md", "rebooted within *T* are taken over | 6 s after its new srrd has probed them"},
		holds: func(j *judge, _ *observed, _ *member) bool {
			return j.anyStep(func(s *step) bool {
				hasRebooted := j.isUnnoticedReboot(s) && s.lastedWithin(j.site.SettleTime())
				return hasRebooted && j.hosts[s.node].silent.heldWithin(j.probeDelay(s.node)+rebootHold)
			})
		},
	},
	{
		citation: citation{"addresses.md", "on connected routes falls silent, and the service is not strict"},
		holds:    func(j *judge, o *observed, _ *member) bool { return j.getsNoTrial(o) },
		lingers:  reconnectTime,
	},
	{
		citation: citation{"addresses.md", "A doubt never refuses a command or outweighs a failing check"},
		holds: func(j *judge, o *observed, m *member) bool {
			return j.anyOther(m, func(holder *member) bool {
				isOrdered := !j.isWilling(o, m) || j.had(o, holder, overhead, "move")
				return isOrdered && o.ran.of(holder).heldWithin(overhead) && j.hasOnlyDoubt(holder)
			})
		},
		lingers: reconnectTime,
	},
	{
		citation: citation{"operating.md", "SRR starts, stops and restarts nothing on this node"},
		holds: func(j *judge, o *observed, m *member) bool {
			return j.hasFault(m, "maintenance") || j.isInMaintenance(o)
		},
	},
	{
		citation: citation{"operating.md", "their results are only reported"},
		holds: func(j *judge, o *observed, _ *member) bool {
			return j.anyServer(func(m *member) bool {
				awaitsCheck := j.had(o, m, checkInterval+checkTimeout, "maintenance")
				return awaitsCheck && o.runsOn(m.Host) && !o.worksOn(m.Host)
			})
		},
	},
	{
		citation: citation{"operating.md", "Stop the service; start it again"},
		holds:    func(_ *judge, o *observed, m *member) bool { return o.stoppedOn[m] },
	},
	{
		citation: citation{"operating.md", "or stop if no other node can run them"},
		holds: func(j *judge, _ *observed, m *member) bool {
			return j.hasFault(m, "stop-srrd", "shutdown", "remove-node")
		},
	},
}

var waitsForLeases = []*wait{
	{
		citation: citation{"strict.md", "starts again when two voters are available"},
		holds:    func(j *judge, o *observed, m *member) bool { return o.strict && j.hosts[m].noQuorum.holds },
		lingers:  reconnectTime,
	},
	{
		citation: citation{"strict.md", "the voter renews leases but grants no new one"},
		holds: func(j *judge, o *observed, m *member) bool {
			return o.strict && !(j.canWrite(m) && j.hasMajority(m, j.canWrite))
		},
		lingers: reconnectTime,
	},
	{
		citation: citation{"timers.md", "A voter that has restarted grants a new lease | 105 % of *L*"},
		holds: func(j *judge, o *observed, m *member) bool {
			return o.strict && !j.hasMajority(m, j.hasVotedForALease)
		},
		lingers: slowestRenewal,
	},
	{
		citation: citation{"strict.md", "The link between the servers fails | Each keeps its services, if it reaches the witness"},
		holds: func(j *judge, o *observed, m *member) bool {
			return o.strict && j.anyOther(m, func(holder *member) bool {
				isRace := j.site.Voters == StorageWitness && j.contact(m, holder).noRoute.holds
				keepsLease := o.hasProgramOn(holder) && j.isUp(holder) && !j.hosts[holder].noQuorum.holds
				return keepsLease && !isRace && !j.hears(holder, m, reconnectTime) && !j.mustHaveYielded(holder)
			})
		},
	},
	{
		citation: citation{"timers.md", "Another node starts the services | 105 % of *L*"},
		holds: func(j *judge, o *observed, _ *member) bool {
			return o.strict && j.anyServer(func(former *member) bool {
				return j.mayHaveHeldLease(o, former) && time.Since(j.lastRenewal(former)) < leaseExpiry(j.site.Features)
			})
		},
	},
	{
		// A holder without a path gives its lease up by not renewing it, if it cannot hear its successor.
		citation: citation{"timers.md", "Another node starts the services | 105 % of *L*"},
		holds: func(j *judge, o *observed, m *member) bool {
			isUnreleased := o.strict && o.isGivenUpFor("a better path") && !j.hears(m, o.handover.from, 0)
			return isUnreleased && time.Since(o.handover.at) < leaseExpiry(j.site.Features)-leaseLapse(j.site.Features)
		},
	},
	{
		citation: citation{"fencing.md", "Another node then starts the service only after one of these"},
		holds: func(j *judge, o *observed, m *member) bool {
			isAwaited := func(former *member) bool { return j.awaitsProof(o, former) }
			return o.strict && j.site.RequiresFencing && j.anyOther(m, isAwaited)
		},
	},
}

var waitsForPrograms = []*wait{
	{
		citation: citation{"timers.md", "The standbys wait for a node that restarts a service with a new definition"},
		holds: func(j *judge, o *observed, _ *member) bool {
			isConcurrent := func(s *step) bool { // so that the change may have come first
				return s.isChange() && s.concerns(o) && s.beganAt.Before(o.handover.at) && s.doneAt.IsZero()
			}
			isChanged := o.isGivenUpFor("a change") || o.isGivenUpFor("a better path") && j.anyStep(isConcurrent)
			return isChanged && time.Since(o.handover.at) < comeback(j.site.Features)
		},
	},
	{
		citation: citation{"timers.md", "A service that has failed on all nodes is retried | 5 s, doubling up to 5 min"},
		holds:    (*judge).awaitsRetry,
	},
	{
		citation: citation{"timers.md", "A failed service is restarted in place | after 0, 1 and 2 s"},
		holds:    func(j *judge, o *observed, _ *member) bool { return j.restartedWithin(o, 0) },
	},
	{
		// An operator's restart of a program that cannot start any more is such a failure.
		citation: citation{"timers.md", "A failed service is restarted in place | after 0, 1 and 2 s"},
		holds: func(j *judge, o *observed, _ *member) bool {
			return j.anyStep(func(s *step) bool {
				isBroken := s.is("restart") && s.concerns(o) && j.had(o, s.node, 0, "break", "preflight-fails")
				return isBroken && time.Since(s.beganAt) < j.restartTime(o, s.node)
			})
		},
	},
	{
		// So is one of a program that cannot stop.
		citation: citation{"timers.md", "A failed service is restarted in place | after 0, 1 and 2 s"},
		holds: func(j *judge, o *observed, _ *member) bool {
			return j.anyStep(func(s *step) bool {
				cannotStop := s.is("restart") && s.concerns(o) && j.had(o, s.node, 0, "stop-fails")
				return cannotStop && time.Since(s.beganAt) < restartDelays+maxRestarts*j.stopAndStart(o, s.beganAt)
			})
		},
	},
	{
		citation: citation{"placement.md", "If the check fails and no other node can run the service, it keeps running"},
		holds: func(j *judge, o *observed, m *member) bool {
			isIll := func(holder *member) bool { return o.runsOn(holder.Host) && !o.worksOn(holder.Host) }
			hasFailedHere := j.failures(o, m) > 0 && j.mayHaveFailed(o, m) // A failed trial move does not count.
			return j.failures(o, m) > maxRestarts && isIll(m) || hasFailedHere && j.anyOther(m, isIll)
		},
	},
	{
		citation: citation{"placement.md", "No other node starts the service until the stop is verified"},
		holds: func(j *judge, o *observed, m *member) bool {
			return j.anyServer(func(former *member) bool {
				blocks := o.strict || o.inGroup || former == m
				return blocks && o.hasProgramOn(former) && j.had(o, former, stopRetry+overhead, "stop-fails")
			})
		},
	},
}

// mustHaveYielded reports whether a fault of a server's path has outlasted its leases, while another server had none.
func (j *judge) mustHaveYielded(m *member) bool {
	limit := pathFault(j.site.Features) + leaseExpiry(j.site.Features)
	return j.hasFault(m, "link-down") && !j.site.Routed && j.hosts[m].worseOff.hasHeldFor(limit)
}

// routedDoubts show only as a silent gateway where no routing session is tested.
var routedDoubts = []string{"dead-port", "rack-uplink-down", "gateway-down"}

// hasOnlyDoubt reports whether a server misses its gateway, and has nothing that the manual calls a fault.
func (j *judge) hasOnlyDoubt(m *member) bool {
	if !j.site.Routed {
		return j.hasFault(m, "no-default-route")
	}
	return !j.site.RoutingCheck && j.hasFault(m, routedDoubts...)
}

// hasNoRoute reports whether a server with connected routes has a fault that needs no guess.
func (j *judge) hasNoRoute(m *member) bool {
	return j.hasFault(m, "link-down", "switch-reboot", "no-default-route")
}

// isJoining reports whether a server has no srrd, or may still listen after a start, a stall or its isolation.
func (j *judge) isJoining(m *member) bool {
	h := j.hosts[m]
	d := joinTime
	for _, other := range j.site.servers {
		switch c := j.contact(m, other); {
		case j.hears(m, other, joinTime/2):
		case j.hosts[other].silent.heldWithin(joinTime/2) && !c.unseen.holds:
			d = max(d, silentJoinTime+j.site.Tolerance)
		default:
			d = max(d, joinTime+j.site.Tolerance)
		}
	}
	return h.silent.heldWithin(d) || !h.isolated.holds && h.isolated.heldWithin(d)
}

// probeDelay is how long a new srrd may wait for an unreachable member, before it has probed and reported its services.
func (j *judge) probeDelay(m *member) time.Duration {
	isUnreachable := func(other *member) bool { return other != m && !reaches(m, other) }
	if slices.ContainsFunc(j.site.members(), isUnreachable) {
		return time.Second
	}
	return 0
}

// isUnnoticedReboot reports whether a step has rebooted a host so quickly that the others have not lost it.
func (j *judge) isUnnoticedReboot(s *step) bool {
	return s.is("reboot", "power-off") && !s.isOutstanding() && s.repairedAt.Sub(s.beganAt) <= hostLoss(j.site.Features)
}

// awaitsDetached reports whether a server has missed the end of another one's srrd, which may therefore be detached.
func (j *judge) awaitsDetached(o *observed, m *member) bool {
	return !o.strict && j.anyOther(m, func(other *member) bool {
		unseen := j.contact(m, other).unseen
		hasMissedEnd := unseen.last.Add(joinTime).After(j.hosts[other].silent.began)
		hasJoinedSince := j.hosts[other].silent.holds && !unseen.holds && j.hosts[m].down.heldWithin(detachFor+joinTime)
		return (j.isSilentHolder(o, m, other) || hasJoinedSince) && hasMissedEnd && unseen.heldWithin(detachFor)
	})
}

// restartedWithin reports whether a failed service is being restarted in place, or was until less than d ago.
func (j *judge) restartedWithin(o *observed, d time.Duration) bool {
	return j.anyStep(func(s *step) bool {
		isFailure := s.ofService && s.concerns(o) && s.isFault() && slices.Contains(s.active, o)
		return isFailure && time.Since(s.beganAt) < s.detection(j.site.Features)+j.restartTime(o, s.node)+d
	})
}

// awaitsRetry reports whether a service cannot start on a server, or has failed there and may wait for its retry.
func (j *judge) awaitsRetry(o *observed, m *member) bool {
	vacantAt := latest(j.detectedAt(o, (*step).isFault), o.outages.of(j.site.clients[0]).began)
	isRecent := time.Since(vacantAt) < firstRetry || j.restartedWithin(o, firstRetry)
	if !o.isProxy() && isRecent && j.mayHaveFailed(o, m) {
		return true
	}
	return j.anyStep(func(s *step) bool {
		if !s.concerns(o) || !s.hits(m) || !s.is(illnesses...) || !s.lastedUntil(j.recoveredAt) {
			return false
		}
		if s.lastedWithin(checkInterval) {
			return true
		}
		backoff := firstRetry + s.repairedAt.Sub(s.beganAt) // doubling adds up to about the time so far
		return !o.isProxy() && s.sawOutage[o] && time.Since(latest(vacantAt, s.repairedAt)) < backoff
	})
}

// lastRenewal is when a server has last lost its quorum. In a pair, that is when the race began.
func (j *judge) lastRenewal(m *member) time.Time {
	if apart := j.contact(m, j.site.otherServer(m)).noRoute; j.site.Voters == StorageWitness && apart.holds {
		return latest(apart.began, j.hosts[m].silent.began)
	}
	return j.hosts[m].noQuorum.began
}

// mayHaveHeldLease reports whether a server may have had the lease of a service when it last lost its quorum.
func (j *judge) mayHaveHeldLease(o *observed, m *member) bool {
	lostAt := j.lastRenewal(m)
	wasVacant := o.outages.of(j.site.clients[0]).began.Before(lostAt.Add(overhead))
	return o.ran.of(m).heldWithin(time.Since(lostAt)+overhead) || wasVacant
}

// awaitsProof reports whether the former holder of a service can neither have been fenced yet, nor have reported its stop.
func (j *judge) awaitsProof(o *observed, former *member) bool {
	if !j.mayHaveHeldLease(o, former) {
		return false
	}
	if noQuorum := j.hosts[former].noQuorum; !noQuorum.holds {
		return noQuorum.heldWithin(reconnectTime) || j.isJoining(former)
	}
	fencing := fenceTime
	if j.had(o, former, slowFencing, "fence-slow") {
		fencing += slowFencing
	}
	isBlocked := j.had(o, former, fenceRetry+fencing, "fence-down", "maintenance")
	return isBlocked || time.Since(j.lastRenewal(former)) < leaseExpiry(j.site.Features)+fencing
}

// restartTime is how long a server may take for delayed and failing restarts, before a service runs or fails over.
func (j *judge) restartTime(o *observed, m *member) time.Duration {
	switch recently := j.site.SettleTime(); {
	case j.had(o, m, recently, "late-failure"):
		return restartDelays + maxRestarts*lateFailure
	case j.had(o, m, recently, "break", "preflight-fails"):
		return restartDelays + (maxRestarts-1)*j.stopAndStart(o, time.Now().Add(-recently))
	case j.had(o, m, recently, "wrong", "false-alarm") && j.had(o, m, recently, "slow", "slow-stop"):
		return longStop // it stops for the restart, and again for the failover
	case j.failures(o, m) > 1:
		return firstRetry
	}
	return 0
}

// isUnmanaged reports whether the operator has stopped a service, or has put its server into maintenance mode.
func (j *judge) isUnmanaged(o *observed) bool { return len(o.stoppedOn) > 0 || j.isInMaintenance(o) }

func (j *judge) isInMaintenance(o *observed) bool {
	return j.anyStep(func(s *step) bool {
		return s.isOutstanding() && s.is("maintenance") && (slices.Contains(s.active, o) || o.hasProgramOn(s.node))
	})
}

// getsNoTrial reports whether the server of a service has lost a routing session that nothing tests, and a trial move does
// not apply: the service is strict, or has had its trial, or no standby reports its probes.
func (j *judge) getsNoTrial(o *observed) bool {
	return !j.site.RoutingCheck && j.anyServer(func(holder *member) bool {
		if !j.hasFault(holder, "session-down") || !o.runsOn(holder.Host) {
			return false
		}
		hasFailed := func(other *member) bool { return j.mayHaveFailed(o, other) }
		return o.strict || j.anyOther(holder, hasFailed) || j.hasLeftAsSilent(o, holder) || j.hearsNoPeer(holder)
	})
}

// hasLeftAsSilent reports whether a service has come back to a server that it has left for its lost session. By the manual,
// "a silent address causes no further move" then.
func (j *judge) hasLeftAsSilent(o *observed, m *member) bool {
	return j.anyStep(func(s *step) bool {
		hitsHolder := s.is("session-down") && s.isOutstanding() && s.hits(m) && slices.Contains(s.active, o)
		return hitsHolder && o.ran.of(m).began.After(s.beganAt.Add(trialMove(j.site.Features)))
	})
}
