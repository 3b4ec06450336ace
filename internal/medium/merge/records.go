package merge

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"srr/internal/medium"
)

// entry is what the two media hold of one record of another node.
type entry struct {
	ospf      medium.Version // zero: OSPF has no copy
	flushed   medium.Version // the newest that OSPF has flushed
	flushedAt time.Duration
	peer      *medium.Record // nil: the peer links have no copy

	newest  medium.Version // that the core has seen
	nonce   uint64         // of that version
	present bool           // the core has it
}

func (m *Merger) entry(key medium.Key) *entry {
	if m.records[key] == nil {
		m.records[key] = &entry{}
	}
	return m.records[key]
}

func (m *Merger) seenByOSPF(now time.Duration, s medium.Seen) {
	r := &s.Record
	if r.Author == m.self {
		m.roll.noteEcho(now, r)
		if !m.standIn.active || m.standIn.attached { // before that, ospfd lists what is left from before its loss
			m.emit(s)
		}
		return
	}
	m.ospf.floods = true
	e := m.entry(r.Key())
	if e.ospf.Less(r.Version) {
		e.ospf = r.Version
	}
	m.report(e, r)
}

func (m *Merger) seenByPeers(r medium.Record) {
	if !m.inScope(r.Instance) {
		m.goneFromPeers(medium.Gone{Key: r.Key()})
		m.outOfScope[r.Key()] = r
		return
	}
	delete(m.outOfScope, r.Key())
	e := m.entry(r.Key())
	e.peer = &r
	if p := m.member(r.Author); r.Node != nil {
		p.streamed, p.cutOff = true, r.Node.Flags.Has(medium.CutOff)
		p.level = r.Node.Level
	}
	if m.up {
		m.report(e, &r)
	}
}

// report passes a record on, unless the other medium was faster. The core must see a second node with the same router ID.
func (m *Merger) report(e *entry, r *medium.Record) {
	duplicate := r.Version.Incarnation == e.newest.Incarnation && r.Nonce != e.nonce
	fresh := e.newest.Less(r.Version) || e.newest == r.Version && !e.present
	if r.Node != nil && e.newest.Less(r.Version) {
		m.noteNodeRecord(r)
	}
	if fresh {
		e.newest, e.nonce, e.present = r.Version, r.Nonce, true
	}
	if fresh || duplicate {
		m.emit(medium.Seen{Record: *r})
	}
}

// reportRecords passes on what the peer links have delivered while OSPF was down, node records first.
func (m *Merger) reportRecords() {
	for _, key := range sortedKeys(m.records) {
		if e := m.records[key]; e.peer != nil && m.member(key.Author).linked {
			m.report(e, e.peer)
		}
	}
}

func sortedKeys[V any](m map[medium.Key]V) []medium.Key {
	return slices.SortedFunc(maps.Keys(m), func(a, b medium.Key) int {
		return cmp.Or(cmp.Compare(a.Author, b.Author), cmp.Compare(a.Service, b.Service))
	})
}

func (m *Merger) goneFromOSPF(now time.Duration, g medium.Gone) {
	e := m.records[g.Key]
	switch {
	case e == nil:
		m.emit(g)
	case !g.Version.Less(e.ospf):
		e.ospf, e.flushed = medium.Version{}, g.Version
		e.flushedAt = now
		if p := m.members[g.Key.Author]; p != nil && !p.linked { // OSPF has the last word
			e.flushed = e.newest
		}
		m.dropIfGone(g.Key, e, g.Silent)
	}
}

func (m *Merger) goneFromPeers(g medium.Gone) {
	delete(m.outOfScope, g.Key)
	if e := m.records[g.Key]; e != nil {
		e.peer = nil
		m.dropIfGone(g.Key, e, g.Silent)
	}
}

// dropIfGone reports a record as flushed when neither medium has its newest version. The copy from a lost peer link stays,
// like the LSAs of a dead router, unless OSPF flushes the record.
func (m *Merger) dropIfGone(key medium.Key, e *entry, silent time.Duration) {
	byPeers := e.peer != nil && e.peer.Version == e.newest && (m.member(key.Author).linked || e.flushed.Less(e.newest))
	if e.present && e.ospf != e.newest && !byPeers {
		e.present = false
		m.emit(medium.Gone{Key: key, Version: e.newest, Silent: silent})
	}
	if e.peer == nil && e.ospf == (medium.Version{}) {
		delete(m.records, key)
	}
}

// recheck repeats the decision for the records of a member whose peer link was lost or has returned.
func (m *Merger) recheck(changed func(medium.Key) bool) {
	for _, key := range sortedKeys(m.records) {
		if e := m.records[key]; e.peer != nil && changed(key) {
			if m.up && m.member(key.Author).linked {
				m.report(e, e.peer)
			}
			m.dropIfGone(key, e, 0)
		}
	}
}
