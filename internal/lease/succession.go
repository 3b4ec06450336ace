package lease

import (
	"slices"
	"strings"
	"time"
)

// reconfigure handles the requests that change the voter set.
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

// propose promises a ballot for the next set. The response has the accepted set and its ballot or, from a voter that is
// in no set yet, the configured voters.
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

// seal retires the voter from its set and returns its entries. A voter that has already begun in the next set returns
// its entries, too: they suffice to initialise another one.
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

// sealedBeyond reports whether the voter is sealed in favour of a later set than s.
func (h *Head) later(s *Set) bool { return h.Sealed && h.Next.Version > s.Version }

// yield seals the voter in favour of the next set. Of several such sets the latest counts.
func (v *Voter) yield(next *Set) Save {
	h := &v.head
	if h.Sealed && h.Next.Version >= next.Version {
		return Save{}
	}
	h.Next, h.Sealed = *next, true
	return v.save()
}

// exclude seals a voter that a recovery has removed without its knowledge.
func (v *Voter) exclude(next *Set, a *Response) Save {
	h := &v.head
	a.Verdict = Moved
	if h.Set.Version == 0 || next.recovery() <= h.Set.recovery() || has(next.Members, h.StorageID) {
		return Save{}
	}
	return v.yield(next)
}

// Entries returns all entries, sorted by service.
func (v *Voter) Entries() []Entry {
	all := make([]Entry, 0, len(v.services))
	for _, s := range v.services {
		all = append(all, s.Entry)
	}
	slices.SortFunc(all, func(a, b Entry) int { return strings.Compare(a.Service, b.Service) })
	return all
}

// join makes the voter a member of the next set. Its old entries are discarded, since other sets may have decided
// without it. It begins as if it had just restarted, because leases granted by the former voters may still run.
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
	case q.Ballot != Ballot{} && (h.Set.Version > 0 || q.Ballot.Compare(h.Promised) < 0): // a bootstrap that is not decided yet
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
