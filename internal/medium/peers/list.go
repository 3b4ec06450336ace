package peers

import (
	"net/netip"
	"slices"
	"time"

	"srr/internal/base/routerid"
)

// peerList is an immutable version of the list of peers.
type peerList struct {
	self      Peer
	others    []Peer
	followed  []Peer                    // others, and then the removed peers that the core still follows
	addresses map[string]netip.AddrPort // of this node and others, as listed in a hello
}

func newPeerList(self Peer, others, removed []Peer) *peerList {
	l := &peerList{self, others, slices.Concat(others, removed), map[string]netip.AddrPort{self.Name: self.Address}}
	for _, p := range others {
		l.addresses[p.Name] = p.Address
	}
	return l
}

func (l *peerList) ids() (all []routerid.ID) {
	for _, p := range l.others {
		all = append(all, p.ID)
	}
	return all
}

func (l *peerList) removed(id routerid.ID) bool { return withID(l.others, id).ID == 0 }

// withID returns the zero value for an unknown ID.
func withID(all []Peer, id routerid.ID) Peer {
	if i := slices.IndexFunc(all, func(p Peer) bool { return p.ID == id }); i >= 0 {
		return all[i]
	}
	return Peer{}
}

// peer returns the zero value for an unknown ID.
func (m *Medium) peer(id routerid.ID) Peer { return withID(m.list.Load().followed, id) }

// named prefers a listed peer to a removed one of the same name.
func (m *Medium) named(name string) Peer {
	for _, p := range m.list.Load().followed {
		if p.Name == name {
			return p
		}
	}
	return Peer{}
}

// SetPeers replaces Options.Others and the address that this node reports as its own, and does not block. Open streams
// continue; a new name or address of a peer is used from its next connection. Options.Links must have a new own address.
func (m *Medium) SetPeers(own netip.AddrPort, others []Peer) {
	self := m.Self
	self.Address = own
	replace(m.nextPeers, newPeerList(self, others, nil))
}

// replace puts v into a channel of capacity 1, in place of an unread value.
func replace[T any](c chan T, v T) {
	for {
		select {
		case c <- v:
			return
		case <-c:
		}
	}
}

// applyPeers passes a new list to the core.
func (m *Medium) applyPeers(now time.Duration, l *peerList) {
	old, others := m.list.Load(), l.others
	if old.self == l.self && slices.Equal(old.others, others) {
		return
	}
	removed := slices.DeleteFunc(slices.Clone(old.followed), func(p Peer) bool { return withID(others, p.ID).ID != 0 })
	next := newPeerList(l.self, others, removed)
	m.storeList(next)
	replace(m.listChanged, struct{}{})
	m.core.SetOthers(now, next.ids())
}

// pruneRemoved forgets the removed peers that the core has dropped.
func (m *Medium) pruneRemoved() {
	l := m.list.Load()
	dropped := func(p Peer) bool { return !m.core.Follows(p.ID) }
	if removed := l.followed[len(l.others):]; slices.ContainsFunc(removed, dropped) {
		m.storeList(newPeerList(l.self, l.others, slices.DeleteFunc(slices.Clone(removed), dropped)))
	}
}

// storeList replaces the list, and clears the state of the peers that have left it.
func (m *Medium) storeList(next *peerList) {
	for _, p := range m.list.Swap(next).followed {
		if m.named(p.Name).ID == 0 {
			m.Fault(p.Name, "")
		}
		if m.peer(p.ID).ID == 0 {
			delete(m.streams, p.ID)
			m.paths.Delete(p.ID)
		}
	}
}

// fault reports a problem with a peer, unless its name now belongs to another one. Only the goroutine of Run calls it.
func (m *Medium) fault(id routerid.ID, text string) {
	if p := m.peer(id); p.ID != 0 && m.named(p.Name).ID == id {
		m.Fault(p.Name, text)
	}
}

// listFault describes what is wrong with the lists of this node and a connected peer; "": nothing.
func (m *Medium) listFault(id routerid.ID, theirs map[string]netip.AddrPort) string {
	l, name := m.list.Load(), m.peer(id).Name
	if l.removed(id) {
		return name + " was removed from peers, but its srrd still runs and may hold services: stop it, or revoke its certificate"
	}
	return differences(name, l.addresses, theirs)
}
