package lease

import (
	"slices"
	"time"
)

// handleResponse processes the response of the voter with the given index in the set.
func (c *Claim) handleResponse(now time.Duration, voter int, resp *Response) {
	if resp.Round&renewRound != 0 {
		c.handleRenewed(now, voter, resp)
		return
	}
	if c.phase == over || !c.tally.counts(resp.Round) || !c.matches(resp.Entries) {
		return
	}
	if c.expired(now) {
		c.finish(Expired)
		return
	}
	c.promises.observe(c.proposer.set.Members[voter].Node, resp.Ballot)
	v := &c.tally.votes[voter]
	v.answered, v.free = true, now+resp.Wait
	switch c.phase {
	case reading:
		c.merge(resp)
		if resp.Verdict == Yes {
			c.evaluateRead(now)
		}
	case preparing:
		c.handlePromise(now, voter, resp)
	case writing:
		c.handleAccepted(now, voter, resp)
	}
}

// matches reports whether the entries of a response are the requested ones, or empty.
func (c *Claim) matches(entries []Entry) bool {
	if len(entries) == 0 {
		return true
	}
	if len(entries) != len(c.spec.Services) {
		return false
	}
	for i, name := range c.spec.Services {
		if entries[i].Service != name {
			return false
		}
	}
	return true
}

func (c *Claim) merge(resp *Response) {
	for i := range resp.Entries {
		c.newest[i].merge(&resp.Entries[i])
	}
}

// evaluateRead chooses the next step once a majority has answered a Read. It prepares only when the Prepare would
// succeed, because a failed Prepare can preempt the holder for nothing.
func (c *Claim) evaluateRead(now time.Duration) {
	free, known := c.tally.free(majority(c.proposer.set.Members))
	if !known {
		return
	}
	c.noteUnproven()
	switch soon := c.renewInterval() / 2; {
	case c.spec.Watch:
		c.seen, c.next = c.newest, now+watchInterval
	case c.spec.Running != nil && !c.taken:
		c.resume(now)
	case c.spec.Clears && !c.hasRecordToClear():
		c.next = now + watchInterval
	case c.unproven != nil:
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
		if r.Holder != c.proposer.node || r.Epoch != c.spec.Running[i] {
			c.finish(Overtaken)
			return
		}
		r.Revision += room
		r.Length = c.spec.Length
		if c.releasing {
			r.Holder = ""
		}
	}
	// The configured length may have changed. The lease counts only for as long as a restarted voter would wait.
	c.taken, c.proposal, c.until = true, c.newest, min(c.until, now+c.spec.Length)
	c.write(now)
}

// prepare starts Paxos phase 1 with a new ballot. A holder does so, too, when a voter has promised a higher ballot to a
// proposer that did not get the services.
func (c *Claim) prepare(now time.Duration) {
	c.begin(preparing)
	c.ballot = c.promises.top(max(c.ballot.Counter, c.proposer.set.floor())).next(c.proposer.node)
	c.newest = c.emptyEntries()
	c.next = now + c.spec.Length/4
	// A holder renews nothing meanwhile. If the requests are lost, it must try again before its services stop.
	if last := c.Deadlines().Stop - 2*c.renewInterval(); c.taken && now+c.renewInterval() < last {
		c.next = min(c.next, last)
	}
	c.broadcast(now, Prepare, c.queryEntries())
}

func (c *Claim) handlePromise(now time.Duration, voter int, resp *Response) {
	quorum := majority(c.proposer.set.Members)
	if resp.Verdict == Yes && c.impossible(resp) {
		return // treated as no response
	}
	if resp.Verdict == Yes {
		c.merge(resp)
		c.tally.agree(voter, resp.Round)
		if c.tally.agreed() == quorum {
			c.take(now)
		}
		return
	}
	if resp.Verdict == Wait && resp.Wait < c.renewInterval() { // clock drift: the Prepare came a moment too early
		c.next = min(c.next, now+resp.Wait+time.Millisecond)
	}
	// While a voter is down, two proposers can split the others. With equal timeouts they would do so again in every round.
	if resp.Verdict == Preempted && !c.taken {
		c.next = min(c.next, now+c.renewInterval()+c.backoff())
	}
	if !c.tally.lost(quorum) {
		return
	}
	c.begin(ready)
	if !c.taken {
		c.phase = reading
	}
	c.next = now + c.backoff()
}

// impossible reports whether a promise contradicts itself: the voter cannot have accepted this ballot or a later one,
// and the epoch cannot exceed the ballot counter, since every epoch needed a ballot of its own.
func (c *Claim) impossible(resp *Response) bool {
	return slices.ContainsFunc(resp.Entries, func(e Entry) bool {
		return e.Record.Ballot.Compare(c.ballot) >= 0 || e.Record.Epoch > e.Record.Ballot.Counter
	})
}

// take derives the new records from the newest that a majority has returned, and writes them.
func (c *Claim) take(now time.Duration) {
	c.noteUnproven()
	if c.unproven != nil {
		c.begin(reading)
		c.next = now + c.backoff()
		return
	}
	mine := c.newest
	for i := range mine {
		r := &mine[i].Record
		if c.taken {
			own := &c.proposal[i].Record
			if r.Epoch != own.Epoch || r.Holder != c.proposer.node && !c.releasing {
				c.finish(Overtaken)
				return
			}
			*r = *own
		} else {
			r.Epoch, r.Holder, r.Length = max(r.Epoch, c.proposer.set.floor())+1, c.proposer.node, c.spec.Length
		}
		r.Ballot, r.Revision = c.ballot, 1
	}
	c.proposal = mine
	if !c.taken {
		c.giveUp = now + c.spec.Length/2
	}
	c.write(now)
}

// write starts Paxos phase 2 with the proposal.
func (c *Claim) write(now time.Duration) {
	c.begin(writing)
	c.written = false
	c.next = c.nextRenewal(now)
	c.broadcast(now, Write, c.proposal)
}

// handleAccepted counts the voters that have stored the records. The lease runs from when the requests were sent, since
// no voter's promise began earlier.
func (c *Claim) handleAccepted(now time.Duration, voter int, resp *Response) {
	quorum := majority(c.proposer.set.Members)
	if resp.Verdict != Yes {
		c.handleRejected(now, resp)
		return
	}
	c.tally.agree(voter, resp.Round)
	if c.tally.agreed() < quorum {
		return
	}
	sent := c.tally.since(quorum)
	until := sent + c.spec.Length
	switch {
	case c.releasing:
		c.finish(Released)
	case until > now: // otherwise all responses are too late, and the next round counts
		c.taken, c.written, c.until = true, true, max(c.until, until)
		c.yielded = false
		c.postponeRenewal(sent)
	}
}

// handleRenewed counts the voters that have extended the reservation. A refusal needs no reaction, since the voter
// also responds to the Write.
func (c *Claim) handleRenewed(now time.Duration, voter int, resp *Response) {
	round, quorum := resp.Round&^renewRound, majority(c.proposer.set.Members)
	if resp.Verdict != Yes || !c.Held(now) || c.renewals == nil || !c.renewals.counts(round) {
		return
	}
	c.renewals.agree(voter, round)
	if c.renewals.agreed() >= quorum {
		c.until = max(c.until, c.renewals.since(quorum)+c.spec.Length)
	}
}

// handleRejected processes a rejected Write. A higher promised ballot proves that another proposer has prepared, not
// that it holds the lease.
func (c *Claim) handleRejected(now time.Duration, resp *Response) {
	for i := range resp.Entries {
		if c.taken && resp.Entries[i].Record.Epoch > c.proposal[i].Record.Epoch {
			c.finish(Overtaken)
			return
		}
	}
	// A new Prepare ends the renewals under the old ballot, so it must be able to succeed: voters that have just
	// restarted promise no ballot.
	free, known := c.tally.free(majority(c.proposer.set.Members))
	switch {
	case c.taken && now >= c.nextPrepare && resp.Verdict == Preempted && resp.Wait == 0 && known && free <= now:
		c.nextPrepare = now + c.renewInterval() // rate limit, so that one voter cannot make the others write endlessly
		c.prepare(now)
	case c.taken:
	case c.tally.lost(majority(c.proposer.set.Members)):
		c.begin(reading)
		c.next = now + c.backoff()
	}
}

// restartPhase repeats the current phase after the voter set or the services of the claim have changed.
func (c *Claim) restartPhase(now time.Duration) {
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
