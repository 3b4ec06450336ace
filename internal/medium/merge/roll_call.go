package merge

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
)

// The roll call detects the loss of a member before the routers do (docs/internals/decisions/media.md). A node that lacks the
// heartbeats of a member calls it in its node record, and the member replies with a new node record. It is lost if none
// arrives while this node's own router keeps responding. That includes a frozen member, whose kernel responds to probes.

const (
	// RouterProbeInterval is how often the caller probes the routers that RoutersToProbe returns.
	RouterProbeInterval = 200 * time.Millisecond
	// routerGap is the longest pause in their responses. After a longer one, this node may have been cut off or stalled.
	routerGap = 1500 * time.Millisecond
	// ackGap is the longest pause in their acknowledgments, which may be delayed by half of replyWithin. ARP alone would
	// bypass a firewall that drops the calls or the replies.
	ackGap = 4 * time.Second
	// deafAfter is how long a member repeats its call before it evidently receives no reply.
	deafAfter = 1500 * time.Millisecond
	// replyWithin is OSPF's default RxmtInterval (RFC 2328, appendix C.3).
	replyWithin = 5 * time.Second
	// callEvery repeats a call in a new LSA, because FRR retransmits a lost one only after up to two intervals.
	callEvery = time.Second
	// overdueAfter exceeds the time in which the peer links recover after a repair of this node's own link.
	overdueAfter = 2 * time.Second
)

// rollCall is this node's side of the roll call.
type rollCall struct {
	enabled       bool
	tolerance     time.Duration
	silentDaemons map[routerid.ID]time.Duration // see SetSilentDaemons

	flooded   medium.RollCall // as last reported to the core
	number    uint32          // the highest so far
	calledAt  time.Duration   // when flooded last changed
	echoedAt  time.Duration   // when ospfd last echoed a node record with a call
	ackedAt   time.Duration   // when ospfd last received an acknowledgment, or the pending calls began
	owesReply bool

	// A router has responded, and ospfd has taken the calls, without a gap from connectedSince to connectedAt.
	connectedSince, connectedAt time.Duration
}

// call is the state of the roll call for one member.
type call struct {
	stage    medium.Silence
	since    time.Duration // when it was first called
	excused  bool          // the routers decide until its peer link returns
	abstains bool          // its last node record takes no part: it lacks the setting, or is of an older version
	restarts bool          // its last node record announces that its srrd or ospfd is away

	inMaintenance bool // so says its last node record: it keeps its services while its kernel responds

	frozenSince time.Duration // as in medium.Reach, from the beginning of the call
	isNotFrozen bool          // it has replied to such a call, and its heartbeats are still missing
}

// incomingCall is a member's call for this node. One that stays deaf to the replies is about to take the services over,
// as if it were beyond a partition. It counts as overdue, but never as lost.
type incomingCall struct {
	isNew  bool          // its record has just arrived
	since  time.Duration // 0: its last node record does not call this node
	isDeaf bool
}

func (c *incomingCall) step(now time.Duration) {
	if c.isNew {
		c.isNew = false
		c.since = cmp.Or(c.since, now)
		c.isDeaf = now >= c.since+deafAfter
	}
}

// SetRollCall sets whether this node takes part in roll calls, and the longest stall that a member may have.
func (m *Merger) SetRollCall(enabled bool, tolerance time.Duration) {
	m.roll.enabled = enabled
	m.roll.tolerance = tolerance
}

// SetSilentDaemons names the members whose host responds while their srrd is silent, and since when. Call Tick afterwards.
func (m *Merger) SetSilentDaemons(since map[routerid.ID]time.Duration) { m.roll.silentDaemons = since }

// CallTime returns how long a call takes.
func CallTime(tolerance time.Duration) time.Duration { return max(replyWithin, tolerance+overdueAfter) }

// WhyNoRollCall returns why this node could not call a member that fell silent now; "": it could.
func (m *Merger) WhyNoRollCall(id routerid.ID) string {
	isRouter := func(n medium.Neighbor) bool { return m.members[n.ID] == nil }
	switch p := m.members[id]; {
	case !m.roll.enabled:
		return "medium.detection is routers"
	case m.standIn.active:
		return "this node has lost ospfd"
	case !m.mayCall():
		return "not all servers have medium.detection: heartbeats"
	case !slices.ContainsFunc(m.ospf.links.Neighbors, isRouter):
		return "this node has no OSPF neighbor that is a router"
	case p == nil: // It is this node.
	case p.call.excused || !m.hasLSAsOf(id):
		return "the heartbeats or the LSAs of the active node are missing already"
	}
	return ""
}

// RoutersToProbe returns the OSPF neighbors whose responses a pending call needs. Members do not count: they may be cut
// off together with this node.
func (m *Merger) RoutersToProbe() []medium.Neighbor {
	if !m.awaitsReply() {
		return nil
	}
	isMember := func(n medium.Neighbor) bool { return m.members[n.ID] != nil }
	return slices.DeleteFunc(slices.Clone(m.ospf.links.Neighbors), isMember)
}

// RouterResponded handles a response to a probe. Only that advances a call, so time without evidence never counts.
func (m *Merger) RouterResponded(now time.Duration) []medium.Event {
	r := &m.roll
	if now > r.connectedAt+routerGap || now > r.echoedAt+callEvery+routerGap || now > r.ackedAt+ackGap {
		r.connectedSince = now
	}
	r.connectedAt = now
	return m.finish(now, nil)
}

// RouterAcknowledged notes that ospfd has received an acknowledgment or an update.
func (m *Merger) RouterAcknowledged(now time.Duration) { m.roll.ackedAt = now }

func (c *call) isPending() bool { return c.stage == medium.Called || c.stage == medium.Overdue }

func (m *Merger) awaitsReply() bool {
	for _, p := range m.members {
		if p.call.isPending() {
			return true
		}
	}
	return false
}

// noteEcho handles a record of this node that ospfd has originated.
func (r *rollCall) noteEcho(now time.Duration, own *medium.Record) {
	if own.Node != nil && len(own.Node.RollCall.Called) > 0 {
		r.echoedAt = now
	}
}

// noteNodeRecord handles a new node record of a member, from either medium.
func (m *Merger) noteNodeRecord(r *medium.Record) {
	isCall := slices.Contains(r.Node.RollCall.Called, m.self)
	m.roll.owesReply = m.roll.owesReply || isCall
	p := m.members[r.Author]
	if p == nil {
		return
	}
	p.rejoin.noteRecord(r.Node.Flags)
	p.incoming.isNew = true
	if !isCall {
		p.incoming = incomingCall{}
	}
	p.call = call{
		excused:       p.call.excused || p.call.stage != medium.NotCalled,
		abstains:      r.Node.RollCall.Number == 0,
		restarts:      r.Node.Flags&(medium.Detached|medium.WithoutOSPF) != 0,
		inMaintenance: r.Node.Flags.Has(medium.Maintenance),
		isNotFrozen:   p.call.isNotFrozen || p.call.frozenSince != 0,
	}
}

// mayCall reports whether this node can flood a call, and all members understand it.
func (m *Merger) mayCall() bool {
	for _, p := range m.members {
		if p.call.abstains {
			return false
		}
	}
	return m.roll.enabled && !m.standIn.active
}

// stepRollCall advances the calls, enters them in reach, and reports what this node has to flood.
func (m *Merger) stepRollCall(now time.Duration, reach map[routerid.ID]medium.Reach) {
	var called []routerid.ID
	mayCall := m.mayCall()
	if !m.awaitsReply() {
		m.roll.ackedAt = now
	}
	for _, id := range slices.Sorted(maps.Keys(m.members)) {
		stage := m.stepCall(now, id, mayCall && len(called) < medium.MaxCalled)
		p := m.members[id]
		p.incoming.step(now)
		isCutWhileRejoining := p.rejoin.step(now, m.hasRouteTo(id), p.linked, m.hasLSAsOf(id))
		r := reach[id]
		isDeaf := p.incoming.isDeaf && r.IsRouted()
		r.LacksHeartbeats = mayCall && r.IsRouted() && !p.linked
		switch {
		case stage != medium.NotCalled:
			called = append(called, id)
		case mayCall && (isDeaf || isCutWhileRejoining):
			stage = medium.Overdue
		case !r.LacksHeartbeats:
			continue
		}
		if stage == medium.Lost {
			r = medium.Reach{State: medium.ReachDown, Source: medium.SourceRollCall, InOtherArea: r.InOtherArea}
			r.FrozenSince = p.call.frozenSince
		}
		r.Silence = stage
		reach[id] = r
	}
	m.floodRollCall(now, called)
}

func (m *Merger) hasRouteTo(id routerid.ID) bool { return m.ospf.routes[id].State != medium.ReachDown }

func (m *Merger) hasLSAsOf(id routerid.ID) bool {
	return m.records[medium.Key{Author: id}].floodedByOSPF()
}

func (m *Merger) stepCall(now time.Duration, id routerid.ID, mayCall bool) medium.Silence {
	p := m.members[id]
	c := &p.call
	canReply := m.hasRouteTo(id) && m.hasLSAsOf(id) && !c.restarts
	silentSince := m.roll.silentDaemons[id]
	c.isNotFrozen = c.isNotFrozen && silentSince != 0
	mayBeFrozen := p.linked && silentSince != 0 && !c.isNotFrozen && !c.inMaintenance
	if !p.linked || c.stage == medium.NotCalled {
		c.frozenSince = 0
	}
	switch {
	case !mayCall || !canReply:
		c.stage = medium.NotCalled
		c.excused = false
	case c.stage == medium.Lost:
		// A peer link alone does not end that: the kernel of a rebooted host responds while OSPF has its old records.
	case p.linked && !mayBeFrozen:
		c.stage = medium.NotCalled
		c.excused = p.missing == LSAs && now >= p.missingSince+missingAfter // its reply would not arrive
	case c.excused:
	case c.stage == medium.NotCalled:
		c.stage = medium.Called
		c.since = now
		if mayBeFrozen {
			c.frozenSince = silentSince
		}
	default:
		c.stage = m.roll.stageOf(now, c)
	}
	return c.stage
}

// stageOf returns the stage of a pending call.
func (r *rollCall) stageOf(now time.Duration, c *call) medium.Silence {
	waited := r.connectedAt - max(r.connectedSince, c.since)
	switch {
	case waited >= CallTime(r.tolerance):
		return medium.Lost
	case waited >= overdueAfter && now <= r.connectedAt+routerGap:
		return medium.Overdue
	}
	return medium.Called
}

func (m *Merger) floodRollCall(now time.Duration, called []routerid.ID) {
	r := &m.roll
	repeats := m.awaitsReply() && r.connectedAt >= r.calledAt+callEvery
	isDue := r.flooded.Number == 0 || r.owesReply || repeats || !slices.Equal(called, r.flooded.Called)
	r.owesReply = false
	switch {
	case r.enabled && isDue:
		r.number = max(r.number+1, 1)
		r.flooded = medium.RollCall{Number: r.number, Called: called}
		r.calledAt = now
		m.emit(r.flooded)
	case !r.enabled && r.flooded.Number != 0:
		r.flooded = medium.RollCall{}
		m.emit(r.flooded)
	}
}
