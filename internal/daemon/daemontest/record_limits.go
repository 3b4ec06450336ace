package daemontest

import (
	"slices"
	"time"

	"srr/internal/api"
)

// recordLimit lets a recorded duration be shorter or longer than the client's.
type recordLimit struct {
	*limit
	shorter, longer time.Duration
	kind            string // of the events to which it applies; empty: all
}

const anyLength = testTimeout

// pathFaults are the verbs that only probes may notice.
var pathFaults = []string{
	"link-down", "dead-port", "short-outage", "switch-reboot", "session-down", "no-default-route", "gateway-down",
	"short-pause", "reboot", "stall-all",
}

var recordLimits = []*recordLimit{
	{limit: beyondGateway, shorter: anyLength, longer: anyLength},
	{shorter: anyLength, limit: &limit{
		citation: lastServer.citation,
		holds: func(j *judge, o *observed) bool {
			began := o.outages.of(j.site.observableClient()).began
			hasWatched := func(m *member) bool { return !j.hosts[m].down.heldWithin(time.Since(began)) }
			return o.isDown() && j.anyServer(func(m *member) bool { return j.runsAlone(o, m) && !j.anyOther(m, hasWatched) })
		},
	}},
	{shorter: anyLength, limit: &limit{ // it has started during the outage, and the others have no quorum
		citation: lastServer.citation,
		holds: func(j *judge, o *observed) bool {
			began := o.outages.of(j.site.observableClient()).began
			hasQuorum := func(m *member) bool { return !j.hosts[m].noQuorum.holds }
			return o.strict && o.isDown() && j.anyServer(func(m *member) bool {
				return j.runsAlone(o, m) && j.hosts[m].down.last.After(began) && !j.anyOther(m, hasQuorum)
			})
		},
	}},
	{shorter: anyLength, limit: &limit{ // it has no gateway to miss, and no other node obtains its lease
		citation: lastServer.citation,
		holds:    (*judge).regainsLeaseWithoutGateway,
	}},
	{shorter: anyLength, limit: &limit{ // the other side probes its own instance
		citation: twoSides.citation,
		holds: func(j *judge, o *observed) bool {
			hasNoRoute := func(m *member) bool { return j.runsAlone(o, m) && j.hasNoRoute(m) }
			return o.isDown() && twoSides.holds(j, o) && j.anyServer(hasNoRoute)
		},
	}},
	{limit: unprobedDoubt, shorter: anyLength},
	{limit: falseEvidence, longer: anyLength},
	{longer: checkInterval, kind: api.EventOutageOver, limit: &limit{ // only the next check notices the repair, too
		citation: falseEvidence.citation,
		holds:    during("wrong", "wrong-everywhere"),
	}},
	{longer: anyLength, kind: api.EventOutageOver, limit: &limit{
		citation: falseEvidence.citation,
		holds:    (*judge).losesProbesUnnoticed,
	}},
	{longer: anyLength, kind: api.EventFailover, limit: &limit{
		citation: citation{"monitoring.md", "A node that takes over counts the former one as down from its last heartbeat"},
		holds: func(j *judge, o *observed) bool {
			holder := j.server(o.service, j.site.observableClient())
			isApart := func(m *member) bool { return j.isUp(m) && j.contact(m, holder).unheard.holds }
			return holder != nil && j.anyOther(holder, isApart)
		},
	}},
	{shorter: anyLength, limit: &limit{
		citation: citation{"monitoring.md", "A service that a command or a key has stopped has none"},
		holds:    func(_ *judge, o *observed) bool { return len(o.stoppedOn) > 0 },
	}},
	{shorter: anyLength, limit: &limit{
		citation: citation{"monitoring.md", "A renamed service counts as a new one"},
		holds: func(j *judge, o *observed) bool {
			return j.anyStep(func(s *step) bool { return s.is("rename") && s.concerns(o) && (o.outdated || s.isOutstanding()) })
		},
	}},
	{shorter: anyLength, limit: &limit{
		citation: citation{"monitoring.md", "An outage begins at the last sign of service: a heartbeat"},
		holds:    (*judge).wasLostBeforeCheck,
	}},
	{shorter: probeInterval, longer: 2 * probeInterval, limit: &limit{
		citation: citation{"monitoring.md", "Its duration is exact to the interval of that sign"},
		holds:    during(pathFaults...),
	}},
	{shorter: probeInterval, longer: probeInterval, limit: &limit{
		citation: citation{"monitoring.md", "Its duration is exact to the interval of that sign"},
		holds:    (*judge).hasReturnedUnnoticed,
	}},
	{shorter: anyLength, limit: &limit{
		citation: citation{"monitoring.md", "it counts from the detection"},
		holds: func(j *judge, o *observed) bool {
			isUnprobed := func(s *step) bool {
				return s.is(pathFaults...) && s.isOutstanding() && o.runsOn(s.node.Host) && !j.anyOther(s.node, j.canProbe)
			}
			return during("stall-all", "switch-reboot")(j, o) || j.site.Routed && j.anyStep(isUnprobed)
		},
	}},
	{shorter: anyLength, limit: &limit{
		citation: citation{"monitoring.md", "it counts from the detection"},
		holds:    (*judge).losesPathDuringChange,
	}},
	{shorter: anyLength, limit: &limit{
		citation: citation{"monitoring.md", "cut off records an outage only if it finds the service down afterwards"},
		holds:    (*judge).failsWhileCutOff,
	}},
	{longer: anyLength, kind: api.EventOutageOver, limit: &limit{
		citation: twoSides.citation,
		holds:    (*judge).shutsDownApart,
	}},
	{longer: anyLength, kind: api.EventOutageOver, limit: &limit{
		citation: twoSides.citation,
		holds:    (*judge).losesPowerApart,
	}},
	{longer: maxTolerance, kind: api.EventOutageOver, limit: &limit{
		citation: citation{"operating.md", "The service runs, its health check passes"},
		holds: func(j *judge, o *observed) bool { // a stalled srrd runs no check
			return j.anyServer(func(m *member) bool { return o.hasProgramOn(m) && j.hasFault(m, "stall") })
		},
	}},
}

// regainsLeaseWithoutGateway reports whether a strict service has returned to its former holder after a dead port, which
// no gateway on the LAN could reveal.
func (j *judge) regainsLeaseWithoutGateway(o *observed) bool {
	return o.strict && o.isDown() && j.site.lacksLANGateway() && j.anyStep(func(s *step) bool {
		hasJustEnded := s.is("dead-port") && !s.isOutstanding() && s.lastedWithin(pathRepair)
		return hasJustEnded && slices.Contains(s.active, o) && o.hasProgramOn(s.node)
	})
}

// wasLostBeforeCheck reports whether a server has just been lost, before its check could find a failure of the program.
func (j *judge) wasLostBeforeCheck(o *observed) bool {
	return j.anyStep(func(s *step) bool {
		isUndetected := s.is("hang", "wrong") && s.concerns(o) && time.Since(s.beganAt) < s.detection(j.site.Features)
		return isUndetected && (!j.isUp(s.node) || j.hosts[s.node].isolated.holds)
	})
}

// failsWhileCutOff reports whether a failed instance on an isolated server draws the clients from one that works.
func (j *judge) failsWhileCutOff(o *observed) bool {
	serves := func(m *member) bool { return j.isUp(m) && m.Host.Announces(o.address) && o.worksOn(m.Host) }
	return o.isDown() && j.anyServer(func(m *member) bool {
		hasFailed := m.Host.Announces(o.address) && !o.worksOn(m.Host)
		return hasFailed && j.hosts[m].isolated.holds && j.anyOther(m, serves)
	})
}

// shutsDownApart reports whether a server that shuts down has just stopped its instance, while the other side serves.
func (j *judge) shutsDownApart(o *observed) bool {
	holder := j.server(o.service, j.site.observableClient())
	return holder != nil && j.anyOther(holder, func(m *member) bool {
		hasJustStopped := o.ran.of(m).heldWithin(overhead) && j.hasFault(m, "stop-srrd")
		return hasJustStopped && !j.hears(m, holder, 0)
	})
}

// losesPowerApart reports whether the servers have lost power during a partition, in which one side lacked a strict service.
func (j *judge) losesPowerApart(o *observed) bool {
	return o.strict && j.anyServer(func(m *member) bool {
		return j.hasFault(m, "power-failure") && j.hasFault(m, "partial-partition", "block-peers")
	})
}

// losesPathDuringChange reports whether a change has deactivated the standbys before they could probe a lost host route.
func (j *judge) losesPathDuringChange(o *observed) bool {
	return j.site.Routed && j.anyStep(func(fault *step) bool {
		preventsProbes := func(s *step) bool {
			return s.isChange() && s.concerns(o) && s.isOutstanding() && s.beganAt.Sub(fault.beganAt) < probeInterval
		}
		hitsHolder := fault.is(pathFaults...) && fault.isOutstanding() && o.runsOn(fault.node.Host)
		return hitsHolder && j.anyStep(preventsProbes)
	})
}

// hasReturnedUnnoticed reports whether a holder has just been powered on again, before it could count as lost.
func (j *judge) hasReturnedUnnoticed(o *observed) bool {
	return j.anyStep(func(s *step) bool {
		hasReturned := s.is("power-off") && !s.isOutstanding() && slices.Contains(s.active, o)
		return hasReturned && time.Since(s.beganAt) < hostLoss(j.site.Features)
	})
}

// losesProbesUnnoticed reports whether a standby has just had an outage of a LAN link, which no gateway can reveal.
func (j *judge) losesProbesUnnoticed(o *observed) bool {
	return j.site.lacksLANGateway() && j.anyServer(func(m *member) bool {
		return !o.runsOn(m.Host) && j.had(o, m, pathRepair, "short-outage", "dead-port")
	})
}
