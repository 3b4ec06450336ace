package daemontest

import (
	"slices"
	"time"
)

// limit is a condition under which the manual lets the servers see an interruption differently than the client.
type limit struct {
	citation
	holds func(*judge, *observed) bool
}

func (j *judge) meetsAny(limits []*limit, o *observed) bool {
	return slices.ContainsFunc(limits, func(l *limit) bool { return l.holds(j, o) })
}

// during returns the condition that one of the verbs concerns a service, or has just ended.
func during(names ...string) func(*judge, *observed) bool {
	return func(j *judge, o *observed) bool {
		return j.anyStep(func(s *step) bool { return s.is(names...) && s.concerns(o) && s.lastedWithin(pathRepair) })
	}
}

var (
	beyondGateway = &limit{
		citation: citation{"addresses.md", "do not see a fault at or behind the gateway"},
		holds: func(j *judge, o *observed) bool {
			return !j.site.Routed && during("gateway-down", "rack-uplink-down", "no-default-route")(j, o)
		},
	}
	falseEvidence = &limit{
		citation: citation{"limits.md", "A failing check or probe counts, even if clients are served"},
		holds: func(j *judge, o *observed) bool {
			isRelayed := j.site.Voters == ThreeServers && during("partial-partition")(j, o)
			return isRelayed || during("false-alarm", "filter-pings")(j, o)
		},
	}
	// twoSides: servers that are apart both run the service.
	twoSides = &limit{
		citation: citation{"limits.md", "In a partition, each side reports its own instance"},
		holds: func(j *judge, o *observed) bool {
			runs := func(m *member) bool { return o.ran.of(m).heldWithin(overhead) && j.isUp(m) }
			return j.anyServer(func(m *member) bool {
				isRival := func(other *member) bool { return runs(other) && !j.hears(m, other, reconnectTime) }
				return runs(m) && j.anyOther(m, isRival)
			})
		},
	}
	lastServer = &limit{
		citation: citation{"limits.md", "A node that hears no other may not notice that clients cannot reach it"},
		holds: func(j *judge, o *observed) bool {
			mayProbe := func(other *member) bool { return j.isUp(other) && !j.hosts[other].isolated.holds }
			return j.anyServer(func(m *member) bool { return j.runsAlone(o, m) && !j.anyOther(m, mayProbe) })
		},
	}
	// unprobedDoubt: the holder has only a doubt, and no standby has a path on which its probes could confirm that.
	unprobedDoubt = &limit{
		citation: citation{"limits.md", "stays a warning while no standby can probe"},
		holds: func(j *judge, o *observed) bool {
			return j.site.Routed && j.anyServer(func(m *member) bool {
				works := o.runsOn(m.Host) && o.worksOn(m.Host)
				return works && j.hasOnlyDoubt(m) && !j.hasNoRoute(m) && !j.anyOther(m, j.canProbe)
			})
		},
	}
	// awaitedProbes: a srrd that starts beside a silent holder learns only from its probes that the address has expired.
	awaitedProbes = &limit{
		citation: citation{"checks.md", "A service is not served if a probe fails three times in a row or for 8 s"},
		holds: func(j *judge, o *observed) bool {
			return !o.strict && j.anyServer(func(m *member) bool {
				return j.anyOther(m, func(holder *member) bool {
					hasStartedSince := j.hosts[m].down.last.After(j.hosts[holder].silent.began)
					hasResponded := time.Since(j.contact(m, holder).respondedAt[o]) < probeFailure
					return hasStartedSince && hasResponded && j.isSilentHolder(o, m, holder)
				})
			})
		},
	}
	// awaitedLease: after an ordered exit or a change, a server is starting the service, and waits for a voter that has
	// restarted or cannot write. A change waits for the voters before the stop, so only a new disk fault counts there.
	awaitedLease = &limit{
		citation: citation{"monitoring.md", "A planned interruption becomes an outage when a step fails"},
		holds: func(j *judge, o *observed) bool {
			isDiskFault := func(s *step) bool { return s.is("disk-full", "disk-hang") && s.lastedUntil(o.handover.at) }
			isNewDiskFault := func(s *step) bool { return isDiskFault(s) && s.beganAt.After(o.handover.at.Add(-overhead)) }
			isRestart := func(s *step) bool {
				isRecent := s.lastedWithin(leaseExpiry(j.site.Features) + slowestRenewal)
				return isRecent && s.is("kill", "kill-all", "kill-under-load", "upgrade", "reboot")
			}
			mayStart := func(m *member) bool {
				return m != o.handover.from && j.isUp(m) && !j.hosts[m].noQuorum.holds && !j.mayHaveFailed(o, m)
			}
			switch {
			case o.isGivenUpFor("the exit of srrd"):
				return o.strict && (j.anyStep(isDiskFault) || j.anyServer(mayStart) && j.anyStep(isRestart))
			case o.isGivenUpFor("a change"):
				return o.strict && j.anyStep(isNewDiskFault)
			}
			return false
		},
	}
	// missedShutdown: a server that was off cannot tell a stop of the holder's srrd from a shutdown --stop, which must
	// not page; see TestStartAfterShutdownWithStopSendsNoFailure.
	missedShutdown = &limit{
		citation: citation{"limits.md", "While it waits for a reachable host without srrd, by default for a minute, it only warns"},
		holds: func(j *judge, o *observed) bool {
			return !o.strict && j.anyServer(func(m *member) bool {
				hasReturned := j.isUp(m) && j.had(o, m, detachFor+joinTime, "shutdown", "stop-srrd")
				return hasReturned && j.anyOther(m, func(holder *member) bool { return j.isSilentHolder(o, m, holder) })
			})
		},
	}
	afterReboot = &limit{
		citation: citation{"limits.md", "only a warning while a host that has just rebooted may still run the service"},
		holds: func(j *judge, o *observed) bool {
			return j.anyStep(func(s *step) bool {
				hasBooted := s.is("reboot", "power-off") && !s.isOutstanding() && s.lastedWithin(rebootHold+joinTime)
				return hasBooted && slices.Contains(s.active, o)
			})
		},
	}
)

// runsAlone reports whether the program works on a server that no standby probes; see lastServer.
func (j *judge) runsAlone(o *observed, m *member) bool {
	return j.isUp(m) && o.runsOn(m.Host) && o.worksOn(m.Host) && j.hearsNoPeer(m)
}

// canProbe reports whether a server has the route that the probes of a host route need.
func (j *judge) canProbe(m *member) bool {
	return j.isUp(m) && !j.hosts[m].noGateway.heldWithin(pathRepair)
}

// pageLimits suspend the rules NotCritical and NoPage.
var pageLimits = []*limit{
	beyondGateway, falseEvidence, twoSides, lastServer, unprobedDoubt, awaitedProbes, awaitedLease,
	missedShutdown, afterReboot,
}
