package lease

import (
	"slices"
	"time"
)

// handleResponse processes the response of the voter with the given index in the set.
func (c *Claim) hear(now time.Duration, voter int, a *Response) {
	if c.phase == over || !c.tally.counts(a.Round) || !c.about(a.Entries) {
		return
	}
	if c.expired(now) {
		c.finish(Expired)
		return
	}
	c.bids.hear(c.asker.set.Members[voter].Node, a.Ballot)
	v := &c.tally.votes[voter]
	v.answered, v.free = true, now+a.Wait
	switch c.phase {
	case reading:
		if c.merge(a); a.Verdict == Yes {
			c.weigh(now)
		}
	case preparing:
		c.promise(now, voter, a)
	case writing:
		c.accept(now, voter, a)
	}
}

// matches reports whether the entries of a response are the requested ones, or empty.
func (c *Claim) about(entries []Entry) bool {
	if len(entries) == 0 {
		return true
	}
	if len(entries) != len(c.wish.Services) {
		return false
	}
	for i, name := range c.wish.Services {
		if entries[i].Service != name {
			return false
		}
	}
	return true
}

func (c *Claim) merge(a *Response) {
	for i := range a.Entries {
		c.newest[i].merge(&a.Entries[i])
	}
}

// evaluateRead chooses the next step once a majority has answered a Read. It prepares only when the Prepare would
// succeed, because a failed Prepare can preempt the holder for nothing.
func (c *Claim) weigh(now time.Duration) {
	free, known := c.tally.free(majority(c.asker.set.Members))
	switch soon := c.every() / 2; {
	case !known:
	case c.wish.Watch:
		c.seen, c.next = c.newest, now+watchEvery
	case c.wish.Running != nil && !c.taken:
		c.resume(now)
	case free-now > soon:
		c.next = min(c.next, free-soon)
	case free > now:
		c.phase, c.next = ready, free
	default:
		c.prepare(now)
	}
}

// resume continues the lease of a previous srrd process. The last write of that process may still be in flight, so the
// revision skips ahead and the old write cannot pass for a new one.
func (c *Claim) resume(now time.Duration) {
	const room = 1 << 32
	for i := range c.newest {
		r := &c.newest[i].Record
		if r.Holder != c.asker.node || r.Epoch != c.wish.Running[i] {
			c.finish(Overtaken)
			return
		}
		r.Revision += room
		r.Length = c.wish.Length
		if c.leaving {
			r.Holder = ""
		}
	}
	// The configured length may have changed. The lease counts only for as long as a restarted voter would wait.
	c.taken, c.mine, c.until = true, c.newest, min(c.until, now+c.wish.Length)
	c.write(now)
}

// prepare starts Paxos phase 1 with a new ballot. A holder does so, too, when a voter has promised a higher ballot to a
// proposer that did not get the services.
func (c *Claim) prepare(now time.Duration) {
	c.begin(preparing)
	c.ballot = c.bids.top(max(c.ballot.Counter, c.asker.set.floor())).next(c.asker.node)
	c.newest = c.named()
	c.next = now + c.wish.Length/4
	c.ask(now, Prepare, c.wanted())
}

func (c *Claim) promise(now time.Duration, voter int, a *Response) {
	most := majority(c.asker.set.Members)
	if a.Verdict == Yes && c.impossible(a) {
		return // treated as no response
	}
	if a.Verdict == Yes {
		c.merge(a)
		c.tally.agree(voter, a.Round)
		if c.tally.agreed() == most {
			c.take(now)
		}
		return
	}
	if a.Verdict == Wait && a.Wait < c.every() { // clock drift: the Prepare came a moment too early
		c.next = min(c.next, now+a.Wait+time.Millisecond)
	}
	if !c.tally.lost(most) {
		return
	}
	c.begin(ready)
	if !c.taken {
		c.phase = reading
	}
	c.next = now + c.pause()
}

// impossible reports whether a promise contradicts itself: the voter cannot have accepted this ballot or a later one,
// and the epoch cannot exceed the ballot counter, since every epoch needed a ballot of its own.
func (c *Claim) impossible(a *Response) bool {
	return slices.ContainsFunc(a.Entries, func(e Entry) bool {
		return e.Record.Ballot.Compare(c.ballot) >= 0 || e.Record.Epoch > e.Record.Ballot.Counter
	})
}

// take derives the new records from the newest that a majority has returned, and writes them.
func (c *Claim) take(now time.Duration) {
	mine := c.newest
	for i := range mine {
		r := &mine[i].Record
		if c.taken {
			own := &c.mine[i].Record
			if r.Epoch != own.Epoch || r.Holder != c.asker.node && !c.leaving {
				c.finish(Overtaken)
				return
			}
			*r = *own
		} else {
			r.Epoch, r.Holder, r.Length = max(r.Epoch, c.asker.set.floor())+1, c.asker.node, c.wish.Length
		}
		r.Ballot, r.Revision = c.ballot, 1
	}
	c.mine = mine
	if !c.taken {
		c.giveUp = now + c.wish.Length/2
	}
	c.write(now)
}

// write starts Paxos phase 2 with the proposal.
func (c *Claim) write(now time.Duration) {
	c.begin(writing)
	c.written = false
	c.next = c.later(now)
	c.ask(now, Write, c.mine)
}

// handleAccepted counts the voters that have stored the records. The lease runs from when the requests were sent, since
// no voter's promise began earlier.
func (c *Claim) accept(now time.Duration, voter int, a *Response) {
	most := majority(c.asker.set.Members)
	if a.Verdict != Yes {
		c.refused(now, a)
		return
	}
	c.tally.agree(voter, a.Round)
	if c.tally.agreed() < most {
		return
	}
	sent := c.tally.since(most)
	until := sent + c.wish.Length
	switch {
	case c.leaving:
		c.finish(Released)
	case until > now: // otherwise all responses are too late, and the next round counts
		c.taken, c.written, c.until = true, true, max(c.until, until)
		c.postponeRenewal(sent)
	}
}

// handleRejected processes a rejected Write. A higher promised ballot proves that another proposer has prepared, not
// that it holds the lease.
func (c *Claim) refused(now time.Duration, a *Response) {
	for i := range a.Entries {
		if c.taken && a.Entries[i].Record.Epoch > c.mine[i].Record.Epoch {
			c.finish(Overtaken)
			return
		}
	}
	// A new Prepare ends the renewals under the old ballot, so it must be able to succeed: voters that have just
	// restarted promise no ballot.
	free, known := c.tally.free(majority(c.asker.set.Members))
	switch {
	case c.taken && now >= c.again && a.Verdict == Preempted && a.Wait == 0 && known && free <= now:
		c.again = now + c.every() // rate limit, so that one voter cannot make the others write endlessly
		c.prepare(now)
	case c.taken:
	case c.tally.lost(majority(c.asker.set.Members)):
		c.begin(reading)
		c.next = now + c.pause()
	}
}

// restartPhase repeats the current phase after the voter set or the services of the claim have changed.
func (c *Claim) moved(now time.Duration) {
	switch {
	case c.phase == over:
	case !c.taken:
		c.read(now)
	case c.phase == writing:
		c.write(now)
	default:
		c.prepare(now)
	}
}
