package status

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/base/routerid"
)

// Expected is a node that the configuration names, other than a witness.
type Expected struct {
	Name string
	By   string // api.ExpectedPeer or api.ExpectedVoter
	// RouterID is 0 for a voter that has never shown its certificate, and so may be a witness.
	RouterID routerid.ID
	// Exact: the node cannot have another router ID. Otherwise RouterID is used until a node of that name is heard.
	Exact bool
}

// Member is the state of another node that is kept across restarts. It is for display only: holds and placement do
// not depend on it.
type Member struct {
	RouterID routerid.ID `json:"router_id"`
	Name     string      `json:"name,omitempty"`
	LastSeen time.Time   `json:"last_seen,omitzero"`
	// Forgotten hides the node's remaining records and state, until it is heard again.
	Forgotten bool `json:"forgotten,omitempty"`
}

const (
	// MaxMembers bounds the roster. The core knows no more nodes than this.
	MaxMembers = 1024
	// saveSeenEvery is how far LastSeen of a node that is up may lag on disk.
	saveSeenEvery = 10 * time.Minute
	// awaitFor is how long after this node has joined the others may take to start.
	awaitFor = 15 * time.Second
	// joinsBy limits how long a join gate that stays closed prolongs that.
	joinsBy = time.Minute
)

// roster lists the nodes that were heard before.
type roster struct {
	members map[routerid.ID]*Member
	unsaved bool
	savedAt time.Duration
	// unidentified names an expected member whose router ID is not known; "": there is none.
	unidentified string

	began      time.Duration // of this run of srrd
	joined     bool
	awaitUntil time.Duration
}

// Restore loads the members that Unsaved returned in an earlier run. It skips damaged entries.
func (v *View) Restore(saved []Member) {
	for _, m := range saved {
		if m.RouterID != 0 && api.Printable(m.Name) {
			*v.roster.entry(m.RouterID) = m
		}
	}
}

// Unsaved returns all members, by router ID, if they have changed since the last call.
func (v *View) Unsaved() (all []Member, changed bool) {
	if !v.roster.unsaved {
		return nil, false
	}
	v.roster.unsaved = false
	return v.Members(), true
}

// Members returns the roster, sorted by router ID.
func (v *View) Members() []Member {
	all := make([]Member, 0, len(v.roster.members))
	for _, id := range slices.Sorted(maps.Keys(v.roster.members)) {
		all = append(all, *v.roster.members[id])
	}
	return all
}

// Forget stops expecting a node. diagnosis.MayForget says whether that is allowed.
func (v *View) Forget(id routerid.ID) {
	v.roster.forget(id)
	v.roster.unsaved = true // also if an earlier attempt to save has failed
}

func (r *roster) forget(id routerid.ID) {
	if m := r.entry(id); !m.Forgotten {
		m.Forgotten, r.unsaved = true, true
	}
}

func (r *roster) forgotten(id routerid.ID) bool {
	return r.members[id] != nil && r.members[id].Forgotten
}

// entry finds or adds a member. A full roster drops a forgotten one, or else the one seen longest ago.
func (r *roster) entry(id routerid.ID) *Member {
	if m := r.members[id]; m != nil {
		return m
	}
	if r.members == nil {
		r.members = map[routerid.ID]*Member{}
	}
	if len(r.members) >= MaxMembers {
		delete(r.members, slices.MinFunc(slices.Collect(maps.Values(r.members)), dropsBefore).RouterID)
	}
	r.members[id] = &Member{RouterID: id}
	return r.members[id]
}

func dropsBefore(a, b *Member) int {
	switch {
	case a.Forgotten == b.Forgotten:
		return cmp.Or(a.LastSeen.Compare(b.LastSeen), cmp.Compare(a.RouterID, b.RouterID))
	case a.Forgotten:
		return -1
	}
	return 1
}

// tick follows the start of srrd, during which a node that is not heard yet is no fault.
func (r *roster) tick(src *Source) {
	if r.awaitUntil == 0 {
		r.began, r.savedAt = src.Boot, src.Boot
	}
	if !r.joined {
		r.awaitUntil = src.Boot + awaitFor
		r.joined = src.Core.Self.GateOpen || src.Boot-r.began >= joinsBy
	}
}

// note remembers the nodes that are heard now.
func (r *roster) note(peers map[routerid.ID]*peer, src *Source) {
	due := src.Boot-r.savedAt >= saveSeenEvery
	if due {
		r.savedAt = src.Boot
	}
	for id, h := range peers {
		talked := h.wasAlive
		h.wasAlive = h.alive()
		if !h.wasAlive {
			r.unsaved = r.unsaved || talked
			continue
		}
		if r.members[id] == nil || r.forgotten(id) {
			r.supersede(h.name(), peers)
		}
		m := r.entry(id)
		r.unsaved = r.unsaved || due || !talked || m.Name != h.name()
		m.Name, m.LastSeen, m.Forgotten = h.name(), src.Now, false
	}
	for id, h := range peers {
		if r.members[id] == nil && !h.alive() && inUse(h.name(), peers, src) {
			r.forget(id) // only routers have kept its records
		}
	}
}

// supersede forgets the former router IDs of a name that appears with a new one. Nodes that merely
// share a name were remembered side by side, and stay.
func (r *roster) supersede(name string, peers map[routerid.ID]*peer) {
	for id, m := range r.members {
		if h := peers[id]; name != "" && m.Name == name && (h == nil || !h.alive()) {
			r.forget(id)
		}
	}
}

// inUse reports whether this node, or one that is heard, has the name.
func inUse(name string, peers map[routerid.ID]*peer, src *Source) bool {
	for _, h := range peers {
		if name != "" && h.alive() && h.name() == name {
			return true
		}
	}
	return name != "" && name == src.Name
}

// complete makes the peers those that are expected: it adds the nodes that the core does not know,
// and removes the forgotten ones. A node that may hold a service always stays.
func (v *View) complete(before map[routerid.ID]*peer, src *Source) {
	r := &v.roster
	r.tick(src)
	r.note(v.peers, src)
	add := func(id routerid.ID) *peer {
		if v.peers[id] == nil {
			v.peers[id] = absent(before[id], id, src)
		}
		return v.peers[id]
	}
	for _, e := range src.Expected {
		for id, m := range r.members {
			if e.Exact && m.Name == e.Name && id != e.RouterID && !slices.ContainsFunc(src.Expected, func(o Expected) bool { return o.RouterID == id }) {
				r.forget(id) // the peer has another address now
			}
		}
	}
	for id, m := range r.members {
		if !m.Forgotten && id != src.RouterID {
			add(id)
		}
	}
	// The core remembers the nodes that had a service. With the direct medium, one that is in no list was removed
	// before rosters existed.
	for _, ids := range src.Core.Missing {
		for _, id := range ids {
			if !src.Core.Self.Direct && !r.forgotten(id) {
				add(id)
			}
		}
	}
	for id, h := range v.peers {
		h.expected, h.known = "", Member{}
		if m := r.members[id]; m != nil {
			h.known = *m
		}
		if h.known.Forgotten && !h.alive() && len(h.Unknown) == 0 {
			delete(v.peers, id)
		}
	}
	v.expect(src, add)
	for _, h := range v.peers {
		h.awaited = h.node == nil && src.Boot < r.awaitUntil
	}
}

// expect adds the nodes that the configuration names.
func (v *View) expect(src *Source, add func(routerid.ID) *peer) {
	v.roster.unidentified = ""
	for _, e := range src.Expected {
		h := v.named(e.Name)
		switch {
		case e.Name == src.Name || e.Exact && e.RouterID == src.RouterID:
			continue
		case h != nil && !e.Exact:
		case e.RouterID == 0 || e.RouterID == src.RouterID:
			v.roster.unidentified = cmp.Or(v.roster.unidentified, e.Name)
			continue
		default:
			h = add(e.RouterID)
			h.known.Name = e.Name
		}
		h.expected = cmp.Or(h.expected, e.By)
	}
}

// named finds a node by its name, preferably one that is heard.
func (v *View) named(name string) (found *peer) {
	for _, h := range v.peers {
		if h.name() == name && (found == nil || h.alive() && !found.alive() || h.alive() == found.alive() && h.ID < found.ID) {
			found = h
		}
	}
	return found
}
