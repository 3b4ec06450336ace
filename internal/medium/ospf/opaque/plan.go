package opaque

import (
	"slices"
	"strings"
	"time"

	"srr/internal/base/timerheap"
	"srr/internal/medium"
	"srr/internal/service"
)

// todo is a record that was due when it was last checked.
type todo struct {
	urgency int
	record  *medium.Record
}

func (t todo) compare(other todo) int {
	if t.urgency != other.urgency {
		return t.urgency - other.urgency
	}
	return strings.Compare(t.record.Key().Service, other.record.Key().Service)
}

// recheck marks a record to be checked again.
func (o *outbox) recheck(k medium.Key) { o.changed = append(o.changed, k) }

// recheckAll marks all records to be checked again.
func (o *outbox) recheckAll() {
	for k := range o.wanted {
		o.recheck(k)
	}
}

// collectDue queues the marked records that are due. target returns a record's flooding scope. The result is the number
// of non-urgent records queued.
func (o *outbox) collectDue(now time.Time, target func(*medium.Record) Name) (idlers int) {
	for {
		k, ok := o.again.Take(now)
		if !ok {
			break
		}
		o.recheck(k)
	}
	for _, k := range o.changed {
		r := o.wanted[k]
		switch {
		case r == nil:
		case o.due(k, r, now, target):
			t := todo{o.urgency(r), r}
			o.insert(t)
			if t.urgency == idle {
				idlers++
			}
		case o.waits(k):
			o.again.Set(k, o.sent[k].retry)
		}
	}
	o.changed = o.changed[:0]
	return idlers
}

func (o *outbox) insert(t todo) {
	i, there := slices.BinarySearchFunc(o.todo, t, todo.compare)
	if there {
		o.todo[i] = t
		return
	}
	o.todo = slices.Insert(o.todo, i, t)
}

// next dequeues the most urgent record to originate. Non-urgent records stay queued unless idlers is set.
func (o *outbox) next(now time.Time, idlers bool, target func(*medium.Record) Name) (*medium.Record, bool) {
	for len(o.todo) > 0 {
		t := o.todo[0]
		if t.urgency == idle && !idlers {
			return nil, false // the rest is non-urgent, too
		}
		o.todo = o.todo[1:]
		// It may have been refused or requested since, or no longer be wanted.
		r := t.record
		if w, ok := o.wanted[r.Key()]; ok && w.Version == r.Version && o.due(r.Key(), r, now, target) {
			return r, true
		}
	}
	o.todo = nil // or the backing array would retain the slices of all dequeued records
	return nil, false
}

// urgency is lower for more urgent records. No record counts without the node record; a start waits for its own echo;
// other nodes wait for a release, or for permission to start beside the holder.
func urgency(r *medium.Record) int {
	switch {
	case r.Instance == nil:
		return 0
	case r.Instance.State == service.Starting:
		return 1
	case r.Instance.State != service.Started, r.Instance.Flags.Has(medium.HandsOver):
		return 2
	}
	return idle
}

// urgency is the record's urgency, except that the first origination on a connection is never idle: an adopted address
// survives only once it is flooded (docs/internals/decisions/holds.md).
func (o *outbox) urgency(r *medium.Record) int {
	if o.sent[r.Key()] == nil {
		return min(urgency(r), idle-1)
	}
	return urgency(r)
}

// idle is the urgency of records that no node waits for.
const idle = 3

func (o *outbox) due(k medium.Key, r *medium.Record, now time.Time, target func(*medium.Record) Name) bool {
	s := o.sent[k]
	switch {
	case s != nil && s.asked != (Name{}):
		return false // one request per record at a time
	case s == nil || s.version != r.Version:
		return true
	case !s.settled():
		return !now.Before(s.retry)
	}
	return !sameScope(s.lsa, target(r))
}

// waits reports whether a record will be due when its time comes.
func (o *outbox) waits(k medium.Key) bool {
	s := o.sent[k]
	return s != nil && !s.settled() && s.asked == (Name{})
}

// dueFlushes dequeues at most limit due flushes, in order, and marks them as requested.
func (o *outbox) dueFlushes(now time.Time, limit int) (ripe []Name) {
	for {
		k, ok := o.leaving.Take(now)
		if !ok {
			break
		}
		o.checkFlush(k, now)
	}
	for len(o.flushQueue) > 0 && len(ripe) < limit {
		k := o.flushQueue[0]
		o.flushQueue = o.flushQueue[1:]
		if o.planned(k) {
			f := o.flushes[k]
			f.asked = true
			o.flushes[k] = f
			ripe = append(ripe, k)
		}
	}
	return ripe
}

// checkFlush queues a flush if it is due, and reschedules it otherwise.
func (o *outbox) checkFlush(k Name, now time.Time) {
	f := o.flushes[k]
	if !o.planned(k) {
		return
	}
	if now.Before(f.due) {
		o.leaving.Set(k, f.due)
		return
	}
	if !o.mayGo(f) && now.Before(f.bound) {
		s := o.sent[f.key]
		s.waiting = append(s.waiting, k)
		o.leaving.Set(k, f.bound)
		return
	}
	if i, there := slices.BinarySearchFunc(o.flushQueue, k, Name.compare); !there {
		o.flushQueue = slices.Insert(o.flushQueue, i, k)
	}
}

// planned reports whether k has to go, and ospfd was not asked yet.
func (o *outbox) planned(k Name) bool {
	f, ok := o.flushes[k]
	return ok && !f.asked
}

// release reschedules the flushes that waited for a record's echo.
func (o *outbox) release(s *sent, now time.Time) {
	for _, k := range s.waiting {
		o.leaving.Set(k, now)
	}
	s.waiting = nil
}

// mayGo reports that the LSA has no successor, or that the successor was echoed.
func (o *outbox) mayGo(f flush) bool {
	s := o.sent[f.key]
	return s == nil || s.echoed
}

// deadline returns the next timer expiry, zero for never. It drops obsolete timers.
func (o *outbox) deadline() time.Time {
	return earlier(
		next(o.again, func(k medium.Key, at time.Time) bool { return o.waits(k) && o.sent[k].retry.Equal(at) }),
		next(o.leaving, func(k Name, _ time.Time) bool { return o.planned(k) }),
	)
}

func next[K comparable](a *timerheap.Heap[K, time.Time], counts func(K, time.Time) bool) time.Time {
	for {
		what, at, some := a.Next()
		if !some || counts(what, at) {
			return at
		}
		a.Clear(what)
	}
}
