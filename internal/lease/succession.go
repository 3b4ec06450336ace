package lease

import (
	"slices"
	"strings"
	"time"
)

// succeed answers what is asked about the voters themselves.
func (v *Voter) succeed(now time.Duration, q *Request, a *Response) Save {
	h := &v.head
	switch {
	case q.Kind == Begin:
		return v.join(now, q, a)
	case q.Kind == Seal:
		return v.seal(now, &q.Next, a)
	case q.Kind == Exclude:
		return v.exclude(&q.Next, a)
	case h.Sealed:
		a.Verdict, a.Set = Moved, h.Next
	case q.Set != h.Set.Version:
		a.Verdict = Moved
	case q.Kind == Propose && h.Set.Version == 0 && v.known.Version > 0:
		a.Verdict, a.Set = Moved, v.known
	case q.Kind == Propose:
		return v.propose(q.Ballot, a)
	case q.Kind == Choose && q.Next.Version == h.Set.Version+1 && h.Set.Version > 0:
		return v.choose(q, a)
	default:
		a.Verdict = Refused
	}
	return Save{}
}

// propose promises a ballot for the successor. The answer has the one that was accepted, and
// with which ballot; of a voter that is in no set yet, the voters that its file names.
func (v *Voter) propose(b Ballot, a *Response) Save {
	if b.Compare(v.head.Promised) <= 0 {
		a.Verdict = Preempted
		return Save{}
	}
	v.head.Promised = b
	a.Verdict, a.Ballot, a.Set = Yes, v.head.Accepted, v.head.Next
	if v.head.Set.Version == 0 {
		a.Set = Set{Members: v.listed}
	}
	return v.save()
}

func (v *Voter) choose(q *Request, a *Response) Save {
	if q.Ballot.Compare(v.head.Promised) < 0 {
		a.Verdict = Preempted
		return Save{}
	}
	v.head.Promised, v.head.Accepted, v.head.Next = q.Ballot, q.Ballot, q.Next
	a.Verdict = Yes
	return v.save()
}

// seal ends this voter's part in its set, and hands out what it knows. One that has begun in
// the next set already does so, too: what it knows is enough for another one to begin.
func (v *Voter) seal(now time.Duration, next *Set, a *Response) Save {
	h := &v.head
	if h.Set.Version != next.Version && !next.follows(&h.Set) || h.Set.Version == 0 || h.later(next) {
		a.Verdict = Moved
		return Save{}
	}
	a.Verdict, a.Entries, a.Wait = Yes, v.Entries(), v.owes(now)
	if h.Set.Version == next.Version {
		return Save{}
	}
	return v.yield(next)
}

// later reports whether the voter has yielded to a later set than this one.
func (h *Head) later(s *Set) bool { return h.Sealed && h.Next.Version > s.Version }

// yield has it grant nothing more, because others vote. Of several sets the last one counts.
func (v *Voter) yield(next *Set) Save {
	h := &v.head
	if h.Sealed && h.Next.Version >= next.Version {
		return Save{}
	}
	h.Next, h.Sealed = *next, true
	return v.save()
}

// exclude: this voter was given up, others vote since then, and it has not known that.
func (v *Voter) exclude(next *Set, a *Response) Save {
	h := &v.head
	a.Verdict = Moved
	if h.Set.Version == 0 || next.recovery() <= h.Set.recovery() || has(next.Members, h.StorageID) {
		return Save{}
	}
	return v.yield(next)
}

// Entries are all that it has, in the order of their names.
func (v *Voter) Entries() []Entry {
	all := make([]Entry, 0, len(v.services))
	for _, s := range v.services {
		all = append(all, s.Entry)
	}
	slices.SortFunc(all, func(a, b Entry) int { return strings.Compare(a.Service, b.Service) })
	return all
}

// join makes it a voter of the next set. Nothing that it had before counts: since it was in a
// set, others may have decided without it. It begins as if it had just restarted, because
// those before it have promised time.
func (v *Voter) join(now time.Duration, q *Request, a *Response) Save {
	h, next := &v.head, &q.Next
	i := slices.IndexFunc(next.Members, func(m Member) bool { return m.StorageID == h.StorageID })
	switch {
	case h.Set.Version > next.Version || h.later(next):
		a.Verdict = Moved
		return Save{}
	case i < 0 || next.Version == 0:
		a.Verdict = Refused
		return Save{}
	case h.Set.Version == next.Version:
		a.Verdict = Yes
		return Save{}
	case q.Ballot != Ballot{} && (h.Set.Version > 0 || q.Ballot.Compare(h.Promised) < 0): // a first set, not yet founded
		a.Verdict = Preempted
		return Save{}
	}
	forgotten := v.Entries()
	*h = Head{StorageID: h.StorageID, Saves: h.Saves, Set: *next, Longest: min(lengthOf(q.Wait), MaxLength)}
	v.begin(now, q.Entries)
	changed := slices.Clone(q.Entries)
	for _, e := range forgotten {
		if v.services[e.Service] == nil {
			changed = append(changed, v.seat(e.Service).Entry)
		}
	}
	a.Verdict, a.Set = Yes, *next
	return v.save(changed...)
}
