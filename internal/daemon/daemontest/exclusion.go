package daemontest

import (
	"fmt"
	"slices"
	"time"

	"srr/internal/platform/platformtest"
)

// This file judges the rules RunsTwice, SplitBrain and WronglyFenced.

// checkExclusion judges a start. No member of the group of a strict service may then run on another host.
func (j *judge) checkExclusion(o *observed, start platformtest.Event) {
	for _, other := range o.programs {
		// Until a change to strict has succeeded, and once a change from strict has begun, a partition can hide an instance.
		isApart := j.contact(j.site.member(start.Host.Name), j.site.member(other.Host.Name)).apart.heldWithin(reconnectTime)
		isNoLongerStrict := !o.strict && !start.Guarded
		mustAwaitLease := other.Guarded && !(isApart && isNoLongerStrict)
		mustBeAlone := o.exclusive || mustAwaitLease || start.Guarded && !isApart
		if mustBeAlone && other.Host != start.Host {
			const format = "%s starts on %s while %s runs on %s, want one host"
			j.violate(RunsTwice, o.id, fmt.Sprintf(format, start.Service, start.Host.Name, other.Service, other.Host.Name))
		}
	}
}

func (j *judge) checkFencing(e platformtest.Event) {
	isVerification := len(j.steps) == 0
	if !isVerification && !j.hasLostLease(j.site.member(e.Host.Name)) {
		j.violate(WronglyFenced, "", e.String()+", want that only after it has lost its quorum")
	}
}

// split is a time in which several hosts have a service.
type split struct {
	announced period
	inContact period  // two of them hear each other
	server    *member // that the client has reached last
	switches  int     // of the client between them
	isTie     bool    // they began to announce it together, and the clients could reach each

	announcers    []*member // at the last request
	beganTogether []*member
}

func (j *judge) noteSplit(o *observed, server *member) {
	isSilent := func(m *member) bool { return !m.Host.Announces(o.address) }
	announcers := slices.DeleteFunc(slices.Clone(j.site.servers), isSilent)
	s := &o.split
	isSplit := len(announcers) > 1
	if isSplit && o.exclusive {
		text := fmt.Sprintf("%s and %s announce its address, want one host", announcers[0].name, announcers[1].name)
		j.violate(RunsTwice, o.id, text)
	}
	if isSplit && !s.announced.heldWithin(overhead) {
		s.server = server
		s.switches = 0
		s.isTie = false
		s.beganTogether = nil
	}
	hasAnnounced := func(m *member) bool { return slices.Contains(s.announcers, m) }
	if newcomers := slices.DeleteFunc(slices.Clone(announcers), hasAnnounced); len(newcomers) > 1 {
		s.beganTogether = newcomers
	}
	if both := s.beganTogether; isSplit && both != nil && j.clientsOf(both[0]) == j.clientsOf(both[1]) {
		s.isTie = true
	}
	if isSplit && server != nil && server != s.server {
		s.server = server
		s.switches++
	}
	s.announced.note(isSplit)
	s.announcers = announcers
}

// isUndecidableSplit reports whether two hosts announce an address, and neither can know that the client uses the other
// one: a router has chosen between their host routes, no gateway shows the side of the clients, or the client has heard
// both on a LAN.
func (j *judge) isUndecidableSplit(o *observed, m *member) bool {
	wasApart := func(other *member) bool { return j.contact(m, other).apart.heldWithin(j.site.SettleTime()) }
	hasGatewayFailed := j.anyServer(func(other *member) bool { return j.hasFault(other, "gateway-down") })
	hadNoGateway := hasGatewayFailed && !j.anyServer(j.reachesGateway)
	lostGatewayWithPeer := j.site.ManagementGateway && j.anyStep(func(s *step) bool {
		return s.is("management-off") && j.anyOther(m, func(other *member) bool { return s.spans(j.contact(m, other).noRoute.began) })
	})
	lostAllLinks := j.anyStep(func(s *step) bool { return s.is("switch-reboot") && s.lastedWithin(reconnectTime) })
	lacksEvidence := j.site.Routed || hadNoGateway || lostGatewayWithPeer || lostAllLinks
	isAmbiguous := lacksEvidence || j.wasBrieflyIsolated(m) || o.split.switches > 1 || o.split.isTie
	return o.split.announced.heldWithin(overhead) && isAmbiguous && j.anyOther(m, wasApart)
}

// wasBrieflyIsolated reports whether the port of a rival without a gateway on its LAN has returned before it could be sure
// of its isolation, which takes 2 s plus the tolerance after its takeover.
func (j *judge) wasBrieflyIsolated(m *member) bool {
	f := j.site.Features
	certainAfter := hostLoss(f) + 2*time.Second + f.Tolerance + overhead
	return f.lacksLANGateway() && j.anyStep(func(s *step) bool {
		hasJustEnded := s.is("dead-port") && s.node != m && !s.isOutstanding() && s.lastedWithin(pathRepair)
		return hasJustEnded && s.repairedAt.Sub(s.beganAt) < certainAfter
	})
}

// checkSplitBrain demands that of two servers that hear each other, one gives the service up.
func (j *judge) checkSplitBrain(o *observed) {
	var names []string
	hasIt := func(m *member) bool { return o.runsOn(m.Host) && o.worksOn(m.Host) }
	for _, m := range j.site.servers {
		isRival := func(other *member) bool {
			isSplitLAN := o.isProxy() && !m.Uplink.Reaches(other.Uplink) // see "A LAN that is split" in docs/lan.md
			return hasIt(other) && j.hears(m, other, reconnectTime) && !isSplitLAN
		}
		if hasIt(m) && j.anyOther(m, isRival) {
			names = append(names, m.name)
		}
	}
	p := &o.split.inContact
	p.note(len(names) > 1 && !j.isInMaintenance(o))
	if p.hasHeldFor(joinTime) {
		j.violate(SplitBrain, o.id, fmt.Sprintf("%v have run it in contact for %s, want one", names, time.Since(p.began)))
	}
}
