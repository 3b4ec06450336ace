package opaque

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/medium"
	"srr/internal/medium/signed"
)

// replaceGrace is how long a deleted LSA may be followed by its replacement:
// ospfd reports each as a deletion and an update right behind it.
const replaceGrace = 10 * time.Millisecond

// forgetAfter is how long the newest version of a record that left the medium
// is remembered, so that an older one that turns up cannot pass for new. No LSA
// lives longer than MaxAge, one hour.
const forgetAfter = 2 * time.Hour

// maxAbsent bounds the number of tombstones. Otherwise any router could exhaust the memory of all nodes by originating
// and flushing records with ever new service names. The oldest are evicted first.
const maxAbsent = 1 << 16

// rejectInterval is how often an unusable LSA is reported while it exists; each audit reads it.
const rejectInterval = time.Minute

// lsaEntry is the content of one LSA.
type lsaEntry struct {
	record     *medium.Record
	payload    []byte
	rejects    string    // the error if the LSA is unusable; record is then nil
	reportedAt time.Time // when that error was last reported
	// born is when the LSA was originated. ospfd keeps reporting an LSA with the age that it had on arrival.
	born time.Time
}

// newest is the highest version seen of one record.
type newest struct {
	version medium.Version
	nonce   uint64
	seen    time.Time // when first seen
	copies  int       // LSAs that hold it now
	absent  time.Time // since when copies is 0
	carried bool      // was there when the last connection was lost
}

// database turns LSAs into records: the highest version wins, whatever comes first. Its version state outlives the
// connection.
type database struct {
	codec   Codec
	lsas    map[Name]lsaEntry
	leaving map[Name]time.Time // deleted LSAs and when the deletion takes effect, unless they are replaced
	leaves  []departure        // leaving in order of time, plus some that were replaced
	newest  map[medium.Key]*newest
	absent  []tombstone // absent entries of newest, oldest first, plus some that came back
	trust   *trust
}

// tombstone is a record that left the medium.
type tombstone struct {
	key   medium.Key
	since time.Time
}

// departure is when the deletion of an LSA takes effect. The delay is constant, so a FIFO is sorted.
type departure struct {
	lsa Name
	at  time.Time
}

func newDatabase(codec Codec, t *trust) *database {
	return &database{
		codec: codec, lsas: map[Name]lsaEntry{}, leaving: map[Name]time.Time{},
		newest: map[medium.Key]*newest{}, trust: t,
	}
}

// reset forgets the LSAs, for a new connection that will report all of them.
func (d *database) reset(now time.Time, signing *Signatures) []medium.Event {
	clear(d.lsas)
	clear(d.leaving)
	d.leaves = nil
	d.trust.reset()
	d.trust.moved = now // the history of the LSAs about to be reported is unknown
	events, _ := d.trust.renew(signing)
	for k, n := range d.newest {
		if n.copies > 0 {
			n.carried = true
			d.markAbsent(k, n, now)
		}
	}
	return events
}

// settle reports, once everything has been reported, which records vanished
// while there was no connection.
func (d *database) settle() []medium.Event {
	var events []medium.Event
	for _, k := range slices.SortedFunc(maps.Keys(d.newest), compareKeys) {
		n := d.newest[k]
		if n.carried && n.copies == 0 {
			events = append(events, medium.Gone{Key: k, Version: n.version})
		}
		n.carried = false
	}
	return events
}

func compareKeys(a, b medium.Key) int {
	return cmp.Or(cmp.Compare(a.Author, b.Author), cmp.Compare(a.Service, b.Service))
}

// update handles an LSA that is in the medium. The record is nil if the LSA holds none that is usable.
func (d *database) update(l *LSA, now time.Time) (*medium.Record, []medium.Event) {
	k := l.Name
	old, known := d.lsas[k]
	if d.unchanged(&old, l.Payload) {
		delete(d.leaving, k)
		return old.record, nil
	}
	var lost *newest
	born := now.Add(-time.Duration(l.seconds()) * time.Second)
	if known {
		lost = d.drop(k, &old, now)
		if bytes.Equal(old.payload, l.Payload) {
			born = old.born
		}
	}
	r, err := d.codec.Decode(k.Author, l.Payload)
	var events []medium.Event
	if err == nil {
		events, err = d.verify(l, r, born, now)
	} else {
		events = d.trust.forget(k) // the result for its previous content
	}
	switch {
	case err == nil:
		refresh := lost != nil && old.record.Key() == r.Key() && old.record.Version == r.Version
		if d.put(l, r, born, refresh, now) {
			events = append(events, medium.Seen{Record: *r})
		}
	case errors.Is(err, medium.ErrNotTrusted):
		d.lsas[k] = lsaEntry{rejects: err.Error(), payload: l.Payload, born: born}
	case !errors.Is(err, medium.ErrForeign):
		h := lsaEntry{rejects: err.Error(), reportedAt: old.reportedAt}
		if again := old.rejects == h.rejects; !again || now.Sub(old.reportedAt) >= rejectInterval {
			h.reportedAt = now
			events = append(events, medium.Rejected{Author: k.Author, Where: l.String(), Err: err, Again: again})
		}
		d.lsas[k] = h
	}
	if lost != nil && lost.copies == 0 {
		events = slices.Insert(events, 0, gone(&old, lost))
	}
	if err != nil {
		return nil, events
	}
	if r.Certificate != nil && d.trust.trusts(k) {
		for _, lsa := range d.trust.ready(k.Author) {
			if d.replaces(lsa.Name) {
				continue // it has left meanwhile
			}
			_, more := d.update(lsa, now)
			events = append(events, more...)
		}
	}
	return r, events
}

// unchanged reports that an LSA has the same content as before (a refresh or an audit) and needs no processing. It is
// false with signatures, which are verified again after key changes, and for the record of a second node with the same
// router ID.
func (d *database) unchanged(h *lsaEntry, payload []byte) bool {
	if h.record == nil || d.trust.mode != signed.Off || !bytes.Equal(h.payload, payload) {
		return false
	}
	n := d.newest[h.record.Key()]
	return n == nil || n.nonce == h.record.Nonce || n.version != h.record.Version
}

// verify authenticates a record. An error means that it must not be used.
func (d *database) verify(l *LSA, r *medium.Record, born, now time.Time) ([]medium.Event, error) {
	err := d.trust.verify(l, r)
	why := err
	if err == nil && d.trust.mode != signed.Off && d.trust.replayed(r, born, d.newest[r.Key()]) {
		why = signed.ErrReplayed // and not used in any case: a newer one is known
	}
	events := d.trust.recordResult(l, why, now)
	if d.trust.mode != signed.Require {
		err = nil
	}
	return events, err
}

// put notes that an LSA holds r, and reports whether it must be reported as Seen. A refresh replaces the only copy by
// itself.
func (d *database) put(l *LSA, r *medium.Record, born time.Time, refresh bool, now time.Time) (news bool) {
	d.lsas[l.Name] = lsaEntry{record: r, payload: l.Payload, born: born}
	key := r.Key()
	n := d.newest[key]
	if n == nil {
		n = &newest{}
		d.newest[key] = n
	}
	news = n.copies == 0 && !refresh || n.nonce != r.Nonce
	switch {
	case n.version.Less(r.Version):
		*n = newest{version: r.Version, seen: now, copies: 1}
		news = true
	case r.Version.Less(n.version):
		return r.Version.Incarnation == n.version.Incarnation && r.Nonce != n.nonce // two nodes with one router ID
	default:
		n.copies++
	}
	n.nonce = r.Nonce
	return news
}

// drop removes an LSA's entry, and returns the record's state if that was the last copy of its newest version.
func (d *database) drop(k Name, h *lsaEntry, now time.Time) *newest {
	delete(d.lsas, k)
	delete(d.leaving, k)
	if h.record == nil {
		return nil
	}
	n := d.newest[h.record.Key()]
	if n == nil || h.record.Version != n.version {
		return nil
	}
	n.copies--
	if n.copies > 0 {
		return nil
	}
	d.markAbsent(h.record.Key(), n, now)
	return n
}

// markAbsent notes that no LSA holds a record any more.
func (d *database) markAbsent(k medium.Key, n *newest, now time.Time) {
	n.copies, n.absent = 0, now
	d.absent = append(d.absent, tombstone{k, now})
	for len(d.absent) > maxAbsent {
		d.forgetFirst()
	}
}

// forgetFirst evicts the oldest tombstone, unless its record came back, or is still to be reported as lost with the
// connection.
func (d *database) forgetFirst() {
	first := d.absent[0]
	d.absent = d.absent[1:]
	if n := d.newest[first.key]; n != nil && n.copies == 0 && n.absent.Equal(first.since) && !n.carried {
		delete(d.newest, first.key)
	}
}

// gone reports the record that an LSA held.
func gone(h *lsaEntry, n *newest) medium.Event {
	return medium.Gone{Key: h.record.Key(), Version: n.version}
}

// remove handles a deletion, which takes effect if no replacement follows.
func (d *database) remove(k Name, now time.Time) {
	if _, ok := d.lsas[k]; ok && d.leaving[k].IsZero() {
		at := now.Add(replaceGrace)
		d.leaving[k], d.leaves = at, append(d.leaves, departure{k, at})
	}
}

// replaces reports whether an update of an LSA would follow its deletion.
func (d *database) replaces(k Name) bool { return !d.leaving[k].IsZero() }

// flushed handles a final deletion, such as our own flush.
func (d *database) flushed(k Name, now time.Time) (events []medium.Event) {
	if h, ok := d.lsas[k]; ok {
		if n := d.drop(k, &h, now); n != nil {
			events = append(events, gone(&h, n))
		}
	}
	return append(events, d.trust.forget(k)...)
}

// expire applies the deletions that no replacement followed.
func (d *database) expire(now time.Time) (left []Name, events []medium.Event) {
	left = d.left(now)
	for _, k := range left {
		events = append(events, d.flushed(k, now)...)
	}
	return left, append(events, d.trust.expire(now)...)
}

// left returns the LSAs whose deletion takes effect by now, sorted.
func (d *database) left(now time.Time) (left []Name) {
	if len(d.leaves) == 0 || now.Before(d.leaves[0].at) {
		return nil
	}
	for len(d.leaves) > 0 {
		first := d.leaves[0]
		replaced := !d.leaving[first.lsa].Equal(first.at)
		if !replaced && now.Before(first.at) {
			break
		}
		if !replaced {
			delete(d.leaving, first.lsa)
			left = append(left, first.lsa)
		}
		d.leaves = d.leaves[1:]
	}
	slices.SortFunc(left, Name.compare)
	return left
}

// deadline returns when expire may have something to do, zero for never.
func (d *database) deadline() time.Time {
	if len(d.leaves) == 0 {
		return d.trust.deadline()
	}
	return earlier(d.trust.deadline(), d.leaves[0].at)
}

// prune drops the tombstones that are older than forgetAfter.
func (d *database) prune(now time.Time) {
	for len(d.absent) > 0 && now.Sub(d.absent[0].since) > forgetAfter {
		d.forgetFirst()
	}
}

// former returns the LSAs of an author that hold records older than an incarnation.
func (d *database) former(author routerid.ID, incarnation uint64) []Name {
	var keys []Name
	for k, h := range d.lsas {
		if k.Author == author && h.record != nil && h.record.Version.Incarnation < incarnation {
			keys = append(keys, k)
		}
	}
	slices.SortFunc(keys, Name.compare)
	return keys
}

// ownHighest returns the highest incarnation of an author that is there.
func (d *database) ownHighest(author routerid.ID) uint64 {
	var high uint64
	for k, h := range d.lsas {
		if k.Author == author && h.record != nil {
			high = max(high, h.record.Version.Incarnation)
		}
	}
	return high
}

// earlier returns the earlier of two times; zero means never.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
