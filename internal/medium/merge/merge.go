// Package merge combines OSPF and the peer links into one medium (docs/internals/decisions/media.md). It is pure: package
// daemon/network runs the two media.
//
// OSPF decides whether the medium is up, and whether a member is reachable. The peer links add a second path for
// records, decide the reachability of members that OSPF cannot see at all, and stand in while ospfd is lost.
// With the roll call, a member that is silent on both media is lost before OSPF says so.
package merge

import (
	"maps"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/service"
)

// Merger turns the events of both media into those of one. Its methods return the events for the core.
type Merger struct {
	self   routerid.ID
	areas  []uint32 // that are the scope of a local service
	closed bool     // all areas of this node are stub areas or NSSAs

	up          bool // OSPF is, or the peer links stand in
	standIn     standIn
	roll        rollCall
	behindOSPF  []routerid.ID                // see SetBehindOSPF
	linkScoped  bool                         // a record of this node does not travel over the peer links
	echoes      map[medium.Key]medium.Record // this node's records, as the peer links have them
	incarnation uint64                       // of this node's current records
	floor       uint64                       // incarnations up to this one are not sent to the peers
	highest     uint64                       // incarnation of this node that a peer knows

	records      map[medium.Key]*entry
	outOfScope   map[medium.Key]medium.Record // from the peer links; a reload may add their area
	members      map[routerid.ID]*member      // the configured peers
	unidentified int                          // see SetUnidentified
	ospf         routing
	reach        map[routerid.ID]medium.Reach // as last reported; nil: not since OSPF connected

	events []medium.Event
}

// New returns a merger whose media are down.
func New(self routerid.ID) *Merger {
	return &Merger{
		self: self, records: map[medium.Key]*entry{}, outOfScope: map[medium.Key]medium.Record{}, members: map[routerid.ID]*member{},
		echoes: map[medium.Key]medium.Record{},
	}
}

// Configure sets the other members, and the areas that are the scope of a local service. Call Tick afterwards.
func (m *Merger) Configure(others []routerid.ID, areas []uint32) {
	m.areas = areas
	maps.DeleteFunc(m.members, func(id routerid.ID, p *member) bool { return !slices.Contains(others, id) && !p.linked })
	for _, id := range others {
		m.member(id)
	}
}

// SetUnidentified counts the configured peers that are no members yet, since their router IDs are unknown.
func (m *Merger) SetUnidentified(count int) { m.unidentified = count }

// SetClosed tells whether all areas of this node are stub areas or NSSAs.
func (m *Merger) SetClosed(closed bool) { m.closed = closed }

// SetBehindOSPF names the members to which only ospfd has installed a route. Their peer links fail with it, but are found
// to have failed only when those members take the services over, so they cannot stand in.
func (m *Merger) SetBehindOSPF(members []routerid.ID) { m.behindOSPF = members }

// Set takes this node's records, and returns those for the peer links. While the medium is down there are none: the node stops
// its services, and must not look alive.
func (m *Merger) Set(records []medium.Record) (forPeers []medium.Record) {
	if !m.up || len(records) == 0 || records[0].Version.Incarnation <= m.floor {
		return nil
	}
	m.incarnation = records[0].Version.Incarnation
	if len(m.echoes) > len(records) {
		m.forgetEchoes(records)
	}
	m.linkScoped = slices.ContainsFunc(records, func(r medium.Record) bool { return r.Instance != nil && r.Instance.Scope.Kind == service.ScopeLink })
	return records
}

// forgetEchoes drops the echoes of records that this node no longer has.
func (m *Merger) forgetEchoes(records []medium.Record) {
	kept := make(map[medium.Key]medium.Record, len(records))
	for i := range records {
		if r, echoed := m.echoes[records[i].Key()]; echoed {
			kept[r.Key()] = r
		}
	}
	m.echoes = kept
}

// Up reports whether the medium is up. Otherwise the records on the peer links must be withdrawn.
func (m *Merger) Up() bool { return m.up }

// FromOSPF handles an event of the OSPF medium.
func (m *Merger) FromOSPF(now time.Duration, event medium.Event) []medium.Event {
	switch e := event.(type) {
	case medium.Up:
		if m.standIn.active {
			m.standIn.attached = true
			m.highest = max(m.highest, e.OwnHighest)
			break
		}
		m.up = true
		m.reportRecords()
		m.reportReach(now)
		m.emit(medium.Up{OwnHighest: max(e.OwnHighest, m.highest)})
		m.highest = 0
	case medium.Down:
		if m.standIn.active || m.up && m.mayStandIn() {
			m.beginStandIn(e.Err)
			break
		}
		m.ospfDown()
		m.emit(e)
	case medium.Seen:
		m.seenByOSPF(now, e)
	case medium.Gone:
		m.goneFromOSPF(now, e)
	case medium.Reachable:
		m.ospf.setRoutes(e.Routers)
	case medium.Links:
		m.ospf.links = e
		if !m.standIn.active {
			m.emit(e)
		}
	default:
		m.emit(e)
	}
	return m.finish(now, event)
}

// FromPeers handles an event of the peer medium. Its links and faults do not concern the core.
func (m *Merger) FromPeers(now time.Duration, event medium.Event) []medium.Event {
	switch e := event.(type) {
	case medium.Up:
		m.highest = max(m.highest, e.OwnHighest)
	case medium.Down:
		m.setLinked(nil)
	case medium.Reachable:
		m.setLinked(e.Routers)
	case medium.Seen:
		if e.Record.Author != m.self {
			m.seenByPeers(e.Record)
			break
		}
		m.echoes[e.Record.Key()] = e.Record
		if m.standIn.active {
			m.emit(e)
		}
	case medium.Gone:
		m.goneFromPeers(e)
	}
	return m.finish(now, event)
}

// Tick must be called every second.
func (m *Merger) Tick(now time.Duration) []medium.Event {
	for _, key := range sortedKeys(m.outOfScope) {
		if r := m.outOfScope[key]; m.inScope(r.Instance) {
			m.seenByPeers(r)
		}
	}
	return m.finish(now, nil)
}

// inScope reports whether OSPF would be meant to deliver a record here.
func (m *Merger) inScope(i *medium.Instance) bool {
	switch {
	case i == nil:
		return true
	case i.Scope.Kind == service.ScopeArea:
		return slices.Contains(m.areas, i.Scope.Area)
	}
	return i.Scope.Kind != service.ScopeLink
}

func (m *Merger) ospfDown() {
	m.up, m.floor = false, max(m.floor, m.incarnation)
	m.ospf, m.reach = routing{}, nil
	for key, e := range m.records { // the core has dropped all records
		*e = entry{peer: e.peer}
		if e.peer == nil {
			delete(m.records, key)
		}
	}
	for _, p := range m.members {
		p.inOSPFAt, p.byPeerLink = 0, false
		p.call.stage = medium.NotCalled
	}
}

func (m *Merger) emit(e medium.Event) { m.events = append(m.events, e) }

// finish adds the changes of the levels, and returns all events.
func (m *Merger) finish(now time.Duration, cause medium.Event) []medium.Event {
	if seen, is := cause.(medium.Seen); m.up && (!is || seen.Record.Node != nil) { // instance records change no level
		m.reportReach(now)
	}
	if m.standIn.active {
		m.stepStandIn(now)
	}
	if m.up && m.incarnation > m.floor && m.highest > m.incarnation { // the state was lost, and the clock set back
		m.emit(medium.Up{OwnHighest: m.highest})
		m.highest = 0
	}
	events := m.events
	m.events = nil
	return events
}
