package daemontest

import (
	"context"
	"fmt"
	"slices"
	"time"

	"srr/internal/base/clock"
)

// This file judges the rules Unserved and Green.

// overhead is all that an outage may take beyond the timers and the programs: messages, writes, the probe for a duplicate
// address, and the client's next request.
const overhead = 500 * time.Millisecond

// awaitTime is how long after its join the absence of another node is only the notice "awaited".
const awaitTime = 15 * time.Second

type pathKey struct {
	server *member
	client *serviceClient
}

func (o *observed) isDown() bool {
	for _, outage := range o.outages {
		if outage.holds {
			return true
		}
	}
	return false
}

// noteResponses sends the requests of the clients.
func (j *judge) noteResponses(o *observed) {
	var reached *member
	for _, c := range j.site.clients {
		server := j.server(o.service, c)
		outage := o.outages.of(c)
		if server != nil && outage.holds {
			j.site.logf("%s reaches %s on %s after %s", c.host.Name, o.id, server.name, time.Since(outage.began))
		}
		outage.note(server == nil)
		if reached == nil {
			reached = server
		}
	}
	isDisturbed := o.isDown() || reached != o.holder
	for _, s := range j.steps {
		if isDisturbed && s.lastedWithin(reconnectTime) {
			s.sawOutage[o] = true
		}
	}
	for _, m := range j.site.servers {
		o.ran.of(m).note(o.hasProgramOn(m) || o.runsOn(m.Host))
	}
	j.noteSplit(o, reached)
	j.noteHolder(o, reached)
}

func (j *judge) checkOutage(o *observed) {
	for _, m := range j.site.servers {
		mayWait := j.noteWaits(o, m)
		for _, c := range j.site.clients {
			hasPath := !j.hosts[m].noPath.of(c).heldWithin(pathRepair)
			able := o.able.of(pathKey{server: m, client: c})
			able.note(hasPath && !mayWait)
			if outage := o.outages.of(c); outage.holds && able.holds {
				ableAt := able.began
				if j.relievesHolder(o, m, time.Since(outage.began)) {
					ableAt = latest(ableAt, outage.began, j.detectedAt(o, (*step).isFault)).Add(recallAfter)
				}
				j.demandResponse(o, outage.began, ableAt, m.name+" could serve "+c.host.Name)
			}
		}
	}
	if h := o.handover; h != nil && j.isAsPlanned(o) {
		j.demandResponse(o, h.at, h.at, h.from.name+" has given it up for "+h.reason.name)
	}
}

// mayBeRecalled reports whether a server is drained, and another one that runs srrd has lacked a path within some time.
func (j *judge) mayBeRecalled(m *member, within time.Duration) bool {
	return j.hasFault(m, "drain", "drain-for-reboot") && j.anyOther(m, func(other *member) bool { return j.lackedPath(other, within) })
}

// relievesHolder is mayBeRecalled if that other server has run the service. A drained server waits for no dead holder.
func (j *judge) relievesHolder(o *observed, m *member, within time.Duration) bool {
	isUnreachedHolder := func(other *member) bool { return j.lackedPath(other, within) && o.ran.of(other).heldWithin(within) }
	return j.mayBeRecalled(m, within) && j.anyOther(m, isUnreachedHolder)
}

func (j *judge) lackedPath(m *member, within time.Duration) bool {
	return j.isUp(m) && j.hosts[m].noPath.of(j.site.clients[0]).heldWithin(within)
}

// demandResponse allows an outage a stop and a start, from when it was detected and a server was able to end it.
func (j *judge) demandResponse(o *observed, began, ableAt time.Time, why string) {
	from := latest(began, ableAt, j.detectedAt(o, (*step).isFault), j.redirectedAt(o))
	limit := j.stopAndStart(o, began)
	if time.Since(from) > limit {
		const format = "down since %s; %s, want a response within %s for detection and waits, and %s for a stop and a start"
		j.violate(Unserved, o.id, fmt.Sprintf(format, began.Format(clockFormat), why, from.Sub(began), limit))
	}
}

// redirectedAt is when an operator has last chosen another server for a service. That ends a start which is under way.
func (j *judge) redirectedAt(o *observed) (at time.Time) {
	for _, s := range j.steps {
		if s.is("move") && s.concerns(o) && !s.isRefused() {
			at = latest(at, s.beganAt, s.repairedAt)
		}
	}
	return at
}

func latest(times ...time.Time) (last time.Time) {
	for _, t := range times {
		if t.After(last) {
			last = t
		}
	}
	return last
}

// detectedAt is when the cluster must have noticed the selected steps that concern a service.
func (j *judge) detectedAt(o *observed, selects func(*step) bool) (at time.Time) {
	for _, s := range j.steps {
		if s.detection != nil && selects(s) && s.concerns(o) {
			at = latest(at, j.observableAt(s, o).Add(s.detection(j.site.Features)))
		}
	}
	return at
}

// observableAt is when the detection of a fault has begun. A new srrd begins again, and probes need a silent address.
func (j *judge) observableAt(s *step, o *observed) time.Time {
	at := s.beganAt
	if silent := j.hosts[s.node].silent; !silent.holds && s.lastedUntil(silent.last.Add(overhead)) {
		at = latest(at, silent.last)
	}
	if s.is("hang") {
		at = at.Add(j.timeWithoutChecks(s))
	}
	if s.is("wrong", "false-alarm") { // A restart resets the timeout of the check.
		for _, later := range j.steps {
			restarts := later.isChange() || later.is("restart")
			if restarts && later.concerns(o) && s.lastedUntil(later.beganAt) {
				at = latest(at, later.beganAt.Add(comeback(j.site.Features)))
			}
		}
	}
	needsProbes := s.is("session-down") || j.site.Routed && s.is(routedDoubts...)
	if !needsProbes || j.site.RoutingCheck {
		return at
	}
	if outage := o.outages.of(j.site.clients[0]); s.is("session-down") && s.lastedUntil(outage.began) {
		at = latest(at, outage.began)
	}
	for _, repaired := range j.steps { // A standby probes once its route is usable again.
		tookRoute := repaired.is("no-default-route", "link-down") || repaired.is(routedDoubts...)
		isOfOnlyStandby := tookRoute && repaired.node != s.node && len(j.site.servers) == 2
		if isOfOnlyStandby && !repaired.isOutstanding() && s.lastedUntil(repaired.repairedAt) {
			at = latest(at, repaired.repairedAt.Add(pathRepair))
		}
	}
	for _, split := range j.steps {
		if split.is("partial-partition") && split.overlaps(s) {
			at = latest(at, j.probesCountAfter(split))
		}
	}
	for _, start := range o.programs {
		if start.Host == s.node.Host && s.lastedUntil(start.At) {
			at = latest(at, start.At.Add(j.stopAndStart(o, start.At)))
		}
	}
	if ran := o.ran.of(s.node); s.lastedUntil(ran.began) && ran.began.After(s.beganAt) { // also once that program has stopped
		at = latest(at, ran.began.Add(j.stopAndStart(o, ran.began)))
	}
	return latest(at, j.probedSince(s.node))
}

// timeWithoutChecks is how long restarts of srrd have held up the detection of a hang. As in a stall, the time without srrd
// does not count against a check, so the interrupted one is repeated. The earlier ones still count.
func (j *judge) timeWithoutChecks(hang *step) (lost time.Duration) {
	f := j.site.Features
	for _, s := range j.steps {
		detecting := span{began: hang.beganAt, ended: hang.beganAt.Add(hungCheck(f) + lost)}
		if s.restartsDaemon && s.hits(hang.node) && detecting.contains(s.beganAt) {
			lost += s.detection(f) - joinTime + checkTimeout
		}
	}
	return lost
}

// probesCountAfter is when a partition no longer hides the probes' results. The last success of a standby counts until that
// is missed, and the only standby probes again after the repair.
func (j *judge) probesCountAfter(split *step) time.Time {
	if len(j.site.servers) == 2 {
		return split.repairedAt
	}
	return split.beganAt.Add(hostLoss(j.site.Features))
}

// probedSince is when the first of the standbys that are up must have begun to probe; zero if none is up.
func (j *judge) probedSince(holder *member) time.Time {
	var starts []time.Time
	for _, m := range j.site.servers {
		if m != holder && j.isUp(m) {
			starts = append(starts, j.hosts[m].down.last.Add(probeInterval))
		}
	}
	if len(starts) == 0 {
		return time.Time{}
	}
	return slices.MinFunc(starts, time.Time.Compare)
}

// stopAndStart is how long the programs take to move, with the faults that they have had since a time.
func (j *judge) stopAndStart(o *observed, since time.Time) time.Duration {
	healthy := j.site.healthyBehavior()
	d := healthy.StopTime + healthy.StartTime + overhead
	for _, s := range j.steps {
		hasCost := s.cost != nil && !(s.ofService && o.isProxy()) // SRR does not restart that program
		if hasCost && s.concerns(o) && s.lastedUntil(since.Add(-requestInterval)) {
			d += s.cost(j.site.Features)
		}
	}
	return d
}

// isDetected reports whether status must show an outage of a service by now. By its help, status excuses an operator's
// command, and evidence that is missing during a start.
func (j *judge) isDetected(o *observed) bool {
	outage := o.outages.of(j.site.observableClient())
	if !outage.holds || j.isUnmanaged(o) || o.unmanaged.heldWithin(requestInterval) {
		return false
	}
	mayBeCause := func(s *step) bool { return s.isFault() || s.is("gateway-down") }
	return time.Since(latest(outage.began, j.detectedAt(o, mayBeCause))) > j.stopAndStart(o, outage.began)
}

// detectedOutage returns a service whose outage status on a server must show by now; nil if there is none.
func (j *judge) detectedOutage(m *member) *observed {
	defer j.lock()()
	for _, svc := range j.site.services {
		o := j.services[svc.id]
		awaitsPeers := j.runsAlone(o, m) && j.hosts[m].down.heldWithin(joinTime+j.site.Tolerance+awaitTime) // see lastServer
		if j.isDetected(o) && !j.isJoining(m) && !awaitsPeers {
			return o
		}
	}
	return nil
}

// checkStatus reads status as soon as an outage has outlasted its detection, and then pauses.
func (j *judge) checkStatus(ctx context.Context) {
	hasRead := false
	for _, m := range j.site.servers {
		o := j.detectedOutage(m)
		if o == nil {
			continue
		}
		hasRead = true
		output, code := m.status()
		if code != 0 {
			j.checkSeverity(m)
			continue
		}
		time.Sleep(overhead) // the outage may just be ending
		if j.detectedOutage(m) == o {
			j.report(Green, o.id, fmt.Sprintf("status on %s exits with 0, want a problem:\n%s", m.name, output))
		}
	}
	if hasRead {
		clock.Pause(ctx, statusInterval)
	}
}
