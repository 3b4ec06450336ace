package daemontest

import (
	"net/netip"
	"slices"
	"time"

	"srr/internal/platform/platformtest"
)

// This file tells what the cluster could do. It asks the virtual hosts and the injected faults, and never srrd.

// hostState is the recent past of a member.
type hostState struct {
	down        period // srrd does not run
	silent      period // srrd does not run, or has stalled
	isolated    period // it reaches neither a peer nor its gateway
	noGateway   period
	noQuorum    period // it could not renew a lease
	cannotRenew period // that, or a pair is stalled
	unrenewed   period // that, with the gaps that are too short for a renewal
	lapsed      period // that has lasted until its services stop
	worseOff    period // more clients reach another server
	noPath      periods[*serviceClient]
}

func (j *judge) noteHosts() {
	for m, h := range j.hosts {
		h.down.note(!m.Running())
		h.silent.note(h.down.holds || j.hasFault(m, "stall", "stall-all", "short-pause", "pause"))
		for _, c := range j.site.clients {
			h.noPath.of(c).note(!j.pathWorks(m, c))
		}
	}
	j.noteContacts()
	j.noteRace()
	for _, m := range j.site.servers {
		isBetter := func(other *member) bool { return j.isUp(other) && j.clientsOf(other) > j.clientsOf(m) }
		j.hosts[m].worseOff.note(j.anyOther(m, isBetter))
		j.hosts[m].noGateway.note(!j.reachesGateway(m))
		j.hosts[m].isolated.note(j.hearsNoPeer(m) && !j.reachesGateway(m))
		j.hosts[m].noQuorum.note(j.hosts[m].silent.holds || !j.hasMajority(m, j.votes))
		j.noteLapse(m)
	}
}

// noteLapse adds up stalls that follow each other, although each is within the tolerance.
func (j *judge) noteLapse(m *member) {
	h := j.hosts[m]
	isStalled := func(server *member) bool { return j.hasFault(server, "short-pause", "short-outage") }
	needsBoth := j.site.Voters == StorageWitness && j.race.winner == nil
	h.cannotRenew.note(h.noQuorum.holds || needsBoth && j.anyServer(isStalled))
	h.unrenewed.note(h.cannotRenew.heldWithin(slowestRenewal))
	h.lapsed.note(h.cannotRenew.holds && h.unrenewed.hasHeldFor(leaseLapse(j.site.Features)-requestInterval))
}

// votes reports whether a member is up, and has had the time to become a voter again after its removal or replacement.
func (j *judge) votes(m *member) bool {
	hasJustJoined := func(s *step) bool {
		return s.is("remove-node", "lose-host") && s.node == m && !s.isOutstanding() && s.lastedWithin(2*joinTime)
	}
	return j.isUp(m) && !j.anyStep(hasJustJoined)
}

func (j *judge) anyServer(matches func(*member) bool) bool {
	return slices.ContainsFunc(j.site.servers, matches)
}

func (j *judge) anyOther(m *member, matches func(*member) bool) bool {
	return j.anyServer(func(other *member) bool { return other != m && matches(other) })
}

func (j *judge) isUp(m *member) bool { return !j.hosts[m].down.holds }

// server returns the server that responds to a client; nil if none does. One that has withdrawn the address does not
// count, although the router may still send to it.
func (j *judge) server(svc *service, c *serviceClient) *member {
	h := c.host.Reach(svc.address)
	for _, m := range j.site.servers {
		if m.Host == h && h.Announces(svc.address) && svc.worksOn(h) && svc.servesIfForwarded(c, h) {
			return m
		}
	}
	return nil
}

// servesIfForwarded reports whether a new connection of a client is served, although the holder may forward it.
func (svc *service) servesIfForwarded(c *serviceClient, holder *platformtest.Host) bool {
	if !holder.Forwards() {
		return true
	}
	target := c.host.Acceptor(netip.AddrPortFrom(svc.address, 80))
	return target != nil && svc.worksOn(target)
}

// pathWorks reports whether a client would reach a service address on a server.
func (j *judge) pathWorks(m *member, c *serviceClient) bool {
	if c.onLAN != nil {
		return m.Uplink.Reaches(c.onLAN)
	}
	lacksRoute := !j.site.hasRouteToClient() && j.hasFault(m, "no-default-route")
	return m.Uplink.Reaches(m.network.Gateway) && !lacksRoute && !j.hasFault(m, "session-down")
}

// clientsOf counts the clients that would reach a server.
func (j *judge) clientsOf(m *member) (count int) {
	for _, lost := range j.hosts[m].noPath {
		if !lost.holds {
			count++
		}
	}
	return count
}

func (j *judge) reachesGateway(m *member) bool {
	return m.gateway.IsValid() && !j.hasFault(m, "no-default-route") && m.Host.Reach(m.gateway) != nil
}

func reaches(from, to *member) bool {
	return slices.ContainsFunc(to.addresses, func(a netip.Addr) bool { return from.Host.Reach(a) == to.Host })
}

// canWrite reports whether a member can save a claim or a vote.
func (j *judge) canWrite(m *member) bool {
	return j.isUp(m) && !j.hasFault(m, "disk-hang", "disk-full")
}

// hasVotedForALease reports whether a voter has run for a whole lease, with the same other voters.
func (j *judge) hasVotedForALease(m *member) bool {
	quiet := leaseExpiry(j.site.Features)
	isChange := func(s *step) bool {
		return s.is("renumber", "lose-host", "remove-node") && s.lastedWithin(quiet+joinTime)
	}
	wasChanged := j.anyStep(func(s *step) bool { return isChange(s) && !s.node.erased })
	return j.canWrite(m) && !j.hosts[m].down.heldWithin(quiet) && !wasChanged
}

// hasMajority reports whether a server reaches enough voters that satisfy a condition.
func (j *judge) hasMajority(m *member, counts func(voter *member) bool) bool {
	votes := 0
	for voter := range j.hosts {
		isReached := voter == m || !j.contact(m, voter).noRoute.holds
		if isReached && counts(voter) {
			votes++
		}
	}
	if j.site.Voters != StorageWitness {
		return votes >= 2
	}
	peer := j.site.otherServer(m)
	switch {
	case j.race.winner == m:
		return counts(m)
	case j.race.winner == peer && !j.race.isWrong:
		return false
	case j.isUp(peer) && !j.contact(m, peer).noRoute.holds:
		return votes == 2
	}
	return counts(m) && j.canBid(m)
}

// failures counts the recent failures of a service's programs on a server.
func (j *judge) failures(o *observed, m *member) (count int) {
	for _, s := range j.steps {
		isFailure := s.is("hang", "die", "dependency-dies") || s.is(illnesses...)
		if isFailure && s.concerns(o) && s.hits(m) && time.Since(s.beganAt) < restartWindow {
			count++
		}
	}
	return count
}

// mayHaveFailed reports whether a service may have failed on a server, and has not been cleared since.
func (j *judge) mayHaveFailed(o *observed, m *member) bool {
	return j.failures(o, m) > 1 || j.anyStep(func(s *step) bool {
		delaysItsStop := func(slow *step) bool {
			return slow.is("slow-stop") && slow.concerns(o) && slow.hits(m) && slow.spans(s.beganAt)
		}
		hasHungStop := s.is("hang") && j.anyStep(delaysItsStop)
		causesFailure := s.is(illnesses...) || s.is("stop-fails", "session-down", "filter-pings") || hasHungStop
		isDoubt := j.site.Routed && !j.site.RoutingCheck && s.is(routedDoubts...)
		hasFailedTrial := isDoubt && o.plannedAt.After(s.beganAt)
		hasHadEffect := s.sawOutage[o] || s.is(illnesses...) && slices.Contains(s.active, o) // also beside another instance
		return (causesFailure || hasFailedTrial || s.failsStart) && s.concerns(o) && s.hits(m) && hasHadEffect && s.lastedUntil(j.recoveredAt)
	})
}
