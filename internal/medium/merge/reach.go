package merge

import (
	"maps"
	"time"

	"srr/internal/alarm"
	"srr/internal/base/routerid"
	"srr/internal/medium"
)

// The values of medium.Reach.Source that this package adds.
const (
	SourcePeerLink  = "peer link"
	SourceAdjacency = "adjacency"
)

const (
	// convergeWithin is how long after the first adjacency ospfd lists routers, and the peer links work over its routes.
	// With FRR's default timers that takes 10 s.
	convergeWithin = 15 * time.Second
	// explainedWithin is how long after the flush of its LSAs a member reports the loss of its ospfd.
	explainedWithin = 2 * time.Second
	// missingAfter is how long one medium may lack a member that the other one has, before that is a fault.
	missingAfter = alarm.MediumMissingAfter
)

// routing is the state of the current OSPF session.
type routing struct {
	routes     map[routerid.ID]medium.Reach
	links      medium.Links
	blindSince time.Duration // since when a neighbor has been Full while ospfd lists no router; 0: that is not so
	listed     bool          // ospfd has listed a router
	floods     bool          // it has delivered a record of another node
	// opaqueless is set while no neighbor supports opaque LSAs. ospfd then lists no routers at all.
	opaqueless bool
}

func (r *routing) setRoutes(routes map[routerid.ID]medium.Reach) {
	r.routes = routes
	r.listed = r.listed || len(routes) > 0
}

// member is the state of a configured peer.
type member struct {
	linked bool // its host responds on a peer link
	cutOff bool // its node record says that it has no OSPF neighbor
	// withoutOSPF: its node record says that it has lost ospfd, or OSPF has flushed that record, as ospfd does when it exits.
	withoutOSPF bool
	// excusedUntil is how long it needs no route after that, or after its srrd has exited for a restart. Its route may return
	// later than its ospfd, and an srrd that starts without ospfd sends no records, but runs its services for a while.
	excusedUntil time.Duration
	level        uint8 // of its node record
	// untrusted: its srrd runs, and refuses the stream.
	untrusted bool
	streamed  bool          // the peer link has delivered its node record, so it is no older version
	inOSPFAt  time.Duration // when OSPF first reached it, or delivered one of its records; 0: never
	// byPeerLink is set while the peer link decides whether it is reachable, because OSPF cannot tell.
	byPeerLink bool

	missing      Missing
	missingSince time.Duration

	call     call
	incoming incomingCall
	rejoin   rejoin
}

func (m *Merger) member(id routerid.ID) *member {
	if m.members[id] == nil {
		m.members[id] = &member{}
	}
	return m.members[id]
}

func (e *entry) floodedByOSPF() bool { return e != nil && e.ospf != medium.Version{} }

// justFlushed reports whether OSPF has flushed a record that the peer link still has. Its author's next one says why.
func (e *entry) justFlushed(now time.Duration) bool {
	return !e.floodedByOSPF() && e.flushedAt != 0 && now < e.flushedAt+explainedWithin
}

func (e *entry) streamed() bool { return e != nil && e.peer != nil }

func (m *Merger) setLinked(reach map[routerid.ID]medium.Reach) {
	changed := map[routerid.ID]bool{}
	for id, p := range m.members {
		linked := reach[id].State != medium.ReachDown
		p.untrusted = reach[id].Untrusted
		if linked != p.linked {
			p.linked, changed[id] = linked, true
		}
	}
	if len(changed) > 0 {
		m.recheck(func(key medium.Key) bool { return changed[key.Author] })
	}
}

// reportReach emits the routers that OSPF reaches, and the members whose reachability the peer links decide.
func (m *Merger) reportReach(now time.Duration) {
	reach := map[routerid.ID]medium.Reach{}
	maps.Copy(reach, m.ospf.routes)
	m.noteOpaqueless(now)
	if m.ospf.opaqueless {
		for _, id := range m.ospf.links.Full {
			reach[id] = medium.Reach{State: medium.ReachUp, Source: SourceAdjacency}
		}
	}
	for id, p := range m.members {
		routed := m.ospf.routes[id].State != medium.ReachDown
		node := m.records[medium.Key{Author: id}]
		if p.inOSPFAt == 0 && (routed || node.floodedByOSPF()) {
			p.inOSPFAt = now
		}
		p.noteOSPFd(now, node, routed)
		standsIn := m.standIn.active || now < p.excusedUntil
		p.byPeerLink = p.linked && !routed && (standsIn || !p.cutOff && m.ospfCannotTell(now, p, node.streamed()))
		if p.byPeerLink {
			// An older version refuses every stream. That proves nothing where its LSAs would arrive.
			untrusted := p.untrusted && (p.streamed || m.ospf.opaqueless || m.closed)
			reach[id] = medium.Reach{State: medium.ReachUp, Source: SourcePeerLink, Untrusted: untrusted}
		}
		if missing := m.missingFor(p, node, routed); missing != p.missing {
			p.missing, p.missingSince = missing, now
		}
	}
	m.stepRollCall(now, reach)
	if m.reach == nil || !maps.Equal(reach, m.reach) {
		m.reach = reach
		m.emit(medium.Reachable{Routers: reach})
	}
}

// ospfCannotTell reports whether the lack of an OSPF route says nothing about a member. LSAs can outlive their author by
// an hour, so a member that has some must also stream its records.
func (m *Merger) ospfCannotTell(now time.Duration, p *member, streams bool) bool {
	switch {
	case p.inOSPFAt == 0:
		return true
	case m.ospf.opaqueless:
		return p.byPeerLink || streams
	}
	return p.byPeerLink && streams && now < p.inOSPFAt+convergeWithin // its route follows its LSAs
}

// noteOpaqueless concludes that no neighbor supports opaque LSAs. The join gate opens on that, so the peer links must
// have had the time to find the members.
func (m *Merger) noteOpaqueless(now time.Duration) {
	r := &m.ospf
	if len(r.links.Full) == 0 || len(r.routes) > 0 {
		r.blindSince, r.opaqueless = 0, false
		return
	}
	if r.blindSince == 0 {
		r.blindSince = now
	}
	linked := 0
	for _, p := range m.members {
		if p.linked {
			linked++
		}
	}
	waited := now >= r.blindSince+convergeWithin
	if r.listed || r.floods {
		r.opaqueless = waited && (r.opaqueless || linked > 0)
	} else {
		allLinked := linked > 0 && linked == len(m.members)+m.unidentified
		r.opaqueless = r.opaqueless || waited || allLinked
	}
}

// Missing is the medium that lacks a member which the other medium has.
type Missing uint8

// The faults.
const (
	Nothing Missing = iota
	LSAs
	Route
	PeerLink
)

func (m *Merger) missingFor(p *member, node *entry, routed bool) Missing {
	streams := p.linked && node.streamed()
	switch {
	case len(m.ospf.links.Full) == 0, m.standIn.active, p.withoutOSPF:
		return Nothing // this node is cut off, or one of the two reports the loss of its ospfd
	case streams && p.cutOff, streams && !routed && !p.byPeerLink:
		return Route
	case streams && (m.ospf.opaqueless || node.ospf.Less(node.peer.Version)):
		return LSAs
	case !p.linked && routed && p.call.stage != medium.Lost:
		return PeerLink
	}
	return Nothing
}

// Missing returns the lasting faults by member.
func (m *Merger) Missing(now time.Duration) map[routerid.ID]Missing {
	all := map[routerid.ID]Missing{}
	for id, p := range m.members {
		if m.up && p.missing != Nothing && now >= p.missingSince+missingAfter {
			all[id] = p.missing
		}
	}
	return all
}
