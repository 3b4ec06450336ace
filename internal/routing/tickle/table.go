package tickle

import (
	"maps"
	"net/netip"
	"time"
)

// maxAddresses bounds the local addresses of a Table, each of which Next visits.
const maxAddresses = 8192

// Stream identifies one transmission of a node's list. It is positive.
type Stream uint64

// ended has the entries of the streams that have ended. They outlast the empty list of a holder that has rebooted.
const ended Stream = 0

// Table has the connections of the other nodes.
type Table struct {
	addresses map[netip.Addr]*address
	sizes     map[Stream]int        // the entries of each stream, at most MaxConnections
	settled   map[netip.Addr]Stream // the marks that TakeLost has yet to return
}

// address has the connections of one local address.
type address struct {
	lists   map[Stream]Set // none is empty
	expires time.Duration  // of lists[ended]
	series  series
}

// NewTable returns an empty table.
func NewTable() *Table {
	return &Table{addresses: map[netip.Addr]*address{}, sizes: map[Stream]int{}, settled: map[netip.Addr]Stream{}}
}

// Apply takes a message of a stream. Entries beyond the bounds are ignored.
func (t *Table) Apply(from Stream, changes []Change) {
	for _, c := range changes {
		if c.isMark() {
			t.applyMark(from, c.Local.Addr(), c.Open)
			continue
		}
		a := t.addresses[c.Local.Addr()]
		if a == nil && c.Open && len(t.addresses) < maxAddresses {
			a = &address{lists: map[Stream]Set{}}
			t.addresses[c.Local.Addr()] = a
		}
		if a == nil {
			continue
		}
		if c.Open {
			t.remove(a, ended, c.Connection)
			t.add(a, from, c.Connection)
			a.series.hasNews = true
		} else {
			t.remove(a, from, c.Connection)
		}
	}
}

// End keeps the entries of a stream for keepFor. If there is no room, they replace those of earlier streams.
func (t *Table) End(now time.Duration, s Stream) {
	if t.sizes[ended]+t.sizes[s] > MaxConnections {
		for _, a := range t.addresses {
			t.drop(a, ended)
		}
	}
	for _, a := range t.addresses {
		for c := range a.lists[s] {
			t.add(a, ended, c)
			a.expires = now + keepFor
		}
		t.drop(a, s)
	}
	delete(t.sizes, s)
	maps.DeleteFunc(t.settled, func(_ netip.Addr, from Stream) bool { return from == s })
}

func (t *Table) add(a *address, s Stream, c Connection) {
	if a.lists[s][c] || t.sizes[s] >= MaxConnections {
		return
	}
	if a.lists[s] == nil {
		a.lists[s] = Set{}
	}
	a.lists[s][c] = true
	t.sizes[s]++
}

func (t *Table) remove(a *address, s Stream, c Connection) {
	if !a.lists[s][c] {
		return
	}
	delete(a.lists[s], c)
	t.sizes[s]--
	if len(a.lists[s]) == 0 {
		delete(a.lists, s)
	}
}

func (t *Table) drop(a *address, s Stream) {
	if list, has := a.lists[s]; has {
		t.sizes[s] -= len(list)
		delete(a.lists, s)
	}
}
