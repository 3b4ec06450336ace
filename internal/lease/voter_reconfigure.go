package lease

import (
	"slices"
	"strings"
	"time"
)

// reconfigure handles the requests that change the voter set.
func (v *Voter) reconfigure(now time.Duration, req *Request, resp *Response) Save {
	h := &v.head
	switch {
	case req.Kind == Begin:
		return v.join(now, req, resp)
	case req.Kind == Seal:
		return v.seal(now, &req.Next, resp)
	case req.Kind == Exclude:
		return v.exclude(&req.Next, resp)
	case h.Sealed:
		resp.Verdict, resp.Set = Moved, h.Next
	case req.Set != h.Set.Version:
		resp.Verdict = Moved
	case req.Kind == Propose && h.Set.Version == 0 && v.known.Version > 0:
		resp.Verdict, resp.Set = Moved, v.known
	case req.Kind == Propose:
		return v.propose(req.Ballot, resp)
	case req.Kind == Choose && req.Next.Version == h.Set.Version+1 && h.Set.Version > 0:
		return v.choose(req, resp)
	default:
		resp.Verdict = Refused
	}
	return Save{}
}

// propose promises a ballot for the next set. The response has the accepted set and its ballot or, from a voter that is
// in no set yet, the configured voters.
func (v *Voter) propose(b Ballot, resp *Response) Save {
	if b.Compare(v.head.Promised) <= 0 {
		resp.Verdict = Preempted
		return Save{}
	}
	v.head.Promised = b
	resp.Verdict, resp.Ballot, resp.Set = Yes, v.head.Accepted, v.head.Next
	if v.head.Set.Version == 0 {
		resp.Set = NewSet(v.listed)
	}
	return v.save()
}

func (v *Voter) choose(req *Request, resp *Response) Save {
	if req.Ballot.Compare(v.head.Promised) < 0 {
		resp.Verdict = Preempted
		return Save{}
	}
	v.head.Promised, v.head.Accepted, v.head.Next = req.Ballot, req.Ballot, req.Next
	resp.Verdict = Yes
	return v.save()
}

// seal retires the voter from its set and returns its entries. A voter that has already begun in the next set returns
// its entries, too: they suffice to initialise another one.
func (v *Voter) seal(now time.Duration, next *Set, resp *Response) Save {
	h := &v.head
	if h.Set.Version != next.Version && !next.follows(&h.Set) || h.Set.Version == 0 || h.sealedBeyond(next) {
		resp.Verdict = Moved
		return Save{}
	}
	resp.Verdict, resp.Entries, resp.Wait = Yes, v.Entries(), v.outstanding(now)
	if next.Storage.IsStorage() && v.knowsHolders(now) {
		resp.Wait, resp.Reserved = 0, resp.Wait
	}
	if h.Set.Version == next.Version {
		return Save{}
	}
	return v.yield(next)
}

// sealedBeyond reports whether the voter is sealed in favour of a later set than s.
func (h *Head) sealedBeyond(s *Set) bool { return h.Sealed && h.Next.Version > s.Version }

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
func (v *Voter) exclude(next *Set, resp *Response) Save {
	h := &v.head
	resp.Verdict = Moved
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
func (v *Voter) join(now time.Duration, req *Request, resp *Response) Save {
	h, next := &v.head, &req.Next
	i := slices.IndexFunc(next.Members, func(m Member) bool { return m.StorageID == h.StorageID })
	switch {
	case h.Set.Version > next.Version || h.sealedBeyond(next):
		resp.Verdict = Moved
		return Save{}
	case i < 0 || next.Version == 0:
		resp.Verdict = Refused
		return Save{}
	case h.Set.Version == next.Version:
		resp.Verdict = Yes
		return Save{}
	case req.Ballot != Ballot{} && (h.Set.Version > 0 || req.Ballot.Compare(h.Promised) < 0): // a bootstrap that is not decided yet
		resp.Verdict = Preempted
		return Save{}
	}
	forgotten := v.Entries()
	mayBeCopy := h.Conceded && next.Alone() != "" // a shutdown hands the vote over although the storage is a copy
	*h = Head{StorageID: h.StorageID, Saves: h.Saves, Set: *next, Conceded: mayBeCopy, Longest: min(lengthOf(max(req.Wait, req.Reserved)), MaxLength)}
	v.begin(now, req.Entries)
	if req.Wait == 0 && req.Reserved > 0 {
		v.reserveForHolders(now, req.Reserved)
	}
	changed := slices.Clone(req.Entries)
	for _, e := range forgotten {
		if v.services[e.Service] == nil {
			changed = append(changed, v.slot(e.Service).Entry)
		}
	}
	resp.Verdict, resp.Set = Yes, *next
	save := v.save(changed...)
	v.barrier = h.Saves
	return save
}
