package lease

import "time"

// race handles Bid, Concede and Win, which only the voter's own node may send.
func (v *Voter) race(from string, kind Kind, resp *Response) Save {
	h := &v.head
	self := index(h.Set.Members, from)
	switch {
	case !h.Set.paired() || self < 0 || h.Set.Members[self].StorageID != h.StorageID:
		resp.Verdict = Refused
		return Save{}
	case h.Conceded && kind != Concede:
		resp.Verdict = Preempted
		return Save{}
	case kind == Win:
		return v.win(self, resp)
	}
	h.Conceded = kind == Concede
	resp.Verdict = Yes
	return v.save()
}

// win decides the next set. A set that this voter has accepted may have been chosen already, so it takes precedence.
func (v *Voter) win(self int, resp *Response) Save {
	h := &v.head
	resp.Verdict = Moved
	if h.Next.Version > 0 {
		h.Sealed = true
		resp.Set = h.Next
		return v.save()
	}
	*h = Head{StorageID: h.StorageID, Saves: h.Saves, Set: h.Set.alone(self), Longest: h.Longest}
	resp.Set = h.Set
	save := v.save()
	v.barrier = h.Saves
	return save
}

// relayTest tells the peer whether this voter's node can use the storage witness, and that node whether it has conceded.
// It adds the set, since two histories can have different ones with the same version.
func (v *Voter) relayTest(from string, req *Request, resp *Response) {
	h := &v.head
	if !isPoll(req.Claim, req.Round) {
		return
	}
	if i := index(h.Set.Members, from); i >= 0 && h.Set.Members[i].StorageID == h.StorageID {
		v.tested = req.Tested
		if h.Conceded {
			resp.Verdict = Preempted
		}
	}
	resp.Tested = v.tested
	resp.Set = h.Set
}

// knowsHolders reports whether the voter knows who holds each lease that may still run, and takes no part in fencing.
// Between sets with a storage witness it then hands over its reservations, and the next voters need no quiet period.
func (v *Voter) knowsHolders(now time.Duration) bool {
	for _, l := range v.lockouts {
		if now < max(l.until, l.announced) {
			return false
		}
	}
	return v.head.Set.Storage.IsStorage() && now >= v.quiet
}

// reserveForHolders replaces the quiet period of a new member by a reservation of each held record.
func (v *Voter) reserveForHolders(now, reserved time.Duration) {
	v.quiet = now
	for _, s := range v.services {
		if s.Record.Holder != "" {
			s.lastWrite = now
			s.until = now + reserved
		}
	}
}
