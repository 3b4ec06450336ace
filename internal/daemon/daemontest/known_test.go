package daemontest

import (
	"slices"
	"strings"
	"time"
)

// knownFaults are the faults of the product that the rules find.
var knownFaults = []knownFault{
	{
		// A return is sent when it has lasted 2 s, and a new srrd does not know that its predecessor still owed one.
		name:  "no return follows if srrd restarts just after an outage",
		rules: []Rule{NoPage},
		text:  "want a notice that this is over",
		cause: senderRestartedBeforeReturn,
		shown: written(
			Features{Voters: StorageWitness, Groups: true},
			"srrd-dead @web; wait 26s; repair srrd-dead; wait 1.4s; kill @web; wait 26s"),
	},
	{
		// A new srrd assumes that its predecessor has reported each outage that it has saved, and repeats that after 40 s.
		name:  "failure is late if the only server restarts just after it has detected an outage",
		rules: []Rule{NoPage},
		text:  "want failure as its last notice",
		cause: restartedBeforeFailure,
		shown: written( // srrd saves only every few seconds, so an attempt may miss
			Features{Voters: StorageWitness, Preferred: true, Shared: true},
			strings.Repeat("power-off n2; wait 27s; wrong n1 db; wait 3s; reboot n1; repair wrong; wait 30s; recover; ", 4)+
				"wait 1s"),
	},
	{
		// A server that is cut off reports that itself. The others know nothing of that notice, and send only failover.
		name:  "no return follows if a server that was cut off loses its power",
		rules: []Rule{NoPage},
		text:  "want a notice that this is over",
		cause: senderWasPoweredOff,
		shown: written(
			Features{Voters: ThreeServers, ManagementGateway: true, Preferred: true, RequiresFencing: true, Fencing: true},
			"stop-fails @db db; link-down @db; wait 800ms; fence-slow @db; wait 25s; recover; wait 30s"),
	},
	{
		// The lease of lease.guardSilence is then the longest, and a voter that has restarted waits for 105 % of that.
		name:  "a restarted voter waits a second longer with fence devices and a long tolerance",
		rules: []Rule{Unserved},
		cause: awaitsSilenceGuard,
		shown: written(
			Features{Voters: StorageWitness, StopTime: true, Fencing: true, Tolerance: 5 * time.Second},
			"wait 40s; reboot @db; wait 30s"),
	},
	{
		// A voter counts the holder's silence only while it hears the standby; see lease.Voter.isSilent.
		name:  "a standby that was cut off too waits for half a lease before it fences",
		rules: []Rule{Unserved},
		cause: awaitsSilenceAfterReconnect,
		shown: written(
			Features{Voters: WitnessHost, Routed: true, RoutingCheck: true, RequiresFencing: true, Fencing: true, Tolerance: 3 * time.Second},
			"gateway-down !db; wait 35s; link-down @db; wait 34s; repair gateway-down; wait 30s"),
	},
	{
		// Its own gateway test begins again with the carrier, and it does not report the holder's.
		name:  "a standby whose link has just returned reports a silent gateway late",
		rules: []Rule{Green},
		cause: retestsGateway,
		shown: written(
			Features{Preferred: true},
			"link-down !web; wait 1s; rack-uplink-down @web; wait 3.5s; repair link-down; wait 20s"),
	},
	{
		// Notices are kept by name, so the failure of the old name is resolved.
		name:  "failure is sent again if a service is renamed during its outage",
		rules: []Rule{NeedlessPage},
		text:  "want one failure for an outage",
		cause: func(j *judge, o *observed) bool { return during("rename")(j, o) || renamedWhileFailing(j, o) },
		shown: written(
			Features{Preferred: true, Shared: true},
			"wrong-everywhere @web web; wait 41s; rename !web web; wait 15s"),
	},
	{
		// A drained server is not better off, so the doubt changes no rank. Only the alarm shows it, which is flooded later.
		name:  "a drained server reports the lost route of the other one late",
		rules: []Rule{Green},
		cause: awaitsFloodedDoubt,
		shown: written(
			Features{Voters: WitnessHost},
			"no-default-route !db; wait 3.7s; drain @web; wait 10s"),
	},
	{
		// The other server has sent the failure of the service, and has not resolved it.
		name:  "a returning server sends degraded for its own failure of a service that is down",
		rules: []Rule{NoPage},
		text:  "want failure as its last notice",
		cause: returnsToFailedService,
		shown: written(
			Features{Groups: true, Shared: true, Tolerance: 3 * time.Second},
			"bad-edit @web web; wait 12s; power-off !web; wait 100s; repair power-off; wait 35s"),
	},
	{
		name:  "a slow change sends failure if the service had failed on the standbys",
		rules: []Rule{NeedlessPage},
		text:  "want no failure for a change",
		cause: hadFailedOnStandby,
		shown: written(
			Features{Voters: ThreeServers, ShortLease: true, Shared: true},
			"wrong-everywhere !db db; wait 26s; power-off @web; wait 26s; repair power-off; wait 26s; repair wrong-everywhere; "+
				"wait 26s; after 2.7s slow @db db; edit !db db; wait 26s"),
	},
	{
		// The new name does not inherit the planned interruption of the move. The clients wait for the stop in any case.
		name:  "a rename during the slow stop of a move sends failure",
		rules: []Rule{NeedlessPage},
		text:  "want no such notice from planned operations",
		cause: renamedDuringSlowStop,
		shown: written(
			Features{Voters: WitnessHost, Preferred: true, Shared: true},
			"drain n1; wait 26s; slow-stop n2 db; repair drain; wait 100ms; rename n1 db; wait 30s"),
	},
	{
		// The retry ends the alarm, and the server is then held off until `srrctl clear`.
		name:  "no alarm says why a service does not fail back to a server that retried it while it was cut off",
		rules: []Rule{NoFailback},
		cause: failedWhileCutOff,
		shown: written(
			Features{Voters: ThreeServers, ManagementGateway: true, Preferred: true},
			"stop-fails @db db; link-down @db; wait 26s; recover; wait 30s"),
	},
	{
		// The hold-off counts as soon as the holder has stopped for the change.
		name:  "a change moves a service whose holder is held off",
		rules: []Rule{Interrupted},
		text:  "after a change, want",
		cause: hadFailedOnHolder,
		shown: written(
			Features{Preferred: true, Shared: true},
			"power-off n2; wait 10s; break n1 web; wait 26s; repair break; wait 60s; repair power-off; wait 30s; rename n2 web; wait 15s"),
	},
	{
		// The target has started it, so the move counts as done. The node that has the address keeps it.
		name:  "a move in a partition ends although its target cannot announce the address",
		rules: []Rule{NoEffect},
		text:  "want it on its target",
		cause: movedInPartition,
		shown: written(
			Features{Proxy: true},
			"partial-partition n2; wait 26s; move !proxy proxy; wait 26s; repair partial-partition; wait 26s"),
	},
	{
		// It stops co-announcing when it has started the service, and announces it again 3 ms later, after the holder's withdrawal.
		name:  "a co-announced address is withdrawn for a moment in an overlapping failover",
		rules: []Rule{Interrupted},
		text:  "withdrawn",
		cause: takesOverCoAnnounced,
		shown: written(
			Features{Redundant: true, Proxy: true, Overlap: true},
			"rack-uplink-down @proxy; wait 700ms; dead-port @proxy; wait 26s; repair rack-uplink-down; wait 26s"),
	},
	{
		// The move is a planned interruption, which lasts while the program may still be starting.
		name:  "a fault that coincides with a move or rename is at first only a warning",
		rules: []Rule{NotCritical, NoPage},
		cause: func(j *judge, o *observed) bool { return movedBeforeDetection(j, o) || pausedDuringRename(j, o) },
		shown: written(
			Features{Voters: StorageWitness, Routed: true, RoutingCheck: true, Preferred: true, Tolerance: 5 * time.Second},
			"wait 40s; wrong-everywhere @db db; wait 400ms; move !db db; wait 10.9s; repair wrong-everywhere; wait 41s"),
	},
	{
		// The rename is a planned interruption, and the new name gets the whole start timeout.
		name:  "a rename of a service that fails everywhere is at first only a warning",
		rules: []Rule{NotCritical, NoPage},
		cause: renamedWhileFailing,
		shown: written(
			Features{Voters: ThreeServers, Shared: true, Tolerance: 5 * time.Second},
			"wait 40s; wrong-everywhere @db db; wait 13.2s; rename !db db; wait 41s"),
	},
	{
		// The interruption that `srrctl stop` has begun lasts while the program may still be starting.
		name:  "a service that fails its first check after srrctl run is at first only a warning",
		rules: []Rule{NotCritical, NoPage},
		cause: failsAfterRun,
		shown: written(
			Features{Voters: ThreeServers, Routed: true, RoutingCheck: true, Redundant: true, ShortLease: true, RequiresFencing: true, Fencing: true},
			"stop !web web; wait 3.3s; drain-for-reboot @web; wait 200ms; repair drain-for-reboot; wait 36.2s; drain-for-reboot @web; wait 26s; "+
				"repair drain-for-reboot; wait 400ms; repair stop; wait 200ms; wrong-everywhere !web web; wait 26s"),
	},
	{
		// The interruption that `srrctl stop` has begun counts as planned while the other nodes wait for the start.
		name:  "failure is late if srrd dies between srrctl run and the start",
		rules: []Rule{NoPage},
		text:  "want failure as its last notice",
		cause: diedAfterClusterRestart,
		shown: written(
			Features{Voters: ThreeServers, StopTime: true, Hooks: true, Tolerance: 5 * time.Second},
			"wait 40s; restart-cluster !db; wait 800ms; srrd-dead @web; wait 700ms; pause !db; wait 41s"),
	},
	{
		// The gateway's last response counts for 3 s, so a standby starts the service without a link. Either server may
		// keep it when the switch returns; no client is served before.
		name:  "a switch that fails again just after its return may move a service",
		rules: []Rule{Interrupted},
		text:  "is stopping",
		cause: switchFailedAgain,
		shown: written(
			Features{Voters: StorageWitness, ShortLease: true, Proxy: true, Groups: true},
			"wait 600ms; switch-reboot !proxy; wait 700ms; switch-reboot @db; wait 8s"),
	},
	{
		// The holder's peer link was its last one. Either server may keep the service; no client is served before.
		name:  "a reboot of the switch may move a service whose holder has lost its other link",
		rules: []Rule{Interrupted},
		text:  "is stopping",
		cause: switchHasCutLastLink,
		shown: written(
			Features{Voters: ThreeServers, Redundant: true, StopTime: true, Groups: true, Shared: true, Tolerance: 5 * time.Second},
			"management-down @web; wait 900ms; switch-reboot @web; wait 20s"),
	},
	{
		// A new srrd takes a service that it must stop and start again for one that waits for the nodes to join.
		name:  "an outage is at first only a warning if all srrds restart just after a stall",
		rules: []Rule{NotCritical, NoPage},
		cause: restartedAfterStall,
		shown: written(
			Features{Voters: StorageWitness, Routed: true, RoutingCheck: true, Redundant: true},
			"stall-all @db; wait 100ms; kill-all !web; wait 26s"),
	},
	{
		// The hooks wait for 10 s after a stall. The addresses have expired by then, so both hooks tell the truth.
		name:  "a stalled server whose peer has no srrd may run the hooks of backup before it resumes",
		rules: []Rule{WrongHook},
		text:  "backup and master",
		cause: stalledWithoutPeer,
		shown: written(
			Features{Voters: StorageWitness, Routed: true, RoutingCheck: true, Redundant: true, Hooks: true, Tolerance: 3 * time.Second},
			"stop-srrd n2; wait 35s; pause n1; wait 20s"),
	},
	{
		// No server could serve. The status says that the address no longer responds to the witness, if there is one.
		name:  "a routing session that fails unchecked is only a warning while no standby can probe",
		rules: []Rule{NotCritical, NoPage},
		cause: lostSessionUnprobed,
		shown: written(
			Features{Voters: WitnessHost, Routed: true, Redundant: true},
			"wait 35s; dead-port !web; wait 35s; session-down @web; wait 35s"),
	},
	{
		// The server that has the new definitions no longer knows the old name. The other members of the group get a failure.
		name:  "a stop that fails during a rename sends only degraded for that service",
		rules: []Rule{NoPage},
		text:  "want failure as its last notice",
		cause: failedToStopForRename,
		shown: written(
			Features{ManagementGateway: true, Groups: true, Shared: true},
			"after 600ms stop-fails @web web; rename !web web; wait 12.2s"),
	},
	{
		// It is taken for a program that the operator has stopped.
		name:  "a program that dies just before maintenance mode is only a warning",
		rules: []Rule{NotCritical, NoPage},
		cause: diedBeforeMaintenance,
		shown: written(
			Features{Voters: WitnessHost, Preferred: true},
			"preflight-fails n2 web; wait 300ms; move n2 web; wait 26s; repair move; wait 26s; "+
				"break n1 web; wait 100ms; maintenance n1; wait 26s"),
	},
	{
		// It has never seen the service run. The other server reports the outage.
		name:  "a server that has just been replaced takes the start after a power failure for the first one",
		rules: []Rule{NotCritical},
		cause: wasReplacedBeforePowerFailure,
		shown: written(
			Features{Voters: StorageWitness, Routed: true, StopTime: true, Shared: true},
			"lose-host @web; wait 60s; repair lose-host; wait 1s; upgrade @web; wait 100ms; power-failure @db; wait 20s"),
	},
	{
		// A standby does not probe while it switches to the new definition, and no other node has evidence.
		name:  "a change hides a silent address until the standby probes again",
		rules: []Rule{NotCritical, NoPage, Green, NeedlessPage},
		cause: changedWhileSilent,
		shown: written(
			Features{Voters: StorageWitness, Routed: true, Preferred: true, Shared: true, Tolerance: 5 * time.Second},
			"session-down @db; wait 41s; edit @db db; wait 20s"),
	},
	{
		// It has never had the route with the service, and no other node shows that it should have one.
		name:  "the last server does not warn of a default route that it lost as a standby",
		rules: []Rule{Green},
		cause: remainsWithoutRoute,
		shown: written(
			Features{Redundant: true, Shared: true},
			"no-default-route @web; wait 26s; remove-node @web; wait 26s; reboot @web; wait 40s"),
	},
}

func pausedDuringRename(j *judge, o *observed) bool {
	const plannedFor = 10 * time.Second
	return j.anyStep(func(rename *step) bool {
		window := span{began: rename.beganAt, ended: rename.beganAt.Add(comeback(j.site.Features))}
		isInRename := func(s *step) bool {
			return s.is("pause") && window.contains(s.beganAt) && time.Since(s.beganAt) < plannedFor
		}
		return rename.is("rename") && rename.concerns(o) && j.anyStep(isInRename)
	})
}

func remainsWithoutRoute(j *judge, _ *observed) bool {
	return len(j.site.servers) == 2 && j.anyServer(func(m *member) bool {
		isRemoved := func(other *member) bool { return j.hasFault(other, "remove-node") }
		return j.hasFault(m, "no-default-route") && j.anyOther(m, isRemoved)
	})
}

func changedWhileSilent(j *judge, o *observed) bool {
	hidesFor := 2*comeback(j.site.Features) + trialMove(j.site.Features)
	return !j.site.RoutingCheck && j.anyStep(func(change *step) bool {
		isSilent := func(s *step) bool { return s.is("session-down") && s.spans(change.beganAt) }
		return change.isChange() && change.concerns(o) && time.Since(change.beganAt) < hidesFor && j.anyStep(isSilent)
	})
}

func failsAfterRun(j *judge, o *observed) bool {
	return j.anyStep(func(fault *step) bool {
		endsDuringFault := func(stop *step) bool {
			hasEnded := stop.is("stop") && stop.concerns(o) && !stop.isOutstanding()
			return hasEnded && stop.lastedUntil(fault.beganAt.Add(-j.stopAndStart(o, stop.repairedAt)))
		}
		return fault.is("wrong-everywhere") && fault.concerns(o) && fault.isOutstanding() && j.anyStep(endsDuringFault)
	})
}

func renamedWhileFailing(j *judge, o *observed) bool {
	return j.anyStep(func(rename *step) bool {
		isFailing := func(s *step) bool { return s.is("wrong-everywhere") && s.concerns(o) && s.spans(rename.beganAt) }
		isRecent := rename.lastedWithin(comeback(j.site.Features) + startTimeout + j.site.Tolerance)
		return rename.is("rename") && rename.concerns(o) && isRecent && j.anyStep(isFailing)
	})
}

func diedAfterClusterRestart(j *judge, o *observed) bool {
	return j.anyStep(func(death *step) bool {
		endedJustBefore := func(s *step) bool { return s.is("restart-cluster") && death.beganAt.Sub(s.doneAt).Abs() < joinTime }
		isRecent := time.Since(death.beganAt) < 2*leaseExpiry(j.site.Features)
		return death.is("srrd-dead") && isRecent && o.reachedAt.Before(death.beganAt) && j.anyStep(endedJustBefore)
	})
}

func switchFailedAgain(j *judge, o *observed) bool {
	return !o.strict && j.anyStep(func(second *step) bool {
		endedJustBefore := func(first *step) bool {
			return first != second && first.is("switch-reboot") && first.lastedUntil(second.beganAt.Add(-reconnectTime))
		}
		isReturning := second.is("switch-reboot") && second.lastedWithin(reconnectTime)
		return isReturning && !o.reachedAt.After(second.beganAt) && j.anyStep(endedJustBefore)
	})
}

func switchHasCutLastLink(j *judge, o *observed) bool {
	return !o.strict && j.anyStep(func(reboot *step) bool {
		isOtherLinkDown := func(s *step) bool { return s.is("management-down") && s.spans(reboot.beganAt) }
		isReturning := reboot.is("switch-reboot") && reboot.lastedWithin(reconnectTime)
		return isReturning && !o.reachedAt.After(reboot.beganAt) && j.anyStep(isOtherLinkDown)
	})
}

func restartedAfterStall(j *judge, _ *observed) bool {
	return j.anyStep(func(kill *step) bool {
		hasJustEnded := func(s *step) bool { return s.is("stall-all") && s.lastedUntil(kill.beganAt.Add(-renewalInterval)) }
		isRecent := kill.lastedWithin(leaseExpiry(j.site.Features) + joinTime)
		return kill.is("kill-all") && isRecent && j.anyStep(hasJustEnded)
	})
}

func stalledWithoutPeer(j *judge, o *observed) bool {
	return j.anyServer(func(m *member) bool {
		hasSrrd := func(other *member) bool { return !j.had(o, other, 0, "stop-srrd", "srrd-dead") }
		return j.had(o, m, 2*silentJoinTime, "pause") && !j.anyOther(m, hasSrrd)
	})
}

func lostSessionUnprobed(j *judge, o *observed) bool {
	return !j.site.RoutingCheck && j.anyServer(func(m *member) bool {
		return o.runsOn(m.Host) && j.hasFault(m, "session-down") && !j.anyOther(m, j.canProbe)
	})
}

func failedToStopForRename(j *judge, o *observed) bool {
	return o.inGroup && during("rename")(j, o) && during("stop-fails")(j, o)
}

func renamedDuringSlowStop(j *judge, o *observed) bool {
	return during("slow-stop")(j, o) && j.anyStep(func(s *step) bool {
		return s.is("rename") && s.concerns(o) && s.lastedWithin(longStop)
	})
}

func wasReplacedBeforePowerFailure(j *judge, _ *observed) bool {
	return j.anyStep(func(loss *step) bool {
		return loss.is("lose-host") && !loss.isOutstanding() && j.anyStep(func(failure *step) bool {
			isRecent := failure.lastedWithin(leaseExpiry(j.site.Features) + joinTime)
			return failure.is("power-failure") && isRecent && loss.lastedUntil(failure.beganAt.Add(-joinTime))
		})
	})
}

func diedBeforeMaintenance(j *judge, o *observed) bool {
	return j.anyStep(func(s *step) bool {
		ran := o.ran.of(s.node)
		hasDied := !o.hasProgramOn(s.node) && ran.last.After(s.beganAt.Add(-2*overhead))
		return s.is("maintenance") && s.isOutstanding() && hasDied
	})
}

func failedWhileCutOff(j *judge, o *observed) bool {
	preferred := j.site.servers[0]
	return j.anyStep(func(stop *step) bool {
		return stop.is("stop-fails") && stop.concerns(o) && stop.hits(preferred) && j.anyStep(func(cut *step) bool {
			return cut.is("link-down", "dead-port") && cut.hits(preferred) && cut.overlaps(stop)
		})
	})
}

func takesOverCoAnnounced(j *judge, o *observed) bool {
	hasDeadPort := j.anyServer(func(m *member) bool { return j.hasFault(m, "dead-port") })
	return o.isProxy() && j.site.Overlap && hasDeadPort && o.split.announced.heldWithin(overhead)
}

func movedBeforeDetection(j *judge, o *observed) bool {
	return j.anyStep(func(fault *step) bool {
		isUndetected := func(move *step) bool {
			isSoon := move.beganAt.Sub(fault.beganAt) < fault.detection(j.site.Features)
			return move.is("move", "drain", "drain-for-reboot", "rename") && move.concerns(o) && fault.spans(move.beganAt) && isSoon
		}
		return fault.is("wrong-everywhere") && fault.concerns(o) && fault.isOutstanding() && j.anyStep(isUndetected)
	})
}

func movedInPartition(j *judge, o *observed) bool {
	return !j.site.Routed && j.anyStep(func(move *step) bool {
		isApart := func(s *step) bool { return s.is("partial-partition", "block-peers") && s.spans(move.beganAt) }
		return move.is("move") && move.concerns(o) && move.isOutstanding() && j.anyStep(isApart)
	})
}

func hadFailedOnHolder(j *judge, o *observed) bool { return j.mayHaveFailed(o, o.handover.from) }

func hadFailedOnStandby(j *judge, o *observed) bool {
	return o.handover != nil && j.anyOther(o.handover.from, func(m *member) bool { return j.mayHaveFailed(o, m) })
}

func returnsToFailedService(j *judge, o *observed) bool {
	began := o.outages.of(j.site.observableClient()).began
	wasReported := slices.ContainsFunc(o.failures, func(p page) bool { return p.sentAt.After(began) })
	return wasReported && j.anyStep(func(s *step) bool {
		return s.is("power-off") && !s.isOutstanding() && s.beganAt.After(began) && j.mayHaveFailed(o, s.node)
	})
}

func awaitsFloodedDoubt(j *judge, _ *observed) bool {
	const floodedAfter = 2 * time.Second
	isNew := func(s *step) bool {
		return s.is("no-default-route") && time.Since(s.beganAt) < s.detection(j.site.Features)+floodedAfter+2*overhead
	}
	return j.anyStep(isNew) && j.anyServer(func(m *member) bool { return j.hasFault(m, "drain", "drain-for-reboot") })
}

func retestsGateway(j *judge, _ *observed) bool {
	return j.anyStep(func(link *step) bool {
		hasJustReturned := link.is("link-down") && !link.isOutstanding() && link.lastedWithin(gatewayLoss(j.site.Features))
		return hasJustReturned && j.anyStep(func(s *step) bool {
			return s.is("rack-uplink-down", "gateway-down") && s.spans(link.repairedAt)
		})
	})
}

func senderWasPoweredOff(j *judge, o *observed) bool {
	failure := o.failures[len(o.failures)-1]
	sender := j.site.member(failure.node.Host.Name)
	wasCutOff := j.anyStep(func(s *step) bool {
		return s.is("link-down", "dead-port") && s.hits(sender) && s.lastedUntil(failure.sentAt)
	})
	return wasCutOff && isClosed(failure.sender.process.Killed())
}

func awaitsSilenceGuard(j *judge, o *observed) bool {
	f := j.site.Features
	guard := 2*f.Tolerance + 5*time.Second
	hasLongerGuard := f.Fencing && f.StopTime && guard > leaseLength(f)
	isQuiet := func(m *member) bool {
		return j.isUp(m) && j.hosts[m].down.heldWithin(guard*105/100+slowestRenewal+2*overhead)
	}
	return o.strict && hasLongerGuard && j.anyServer(isQuiet)
}

func awaitsSilenceAfterReconnect(j *judge, o *observed) bool {
	silence := leaseExpiry(j.site.Features)/2 + reconnectTime + fenceTime + 2*overhead
	hasJustReturned := func(m *member) bool {
		h := j.hosts[m]
		hasEnded := func(p *period) bool { return !p.holds && p.heldWithin(silence) }
		return (hasEnded(&h.noQuorum) || hasEnded(&h.isolated)) && !h.down.heldWithin(silence)
	}
	return o.strict && j.site.RequiresFencing && j.anyServer(hasJustReturned)
}

func senderRestartedBeforeReturn(j *judge, o *observed) bool {
	failure := o.failures[len(o.failures)-1]
	sender := j.site.member(failure.node.Host.Name)
	isRestartedAt := func(end time.Time) bool {
		owesReturn := span{began: end.Add(-2 * overhead), ended: end.Add(noticeTime)}
		return end.After(failure.sentAt) && j.anyStep(func(s *step) bool {
			return s.restartsDaemon && s.hits(sender) && owesReturn.contains(s.beganAt)
		})
	}
	afterOutage := slices.ContainsFunc(o.downtimes.all, func(down span) bool { return isRestartedAt(down.ended) })
	afterFalseAlarm := j.anyStep(func(s *step) bool {
		return s.is("filter-pings", "false-alarm", "partial-partition") && isRestartedAt(s.repairedAt)
	})
	return afterOutage || afterFalseAlarm
}

func restartedBeforeFailure(j *judge, o *observed) bool {
	const repeatedAfter = 40 * time.Second
	began := o.outages.of(j.site.observableClient()).began
	return j.anyServer(func(m *member) bool {
		down := j.hosts[m].down
		isNew := j.isUp(m) && down.heldWithin(silentJoinTime+j.site.Tolerance+repeatedAfter)
		isPrompt := j.anyStep(func(s *step) bool {
			if !s.isFault() || !s.concerns(o) || s.beganAt.Sub(began).Abs() > overhead {
				return false
			}
			owesFailure := span{began: s.beganAt, ended: s.beganAt.Add(s.detection(j.site.Features) + noticeTime)}
			return owesFailure.contains(down.began)
		})
		hasPeer := j.anyOther(m, func(other *member) bool { return j.hears(m, other, noticeTime) })
		return isNew && isPrompt && !hasPeer
	})
}
