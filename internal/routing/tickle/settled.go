package tickle

import (
	"maps"
	"net/netip"
)

// A former holder must close its ends of the connections. Otherwise a client on that host hangs, and after a failback
// so does one that has reconnected from the same port, as NFS does: the old socket takes its segments, and sends no reset.
// Only the successor knows when the move is final, so its list has a mark for each address that it may tickle.

func markOf(a netip.Addr) Connection {
	return Connection{netip.AddrPortFrom(a, 0), netip.AddrPortFrom(a, 0)}
}

func (c Connection) isMark() bool {
	return c == markOf(c.Local.Addr()) && c.Local.Addr().IsGlobalUnicast()
}

// WithSettled returns a copy of the set, with marks for the addresses that have settled on this node.
func (s Set) WithSettled(settled map[netip.Addr]bool) Set {
	all := make(Set, len(s)+len(settled))
	maps.Copy(all, s)
	for a := range settled {
		if mark := markOf(a); mark.isMark() {
			all[mark] = true
		}
	}
	return all
}

func (t *Table) applyMark(from Stream, a netip.Addr, isSettled bool) {
	switch {
	case isSettled && len(t.settled) < maxAddresses:
		t.settled[a] = from
	case !isSettled && t.settled[a] == from:
		delete(t.settled, a)
	}
}

// TakeLost returns the addresses that have settled on another node, once for each mark, as soon as this node has
// released them.
func (t *Table) TakeLost(isOwned func(netip.Addr) bool) (lost []netip.Addr) {
	for a := range t.settled {
		if !isOwned(a) {
			lost = append(lost, a)
			delete(t.settled, a)
		}
	}
	return lost
}
