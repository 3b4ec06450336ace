package history

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// Entry is an accepted revision. It is immutable.
type Entry struct {
	Revision
	Signed Signed
	ID     ID

	base      *Entry // the first parent
	trust     *Trust // in force after this revision, on its branch
	authorKey []byte
}

// Log is one member's copy of the history. The zero value is empty. A Log is immutable: Add returns another.
//
// A revision is accepted if a server of its base has signed it, and that server's key is not revoked. A revocation
// also quarantines the revisions of that key which it does not descend from, with their descendants: otherwise a
// stolen key could sign from an old parent.
type Log struct {
	entries     []*Entry // parents before children
	byID        map[ID]*Entry
	head        *Entry
	quarantined []*Entry
}

// Head returns the latest revision of this member's branch; nil if the log is empty.
func (l *Log) Head() *Entry { return l.head }

// Entry returns a revision; nil if the log does not have it.
func (l *Log) Entry(id ID) *Entry { return l.byID[id] }

// Entries returns all revisions, parents before children.
func (l *Log) Entries() []*Entry { return slices.Clip(l.entries) }

// Quarantined returns the revisions that were accepted, and dropped when their author's key was revoked.
func (l *Log) Quarantined() []*Entry { return slices.Clip(l.quarantined) }

// QuarantineIsRecent reports whether revisions are quarantined, and no operator has committed since the last
// revocation. The steps that follow a removal are committed without a user.
func (l *Log) QuarantineIsRecent() bool {
	for e := l.Head(); e != nil && len(l.quarantined) > 0; e = e.base {
		if len(e.Revoked) > 0 || e.User != "" {
			return len(e.Revoked) > 0
		}
	}
	return false
}

// Reasons for which Add rejects a revision.
var (
	ErrOtherRoot = errors.New("it begins another history")
	ErrNoParent  = errors.New("its parent is unknown")
	ErrRevoked   = errors.New("the key of its author was revoked")
)

// Add returns the log with those revisions of a batch that are valid and new, and these revisions. The error is that of
// the first one that was rejected. Parents must precede their children. TrustRoot decides on the root of an empty log.
// Adding the accepted revisions to the old log again gives the same log.
func (l *Log) Add(batch []Signed, trustRoot func(Signed) bool) (_ *Log, accepted []Signed, err error) {
	next := l
	for _, s := range batch {
		if next.byID[s.ID()] != nil {
			continue
		}
		e, rejected := next.verify(s, trustRoot)
		if rejected != nil {
			if err == nil {
				err = fmt.Errorf("revision %s: %w", s.ID().Short(), rejected)
			}
			continue
		}
		if next == l {
			next = &Log{slices.Clone(l.entries), map[ID]*Entry{}, l.head, slices.Clone(l.quarantined)}
			maps.Copy(next.byID, l.byID)
		}
		next.insert(e)
		accepted = append(accepted, s)
	}
	return next, accepted, err
}

func (l *Log) verify(s Signed, trustRoot func(Signed) bool) (*Entry, error) {
	r, err := s.decode()
	if err != nil {
		return nil, err
	}
	e := &Entry{Revision: r, Signed: s, ID: s.ID(), trust: r.Trust}
	if len(r.Parents) == 0 {
		if l.head != nil || r.Trust == nil || r.Number != 1 || !trustRoot(s) {
			return nil, ErrOtherRoot
		}
		return e, nil
	}
	highest := uint64(0)
	for _, id := range r.Parents {
		if l.byID[id] == nil {
			return nil, ErrNoParent
		}
		highest = max(highest, l.byID[id].Number)
	}
	e.base = l.byID[r.Parents[0]]
	if e.trust == nil {
		e.trust = e.base.trust
	}
	author := e.base.trust.Member(r.Author)
	switch {
	case author == nil || author.Witness() || !s.verifiedBy(author.RecordKey):
		return nil, errors.New("no server of the cluster has signed it")
	case l.Revocation(author.RecordKey) != nil:
		return nil, ErrRevoked
	case r.Number != highest+1 || r.Cluster != e.base.Cluster:
		return nil, errors.New("its number or cluster does not match its parents")
	}
	e.authorKey = author.RecordKey
	return e, nil
}

func (l *Log) insert(e *Entry) {
	l.entries, l.byID[e.ID] = append(l.entries, e), e
	l.quarantined = slices.DeleteFunc(l.quarantined, func(q *Entry) bool { return q.ID == e.ID })
	if l.head == nil || slices.Contains(e.Parents, l.head.ID) {
		l.head = e
	}
	if len(e.Revoked) == 0 {
		return
	}
	known := l.ancestors(e.ID)
	l.entries = slices.DeleteFunc(l.entries, func(x *Entry) bool {
		orphan := slices.ContainsFunc(x.Parents, func(id ID) bool { return l.byID[id] == nil })
		if !orphan && (known[x.ID] || !e.revokes(x.authorKey)) {
			return false
		}
		delete(l.byID, x.ID)
		l.quarantined = append(l.quarantined, x)
		return true
	})
	if l.byID[l.head.ID] == nil {
		l.head = e
	}
}

func (e *Entry) revokes(key []byte) bool {
	return len(key) > 0 && slices.ContainsFunc(e.Revoked, func(m Member) bool { return bytes.Equal(m.RecordKey, key) || bytes.Equal(m.TLSKey, key) })
}

// Revocation returns the revision that has revoked a TLS or record key; nil if none has.
func (l *Log) Revocation(key []byte) *Entry {
	if i := slices.IndexFunc(l.entries, func(e *Entry) bool { return e.revokes(key) }); i >= 0 {
		return l.entries[i]
	}
	return nil
}

// Revoked returns the members that any branch has revoked.
func (l *Log) Revoked() (all []Member) {
	for _, e := range l.entries {
		all = append(all, e.Revoked...)
	}
	return all
}

// ancestors returns the known ones among the IDs, and all that they descend from.
func (l *Log) ancestors(ids ...ID) map[ID]bool {
	found := map[ID]bool{}
	for next := slices.Clone(ids); len(next) > 0; {
		id := next[len(next)-1]
		next = next[:len(next)-1]
		if !found[id] && l.byID[id] != nil {
			found[id], next = true, append(next, l.byID[id].Parents...)
		}
	}
	return found
}

// Descends reports whether a revision is another one, or descends from it.
func (l *Log) Descends(id, from ID) bool { return id == from || l.ancestors(id)[from] }

// Tips returns the latest revision of each branch. More than one is a conflict.
func (l *Log) Tips() []*Entry {
	parent := map[ID]bool{}
	for _, e := range l.entries {
		for _, id := range e.Parents {
			parent[id] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(l.entries), func(e *Entry) bool { return parent[e.ID] })
}

// Trust returns the trust in force for a member whose head is e. Revocations and the newest CA apply across branches.
func (l *Log) Trust(e *Entry) *Trust {
	t := e.trust.Clone()
	for _, revoked := range l.Revoked() {
		if m := t.Member(revoked.Name); m != nil && bytes.Equal(m.TLSKey, revoked.TLSKey) {
			m.TLSKey, m.RecordKey = nil, nil
		}
	}
	for _, tip := range l.Tips() {
		if tip.trust.Authority.newerThan(&t.Authority) {
			t.Authority = tip.trust.Authority
		}
	}
	return t
}

// Base returns the first parent; nil for the root.
func (e *Entry) Base() *Entry { return e.base }

// Branch returns the revisions that lead from an ancestor to this one, the oldest first and without the ancestor. With nil
// it begins at the root.
func (e *Entry) Branch(after *Entry) (all []*Entry) {
	for ; e != nil && e != after; e = e.base {
		all = append(all, e)
	}
	slices.Reverse(all)
	return all
}

// Authority returns the CAs after this revision, on its branch.
func (e *Entry) Authority() Authority { return e.trust.Authority }

// Admits reports whether a host has joined as a member after this revision, on its branch.
func (e *Entry) Admits(name string) bool {
	m := e.trust.Member(name)
	return m != nil && !m.Vacant()
}

// Manifest returns the IDs of all documents after this revision, by name.
func (e *Entry) Manifest() map[string]ID {
	all := map[string]ID{}
	for ; e != nil; e = e.base {
		for name, id := range e.Documents {
			if _, later := all[name]; !later {
				all[name] = id
			}
		}
	}
	maps.DeleteFunc(all, func(_ string, id ID) bool { return id == ID{} })
	return all
}
