package merge

import (
	"maps"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/discovery"
)

// The values of discovery.Reach.Source that this package adds.
const (
	SourcePeerLink  = "peer link"
	SourceAdjacency = "adjacency"
)

const (
	// convergeWithin is how long after the first adjacency ospfd lists routers, and the peer links work over its routes.
	// With FRR's default timers that takes 10 s.
	convergeWithin = 15 * time.Second
	// missingAfter is how long one medium may lack a member that the other one has, before that is a fault.
	missingAfter = 15 * time.Second
)

// routing is the state of the current OSPF session.
type routing struct {
	routes    map[routerid.ID]discovery.Reach
	neighbors []routerid.ID
	fullSince time.Duration
	listed    bool // ospfd has listed a router
	floods    bool // it has delivered a record of another node
	// opaqueless is set while no neighbor supports opaque LSAs. ospfd then lists no routers at all.
	opaqueless bool
}

func (r *routing) setRoutes(routes map[routerid.ID]discovery.Reach) {
	r.routes = routes
	r.listed = r.listed || len(routes) > 0
}

func (r *routing) setNeighbors(now time.Duration, full []routerid.ID) {
	if len(r.neighbors) == 0 {
		r.fullSince = now
	}
	r.neighbors = full
}

// member is the state of a configured peer.
type member struct {
	linked bool // its host responds on a peer link
	cutOff bool // its node record says that it has no OSPF neighbor
	inOSPF bool // OSPF has reached it, or has delivered one of its records
	// standsIn is set while the peer link decides whether it is reachable, because OSPF has never seen it.
	standsIn bool

	missing      Missing
	missingSince time.Duration
}

func (m *Merger) member(id routerid.ID) *member {
	if m.members[id] == nil {
		m.members[id] = &member{}
		m.members[id].inOSPF = m.records[discovery.Key{Author: id}].floodedByOSPF()
	}
	return m.members[id]
}

func (e *entry) floodedByOSPF() bool { return e != nil && e.ospf != discovery.Version{} }

func (m *Merger) setLinked(reach map[routerid.ID]discovery.Reach) {
	changed := map[routerid.ID]bool{}
	for id, p := range m.members {
		linked := reach[id].State != discovery.ReachDown
		if linked != p.linked {
			p.linked, changed[id] = linked, true
		}
	}
	if len(changed) > 0 {
		m.recheck(func(key discovery.Key) bool { return changed[key.Author] })
	}
}

// reportReach emits the routers that OSPF reaches, and the members for which the peer links stand in.
func (m *Merger) reportReach(now time.Duration) {
	reach := map[routerid.ID]discovery.Reach{}
	maps.Copy(reach, m.ospf.routes)
	m.noteOpaqueless(now)
	if m.ospf.opaqueless {
		for _, id := range m.ospf.neighbors {
			reach[id] = discovery.Reach{State: discovery.ReachUp, Source: SourceAdjacency}
		}
	}
	for id, p := range m.members {
		routed := m.ospf.routes[id].State != discovery.ReachDown
		p.inOSPF = p.inOSPF || routed
		p.standsIn = p.linked && !p.cutOff && !routed && (p.standsIn || !p.inOSPF)
		if p.standsIn {
			reach[id] = discovery.Reach{State: discovery.ReachUp, Source: SourcePeerLink}
		}
		if missing := m.missingFor(id, p, routed); missing != p.missing {
			p.missing, p.missingSince = missing, now
		}
	}
	if m.reach == nil || !maps.Equal(reach, m.reach) {
		m.reach = reach
		m.emit(discovery.Reachable{Routers: reach})
	}
}

// noteOpaqueless concludes that no neighbor supports opaque LSAs. The join gate opens on that, so the peer links must
// have had the time to find the members.
func (m *Merger) noteOpaqueless(now time.Duration) {
	r := &m.ospf
	allLinked := len(m.members) > 0 && !slices.ContainsFunc(slices.Collect(maps.Values(m.members)), func(p *member) bool { return !p.linked })
	searched := r.opaqueless || allLinked || now >= r.fullSince+convergeWithin
	r.opaqueless = !r.listed && !r.floods && len(r.neighbors) > 0 && searched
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

func (m *Merger) missingFor(id routerid.ID, p *member, routed bool) Missing {
	e := m.records[discovery.Key{Author: id}]
	streams := p.linked && e != nil && e.peer != nil
	switch {
	case len(m.ospf.neighbors) == 0:
		return Nothing // this node is cut off
	case streams && p.cutOff, streams && !routed && !p.standsIn:
		return Route
	case streams && e.ospf.Less(e.peer.Version):
		return LSAs
	case !p.linked && routed && e.floodedByOSPF():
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
