package lease

import (
	"hash/fnv"
	"slices"
	"time"
)

// ClaimSpec is what a node wants to hold.
type ClaimSpec struct {
	// Services are taken together or not at all. They are in the order of their names.
	Services []string
	Length   time.Duration // of the lease, from MinLength to MaxLength
	// Running has, for each service, the epoch under which a srrd that is gone has started it
	// here, and Until when that lease ends. It is held on without a gap, or not at all. Nil:
	// nothing runs.
	Running []uint64
	Until   time.Duration
	// Stopped has, for each service, the epoch of a holder that has been proven to have
	// stopped, so that its lease need not end first; 0: none. Nil: none of them.
	Stopped []uint64
	// Fast: what runs under the lease is refused by what it works on when somebody else has it. So
	// nobody waits for the end of a lease whose holder cannot be reached; see Overtake.
	Fast bool
	// Watch: only what the voters keep is of interest.
	Watch bool
}

// phase is how far a claim is.
type phase uint8

const (
	reading   phase = iota // asks, and disturbs nobody
	ready                  // a majority will be free at the next deadline
	preparing              // has asked for the promise of a ballot
	writing                // writes its records; the same once more is what renews the lease
	over
)

// End is why a claim is over.
type End string

// The ends.
const (
	NotOver   End = ""
	Released  End = "it was given back"
	Expired   End = "no majority of the voters has answered in time"
	Overtaken End = "another node has it"
)

// Claim takes services for a node, holds them and gives them back.
type Claim struct {
	asker  *Proposer
	number uint64
	wish   ClaimSpec

	phase  phase
	end    End
	next   time.Duration // when to go on
	giveUp time.Duration // when what it tries has failed
	again  time.Duration // when it may win voters back again

	newest []Entry // of what voters have answered in this phase
	seen   []Entry // the same of the last majority, where it only watches
	mine   []Entry // what it writes
	bids   bids    // of the voters
	ballot Ballot  // with which it has asked last

	taken     bool // it holds the services
	written   bool // a majority has what is in mine
	leaving   bool
	overtakes bool          // Stopped are epochs of holders that nobody reaches
	until     time.Duration // end of the lease; 0: none yet

	tally tally
}

// Claim begins to ask for services.
func (a *Proposer) Claim(now time.Duration, w ClaimSpec) *Claim {
	c := &Claim{asker: a, number: a.number(), wish: w, until: w.Until, bids: bids{}}
	a.claims = append(a.claims, c)
	c.read(now)
	return c
}

// Refresh asks at once, because somebody else may have stopped the services. Where that is proven,
// the epochs say so, as in Wish.
func (c *Claim) Refresh(now time.Duration, stopped []uint64) {
	if c.wish.Stopped, c.overtakes = stopped, false; c.phase <= ready {
		c.read(now)
	}
}

// End returns why the claim is over; it never comes back.
func (c *Claim) End() End { return c.end }

// Held reports whether the node may run the services now.
func (c *Claim) Held(now time.Duration) bool { return c.taken && !c.leaving && now < c.until }

// resumes reports whether it goes on with the lease of a srrd that is gone, which no majority has
// renewed yet.
func (c *Claim) resumes() bool {
	return c.wish.Running != nil && c.until == c.wish.Until && c.phase != over && !c.leaving
}

// Deadlines are those of what runs under a claim that is held.
func (c *Claim) Deadlines() Deadlines {
	return deadlines(c.until-c.wish.Length, c.wish.Length)
}

// Committed reports whether a majority has what Entries returns, all that was set with Keep
// included. After a srrd has gone on with what another one held, that takes a moment.
func (c *Claim) Committed() bool { return c.written }

// Entries are the newest that are known of the services, in the order of the wish: of what
// it holds its own, before that what voters have said, the last holder included.
func (c *Claim) Entries() []Entry {
	if c.mine != nil {
		return c.mine
	}
	return c.newest
}

// Wait tells for how long others are still promised the services, as far as a majority said.
func (c *Claim) Wait(now time.Duration) (time.Duration, bool) {
	free, known := c.tally.free(majority(c.asker.set.Members))
	return max(free-now, 0), known && !c.taken
}

// fastRenewal is how often a lease is renewed that others may overtake.
const fastRenewal = 300 * time.Millisecond

// every is how often a lease is renewed.
func (c *Claim) every() time.Duration {
	if c.wish.Fast {
		return min(c.wish.Length/10, fastRenewal)
	}
	return c.wish.Length / 10
}

// Overtake asks for a Fast lease although its holder has it for a while yet: the network does not
// reach that node. Voters that still hear it refuse, so two nodes that do not reach each other do not
// take the service from each other without end.
func (c *Claim) Overtake(now time.Duration) {
	if _, known := c.Wait(now); !known || !c.wish.Fast || c.phase > ready {
		return
	}
	epochs := make([]uint64, len(c.newest))
	for i := range c.newest {
		epochs[i] = c.newest[i].Record.Epoch
	}
	c.overtakes, c.wish.Stopped = true, epochs
	c.read(now)
}

// later is the next common moment, so that the questions of all claims travel together.
func (c *Claim) later(now time.Duration) time.Duration { return (now/c.every() + 1) * c.every() }

// manyClaims: from so many on, renewals are most of what a node does at rest.
const manyClaims = 200

// postponeRenewal makes the pause after a renewal that has succeeded half as long again, on a node with
// many leases. One that fails is repeated after the usual pause.
func (c *Claim) postponeRenewal(sent time.Duration) {
	if len(c.asker.claims) >= manyClaims && !c.wish.Fast {
		every := c.every() * 3 / 2
		c.next = max(c.next, (sent/every+1)*every)
	}
}

// pause lets two nodes that were in each other's way try again at different times. It comes
// from their names, since nothing here is random.
func (c *Claim) pause() time.Duration {
	h := fnv.New32a()
	h.Write([]byte(c.asker.node))
	h.Write([]byte{byte(c.ballot.Counter), byte(c.ballot.Counter >> 8)})
	return c.every() * time.Duration(1+h.Sum32()%64) / 64
}

// SetValue changes what is recorded with a service that is held. Recorded tells when it is.
func (c *Claim) SetValue(now time.Duration, service, data string) {
	c.edit(now, func(r *Record, name string) {
		if name == service {
			r.Data = data
		}
	})
}

// Release gives the services back. It is called when nothing of them runs any more.
func (c *Claim) Release(now time.Duration) {
	if c.leaving || c.phase == over {
		return
	}
	resumes := c.resumes()
	c.leaving, c.giveUp = true, now+promised(c.wish.Length)
	if c.mine == nil {
		if !resumes { // else the voters have to hear it, as soon as they have said what they know
			c.finish(Released)
		}
		return
	}
	c.edit(now, func(r *Record, _ string) { r.Holder = "" })
}

// edit writes changed records. While it asks for a higher ballot, they wait for that.
func (c *Claim) edit(now time.Duration, change func(r *Record, service string)) {
	if c.mine == nil || c.phase == over {
		return
	}
	c.mine = slices.Clone(c.mine) // the old ones may still be on their way
	for i := range c.mine {
		change(&c.mine[i].Record, c.mine[i].Service)
		c.mine[i].Record.Revision++
	}
	c.written = false
	if c.phase == writing {
		c.write(now)
	}
}

func (c *Claim) finish(why End) {
	c.phase, c.end, c.next, c.until = over, why, never, 0
	c.asker.drop(c.number)
}

func (c *Claim) deadline() time.Duration {
	next := c.next
	if c.until > 0 && !c.leaving {
		next = min(next, c.until)
	}
	return next
}

func (c *Claim) tick(now time.Duration) {
	switch {
	case c.phase == over:
	case c.leaving && now >= c.giveUp: // what was promised has ended by itself
		c.finish(Released)
	case c.expired(now):
		c.finish(Expired)
	case now < c.next:
	case c.phase == reading:
		c.read(now)
	case c.phase == writing && (c.taken || now < c.giveUp):
		c.ask(now, Write, c.mine)
		c.next = c.later(now)
	case c.phase == writing:
		c.read(now)
	default:
		c.prepare(now)
	}
}

// expired reports whether the right to run the services has ended. It does not come back,
// although nobody else may have them yet: what ran has been killed.
func (c *Claim) expired(now time.Duration) bool { return c.until > 0 && !c.leaving && now >= c.until }

// ask sends the same to all voters.
func (c *Claim) ask(now time.Duration, k Kind, entries []Entry) {
	round := c.tally.send(now)
	for _, m := range c.asker.set.Members {
		c.asker.ask(m, Request{Kind: k, Claim: c.number, Round: round, Ballot: c.ballot, Entries: entries})
	}
}

// named are entries with nothing but the names of the services.
func (c *Claim) named() []Entry {
	es := make([]Entry, len(c.wish.Services))
	for i, name := range c.wish.Services {
		es[i].Service = name
	}
	return es
}

// wanted are the entries of a Read or Prepare.
func (c *Claim) wanted() []Entry {
	es := c.named()
	for i, epoch := range c.wish.Stopped {
		if es[i].Record.Epoch = epoch; c.overtakes {
			es[i].Record.Length = 2 * fastRenewal
		}
	}
	return es
}

// begin starts a phase in which no answer to a question of the last one counts.
func (c *Claim) begin(p phase) {
	c.phase = p
	c.tally.clear(len(c.asker.set.Members))
}

func (c *Claim) read(now time.Duration) {
	if c.leaving && c.wish.Running == nil { // it never had them
		c.finish(Released)
		return
	}
	c.begin(reading)
	c.mine, c.newest = nil, c.named()
	c.next = c.later(now)
	c.ask(now, Read, c.wanted())
}
