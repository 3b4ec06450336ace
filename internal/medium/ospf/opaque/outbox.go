package opaque

import (
	"slices"
	"time"

	"srr/internal/base/routerid"
	"srr/internal/base/timerheap"
	"srr/internal/medium"
)

// The times of flooding one's own records.
const (
	// minArrival: routers drop a newer instance of an LSA that is less than a
	// second old (MinLSArrival, RFC 2328, 13), and a flush is one.
	minArrival = 1100 * time.Millisecond
	// replacedFor delays the flush of a replaced LSA until the urgent traffic has passed: after a node failure, the
	// flushes of all superseded records would compete with their successors.
	replacedFor = 2 * time.Second
	// confirmedFor replaces replacedFor if a node record has changed only in its evidence, as it does every
	// minute. A flush that overtakes the retransmission of a lost successor makes the node appear silent, and
	// a few such losses in a row would start a failover.
	confirmedFor = 3 * medium.ReportEvery / 4
	// echoBound is how long an old LSA is kept if its successor's echo is missing.
	echoBound = 5 * time.Second
	// retryEcho is when an LSA without an echo is considered lost and re-originated; it doubles each time.
	retryEcho    = 2 * time.Second
	retryEchoMax = time.Minute
	// retryRefused: ospfd refused an LSA; try again.
	retryRefused = time.Second
	// purgePace rate-limits re-origination when another router purges our LSAs: at once the first time, then once per
	// purgePace and record.
	purgePace = time.Second
	// refreshAge: ospfd refreshes an LSA when it is 30 min old (LSRefreshTime); FRR refreshes some for the first time
	// after 15.
	refreshAge = 14 * time.Minute
)

// sent is the flooding state of one record.
type sent struct {
	lsa          Name           // the current LSA; zero: none
	carries      medium.Version // the version in the current LSA
	created      time.Time
	originatedAt time.Time      // when the current LSA was last originated or refreshed
	seq          int32          // its sequence number then; 0: no echo yet
	asked        Name           // is being originated, ospfd has not answered yet; zero: none
	version      medium.Version // the last version requested
	echoed       bool           // the current LSA was echoed
	retry        time.Time      // without an echo: not before this
	tries        int            // originations of this version without an echo
	refused      string         // why ospfd rejects this version
	purged       time.Time      // time of the re-origination after the last purge
	waiting      []Name         // due flushes that wait for the echo

	// Of a node record: the body in the current LSA, the last body requested, and the predecessors that are kept for
	// confirmedFor.
	body, askedBody *medium.Node
	kept            []Name
}

// flush is a planned flush of an LSA.
type flush struct {
	due time.Time // not before
	// A replaced LSA is flushed when the successor with this key is echoed, and at bound at the latest. Zero: no
	// successor.
	key   medium.Key
	bound time.Time
	asked bool // is being flushed, ospfd has not answered yet
}

// outbox plans originations and flushes. It has no side effects: the core executes the plan and reports the results. No
// single event causes a full scan: after the failure of a node with 1,000 services, that many records, echoes and
// flushes arrive one by one.
type outbox struct {
	author  routerid.ID
	wanted  map[medium.Key]*medium.Record // never written to
	sent    map[medium.Key]*sent
	current map[Name]medium.Key // by sent.lsa
	asked   map[Name]medium.Key // originations in flight, wanted or not
	flushes map[Name]flush

	changed    []medium.Key                           // records to be checked again
	again      *timerheap.Heap[medium.Key, time.Time] // retry timers of records
	todo       []todo                                 // records that are due, the most urgent first
	leaving    *timerheap.Heap[Name, time.Time]       // when LSAs may be flushed
	flushQueue []Name                                 // LSAs whose flush is due, sorted
}

func newOutbox(author routerid.ID) *outbox {
	return &outbox{
		author: author,
		wanted: map[medium.Key]*medium.Record{}, sent: map[medium.Key]*sent{},
		current: map[Name]medium.Key{}, asked: map[Name]medium.Key{}, flushes: map[Name]flush{},
		again: timerheap.New[medium.Key](time.Time.Compare), leaving: timerheap.New[Name](time.Time.Compare),
	}
}

// set replaces the records that are wanted. It keeps them.
func (o *outbox) set(records []medium.Record, now time.Time) {
	before := o.wanted
	o.wanted = make(map[medium.Key]*medium.Record, len(records))
	for i := range records {
		k := records[i].Key()
		o.wanted[k] = &records[i]
		// The flooding scope of the node record depends on all other records.
		if b := before[k]; b == nil || b.Version != records[i].Version || records[i].Instance == nil {
			o.recheck(k)
		}
	}
	for k, s := range o.sent {
		if _, ok := o.wanted[k]; !ok {
			o.retire(s, flush{})
			o.flushKept(s, now.Add(minArrival))
			o.release(s, now)
			delete(o.sent, k)
		}
	}
}

// retire plans the flush of the current LSA: not before every router accepts it.
func (o *outbox) retire(s *sent, f flush) {
	if s.lsa == (Name{}) {
		return
	}
	if ripe := s.created.Add(minArrival); f.due.Before(ripe) {
		f.due = ripe
	}
	o.planFlush(s.lsa, f)
	delete(o.current, s.lsa)
	s.lsa = Name{}
}

// replace retires the current LSA in favor of k.
func (o *outbox) replace(s *sent, key medium.Key, k Name, now time.Time) {
	f := flush{key: key, due: now.Add(replacedFor), bound: now.Add(echoBound)}
	if s.body != nil && sameScope(s.lsa, k) && s.carries.Incarnation == s.version.Incarnation && s.askedBody.Confirms(s.body) {
		f.due = now.Add(confirmedFor)
		s.kept = append(slices.DeleteFunc(s.kept, func(k Name) bool { return !o.planned(k) }), s.lsa)
	} else {
		o.flushKept(s, f.due)
	}
	o.retire(s, f)
	s.body = s.askedBody
}

// flushKept advances the flushes of the predecessors that are out of date now.
func (o *outbox) flushKept(s *sent, due time.Time) {
	for _, k := range s.kept {
		if f := o.flushes[k]; o.planned(k) && due.Before(f.due) {
			f.due = due
			o.planFlush(k, f)
		}
	}
	s.kept = nil
}

func (o *outbox) planFlush(k Name, f flush) {
	o.flushes[k] = f
	o.leaving.Set(k, f.due)
}

// settled reports that the LSA is in the medium, was echoed, and was not purged since.
func (s *sent) settled() bool {
	return s.echoed && s.refused == "" && s.lsa != (Name{}) && !s.created.Before(s.purged)
}

func sameScope(a, b Name) bool { return a.Type == b.Type && a.Area == b.Area && a.IfAddr == b.IfAddr }

// entry returns the state of a record, made ready for the version.
func (o *outbox) entry(r *medium.Record) *sent {
	s := o.sent[r.Key()]
	if s == nil {
		s = &sent{}
		o.sent[r.Key()] = s
	}
	if s.version != r.Version {
		s.version, s.tries, s.refused = r.Version, 0, ""
	}
	return s
}

// markRequested notes that ospfd is asked to originate r as k.
func (o *outbox) markRequested(r *medium.Record, k Name) {
	s := o.entry(r)
	s.asked, s.askedBody = k, r.Node
	o.asked[k] = r.Key()
}

// accepted notes that k is in the medium, by ospfd's answer or by its echo,
// whichever comes first, and retires what it replaces.
func (o *outbox) accepted(k Name, now time.Time) {
	key, ok := o.asked[k]
	if !ok {
		return
	}
	delete(o.asked, k)
	s := o.sent[key]
	if s == nil || s.asked != k { // not wanted any more
		o.planFlush(k, flush{due: now.Add(minArrival)})
		return
	}
	o.replace(s, key, k, now)
	s.lsa, s.carries, s.created, s.originatedAt, s.seq, s.asked = k, s.version, now, now, 0, Name{}
	s.echoed, s.refused = false, ""
	s.retry = now.Add(min(retryEcho<<min(s.tries, 8), retryEchoMax))
	o.recheck(key)
	s.tries++
	o.current[k] = key
}

// refused notes that ospfd rejected r as k, and reports whether the error is new. The older version stays in the
// medium, where it remains the node's valid record.
func (o *outbox) refused(r *medium.Record, k Name, why string, now time.Time) bool {
	delete(o.asked, k)
	if s := o.sent[r.Key()]; k.ID != 0 && (s == nil || s.asked != k) {
		return false // not wanted any more
	}
	s := o.entry(r)
	news := s.refused != why
	s.asked, s.refused, s.retry = Name{}, why, now.Add(retryRefused)
	o.recheck(r.Key())
	return news
}

// handleEcho handles a self-originated LSA in the medium. If it is a current one with other content, an old instance
// has replaced it, which ospfd re-originates as ours. It reports whether the LSA belongs to this session.
func (o *outbox) handleEcho(k Name, r *medium.Record, now time.Time) bool {
	o.accepted(k, now)
	key, ok := o.current[k]
	if !ok {
		_, ok = o.flushes[k]
		return ok
	}
	s := o.sent[key]
	if r != nil && r.Key() == key && r.Version == s.carries {
		s.echoed = true
		o.recheck(key) // the areas may have changed while it was on its way
		o.release(s, now)
		return true
	}
	o.left(k, now)
	return false
}

// left notes that an LSA left the database. It reports whether another router purged it and a new re-origination was
// scheduled.
func (o *outbox) left(k Name, now time.Time) (answered bool) {
	delete(o.flushes, k)
	key, ok := o.current[k]
	if !ok {
		return false
	}
	delete(o.current, k)
	s := o.sent[key]
	s.lsa, s.echoed = Name{}, false
	return o.reoriginate(key, now)
}

// handleSeq notes the sequence number of an LSA in the medium; a new one means that ospfd re-originated it. If the LSA
// is current and this is no periodic refresh, it was purged, and the result is whether a new re-origination was
// scheduled. A router that purges with growing sequence numbers makes all others discard ospfd's instance as older or
// too early (RFC 2328, 13, step 5a), and ospfd gives no other sign. A fresh ID avoids that.
func (o *outbox) handleSeq(k Name, seq int32, now time.Time) (answered bool) {
	key, ok := o.current[k]
	if !ok {
		return false
	}
	s := o.sent[key]
	if s.seq == 0 || s.seq == seq {
		s.seq = seq
		return false
	}
	refresh := now.Sub(s.originatedAt) >= refreshAge
	s.originatedAt, s.seq = now, seq
	return !refresh && o.reoriginate(key, now)
}

// reoriginate schedules the re-origination of a purged record, and reports whether none was pending. Purges are
// coalesced until then, or it would be postponed forever (FRR 10.3 reports twenty a second).
func (o *outbox) reoriginate(key medium.Key, now time.Time) bool {
	s := o.sent[key]
	o.recheck(key)
	if now.Before(s.purged) {
		return false
	}
	s.tries, s.retry = 0, now
	if next := s.purged.Add(purgePace); now.Before(next) {
		s.retry = next
	}
	s.purged = s.retry
	return true
}

// wrote reports whether this process wrote r.
func (o *outbox) wrote(r *medium.Record) bool {
	for _, w := range o.wanted {
		return w.Nonce == r.Nonce && w.Boot == r.Boot && w.Version.Incarnation == r.Version.Incarnation // the same in all wanted records
	}
	return false
}

// staleEcho plans the flush of an obsolete self-originated LSA.
func (o *outbox) staleEcho(k Name, now time.Time) {
	if _, ok := o.flushes[k]; !ok {
		o.planFlush(k, flush{due: now.Add(minArrival)})
	}
}

// flushed notes ospfd's response to a flush.
func (o *outbox) flushed(k Name) { delete(o.flushes, k) }

// shared reports whether this node knows of another one with its router ID.
func (o *outbox) shared() bool {
	r := o.wanted[medium.Key{Author: o.author}]
	return r != nil && r.Node.Flags.Has(medium.Duplicate)
}

// incarnation returns the incarnation that is being flooded, 0 for none.
func (o *outbox) incarnation() uint64 {
	var high uint64
	for _, r := range o.wanted {
		high = max(high, r.Version.Incarnation)
	}
	return high
}
