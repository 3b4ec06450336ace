package lease

import (
	"slices"
	"time"
)

// hear takes the answer of a voter, given by its place in the set.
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

// about reports whether the entries of an answer are those that were asked for, or none.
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

// weigh decides what follows from what a majority has answered: it asks for a promise only
// when it will get it, since whoever is refused has disturbed others for nothing.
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

// resume goes on with what a srrd that is gone has held. That one's last change may still be
// on its way: the revisions leave room for it, so that it cannot pass for one of this life.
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
	// The length may be another one since. It counts only for as long as a voter that restarts
	// would remember.
	c.taken, c.mine, c.until = true, c.newest, min(c.until, now+c.wish.Length)
	c.write(now)
}

// prepare asks for the promise of a ballot, also while it holds: then a voter has promised a
// higher one to somebody who did not get the services, and has to be won back.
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
		return // as if it had not answered
	}
	if a.Verdict == Yes {
		c.merge(a)
		c.tally.agree(voter, a.Round)
		if c.tally.agreed() == most {
			c.take(now)
		}
		return
	}
	if a.Verdict == Wait && a.Wait < c.every() { // clocks differ: it was asked a moment too early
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

// impossible reports whether a voter lies that has promised the ballot: it cannot have a record with a later
// one, and each epoch had a ballot of its own.
func (c *Claim) impossible(a *Response) bool {
	return slices.ContainsFunc(a.Entries, func(e Entry) bool {
		return e.Record.Ballot.Compare(c.ballot) >= 0 || e.Record.Epoch > e.Record.Ballot.Counter
	})
}

// take writes the records that follow from the newest of a majority.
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

// write has a majority store what is in mine.
func (c *Claim) write(now time.Duration) {
	c.begin(writing)
	c.written = false
	c.next = c.later(now)
	c.ask(now, Write, c.mine)
}

// accept counts who has stored the records, and from when on: the lease runs from when the
// questions were sent, since the voters' promises began no earlier.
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
	case until > now: // else all answers are late, and the next ones count
		c.taken, c.written, c.until = true, true, max(c.until, until)
		c.postponeRenewal(sent)
	}
}

// refused: a voter has promised a higher ballot. That proves that somebody has asked, not that
// somebody has it.
func (c *Claim) refused(now time.Duration, a *Response) {
	for i := range a.Entries {
		if c.taken && a.Entries[i].Record.Epoch > c.mine[i].Record.Epoch {
			c.finish(Overtaken)
			return
		}
	}
	// Asking for a new ballot ends the renewals with the old one, so it has to succeed: voters that have
	// just restarted promise none.
	free, known := c.tally.free(majority(c.asker.set.Members))
	switch {
	case c.taken && now >= c.again && a.Verdict == Preempted && a.Wait == 0 && known && free <= now:
		c.again = now + c.every() // whatever a voter says, others do not write without end
		c.prepare(now)
	case c.taken:
	case c.tally.lost(majority(c.asker.set.Members)):
		c.begin(reading)
		c.next = now + c.pause()
	}
}

// moved goes on with other voters.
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
