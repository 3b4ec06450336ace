package lease

import (
	"hash/fnv"
	"slices"
	"time"
)

// ClaimSpec describes the lease that a claim asks for.
type ClaimSpec struct {
	// Services are acquired together or not at all. They are sorted by name.
	Services []string
	Length   time.Duration // of the lease, from MinLength to MaxLength
	// Running has, for each service, the epoch under which a previous srrd process started it on this node; nil: none
	// is running. Until is when that lease ends. It is continued without a gap, or not at all.
	Running []uint64
	Until   time.Duration
	// Stopped has, for each service, the epoch of a holder that is proven to have stopped, so that its lease need not
	// expire first. 0, or a nil slice, means no proof.
	Stopped []uint64
	// Fast means that the underlying resource rejects a superseded holder. A successor therefore need not wait for the
	// lease of an unreachable holder to expire; see Overtake.
	Fast bool
	// Watch means that the claim only reads the records.
	Watch bool
	// Guard means that no service runs under the lease; see Manager.guardSilence.
	Guard bool
	// OfUnit means that the services are to run under the lease.
	OfUnit bool
	// Clears means that the claim only reads the record of a service that requires fencing, until that names a holder
	// which this node knows to have stopped. Acquiring and releasing the lease then tells all nodes.
	Clears bool
	// NeedsProof treats the services as requiring fencing, although they are not configured on this node.
	NeedsProof bool
}

// phase is the state of a claim.
type phase uint8

const (
	reading   phase = iota // polls with Read, which does not disturb the holder
	ready                  // a majority will be free at the next deadline
	preparing              // has sent Prepare
	writing                // has sent Write; repeating it renews the lease
	over
)

// End is why a claim is over.
type End string

// The reasons.
const (
	NotOver   End = ""
	Released  End = "it was given back"
	Expired   End = "no majority of the voters has answered in time"
	Overtaken End = "another node has it"
)

// Claim acquires, renews and releases the lease of some services.
//
// Invariants:
//   - until rises only when a majority has accepted a Write or a Renew, and only to spec.Length after those requests
//     were sent. A voter counts from their arrival, so the lease ends here before any of these reservations does.
//   - No response extends a lease that has expired. The claim ends instead.
//   - While the claim is Held, the epoch of each service stays the same, also under a new ballot. If a Prepare finds
//     another epoch, the claim ends as Overtaken.
//   - Every change of a record in proposal clears written. Only responses to Writes that were sent afterwards set it.
//   - taken and releasing are never cleared, and a releasing claim is not Held.
//   - phase is over exactly if end is set. That is final, and until is 0 then.
type Claim struct {
	proposer *Proposer
	number   uint64
	spec     ClaimSpec

	phase       phase
	end         End
	next        time.Duration // when the next request is due
	giveUp      time.Duration // when the current acquisition or release times out
	nextPrepare time.Duration // earliest time for a holder's next Prepare

	newest   []Entry // merged from the responses of this phase
	seen     []Entry // for Watch: newest, as of the last majority
	unproven []Entry // those of the last majority that lack a proof; see proof.go
	proposal []Entry // the entries that it writes
	promises promises
	ballot   Ballot // of the last Prepare

	taken     bool // the lease was granted
	written   bool // a majority has accepted the proposal
	releasing bool
	overtakes bool // spec.Stopped has the epochs of unreachable holders
	yields    bool // it sends nothing but its release; see Manager.Yield and Want.Abandoned
	yielded   bool // a renewal was left out for that reason, and none has succeeded since
	relief    reliefRole
	until     time.Duration // end of the lease; 0: none yet

	tally    tally
	renewals *tally // of Renew requests; nil: none was ever needed
}

// Claim starts to acquire a lease.
func (p *Proposer) Claim(now time.Duration, spec ClaimSpec) *Claim {
	c := &Claim{proposer: p, number: p.number(), spec: spec, until: spec.Until, promises: promises{}}
	p.claims = append(p.claims, c)
	c.read(now)
	return c
}

// Refresh reads the records at once, because the holder may have stopped the services. stopped has the epochs for which
// that is proven, as in ClaimSpec.
func (c *Claim) Refresh(now time.Duration, stopped []uint64) {
	c.spec.Stopped, c.overtakes = stopped, false
	if c.phase <= ready {
		c.read(now)
	}
}

// End returns why the claim has ended. An ended claim never resumes.
func (c *Claim) End() End { return c.end }

// Held reports whether the node may run the services now.
func (c *Claim) Held(now time.Duration) bool { return c.taken && !c.releasing && now < c.until }

// resumes reports whether the claim continues the lease of a previous srrd process, and no majority has renewed it yet.
func (c *Claim) resumes() bool {
	return c.spec.Running != nil && c.until == c.spec.Until && c.phase != over && !c.releasing
}

// Deadlines returns the deadlines of a held claim.
func (c *Claim) Deadlines() Deadlines {
	return c.term().deadlines(c.until - c.spec.Length)
}

// term has the stop time of the node, unless the claim is not for a lease of the configured length.
func (c *Claim) term() term {
	if t := c.proposer.arbiter.timing.term; t.length == c.spec.Length {
		return t
	}
	return term{length: c.spec.Length}
}

// Committed reports whether a majority has accepted the result of Entries, including every SetValue. That takes a
// moment after a lease of a previous srrd process is resumed.
func (c *Claim) Committed() bool { return c.written }

// Entries returns the newest known entries, in the order of the spec: the claim's own once it writes, and before that
// the voters', which name the last holder.
func (c *Claim) Entries() []Entry {
	if c.proposal != nil {
		return c.proposal
	}
	return c.newest
}

// Wait returns how long the services remain promised to another node, if a majority has responded.
func (c *Claim) Wait(now time.Duration) (time.Duration, bool) {
	free, known := c.tally.free(majority(c.proposer.set.Members))
	return max(free-now, 0), known && !c.taken
}

// fastRenewal is the renewal interval of a lease that may be overtaken.
const fastRenewal = 300 * time.Millisecond

// renewInterval returns how often the lease is renewed.
func (c *Claim) renewInterval() time.Duration {
	if c.spec.Fast {
		return min(c.term().renewInterval(), fastRenewal)
	}
	return c.term().renewInterval()
}

// Overtake asks for a Fast lease before it expires, because its holder is unreachable. Voters that still hear from the
// holder refuse, so two nodes that cannot reach each other do not keep taking the service from each other.
func (c *Claim) Overtake(now time.Duration) {
	if _, known := c.Wait(now); !known || !c.spec.Fast || c.phase > ready {
		return
	}
	epochs := make([]uint64, len(c.newest))
	for i := range c.newest {
		epochs[i] = c.newest[i].Record.Epoch
	}
	c.overtakes, c.spec.Stopped = true, epochs
	c.read(now)
}

// nextRenewal is aligned to the renewal interval, so that the requests of all claims are sent in one batch.
func (c *Claim) nextRenewal(now time.Duration) time.Duration {
	return (now/c.renewInterval() + 1) * c.renewInterval()
}

// manyClaims is the number of claims from which renewals dominate the load of an idle node.
const manyClaims = 200

// postponeRenewal extends the interval after a successful renewal by half, on a node with many leases. A failed renewal
// is retried at the usual interval.
func (c *Claim) postponeRenewal(sent time.Duration) {
	if len(c.proposer.claims) >= manyClaims && !c.spec.Fast {
		every := c.renewInterval() * 3 / 2
		c.next = max(c.next, (sent/every+1)*every)
	}
}

// backoff lets two duelling proposers retry at different times. It is a hash of the node name and the ballot, since
// this package uses no randomness.
func (c *Claim) backoff() time.Duration {
	h := fnv.New32a()
	h.Write([]byte(c.proposer.node))
	h.Write([]byte{byte(c.ballot.Counter), byte(c.ballot.Counter >> 8)})
	return c.renewInterval() * time.Duration(1+h.Sum32()%64) / 64
}

// SetValue changes the data stored with a held service. Committed reports when a majority has it.
func (c *Claim) SetValue(now time.Duration, service, data string) {
	c.edit(now, func(r *Record, name string) {
		if name == service {
			r.Data = data
		}
	})
}

// Release gives up the lease. The services must have stopped.
func (c *Claim) Release(now time.Duration) {
	if c.releasing || c.phase == over {
		return
	}
	resumes := c.resumes()
	c.releasing, c.giveUp = true, now+ReservedFor(c.spec.Length)
	if c.proposal == nil {
		if !resumes { // otherwise the release is written once the voters have answered the Read
			c.finish(Released)
		}
		return
	}
	c.edit(now, func(r *Record, _ string) { r.Holder = "" })
}

// edit changes the records and writes them. During a Prepare the write is deferred until that has succeeded.
func (c *Claim) edit(now time.Duration, change func(r *Record, service string)) {
	if c.proposal == nil || c.phase == over {
		return
	}
	c.proposal = slices.Clone(c.proposal) // queued requests may still refer to the old slice
	for i := range c.proposal {
		change(&c.proposal[i].Record, c.proposal[i].Service)
		c.proposal[i].Record.Revision++
	}
	c.written = false
	if c.phase == writing {
		c.write(now)
	}
}

func (c *Claim) finish(why End) {
	c.phase, c.end, c.next, c.until = over, why, never, 0
	c.proposer.drop(c.number)
}

func (c *Claim) deadline() time.Duration {
	next := c.next
	if c.until > 0 && !c.releasing {
		next = min(next, c.until)
	}
	return next
}

func (c *Claim) tick(now time.Duration) {
	switch {
	case c.phase == over:
	case c.releasing && now >= c.giveUp: // the voters' promises have expired anyway
		c.finish(Released)
	case c.expired(now):
		c.finish(Expired)
	case now < c.next:
	case c.phase == reading:
		c.read(now)
	case c.phase == writing && (c.taken || now < c.giveUp):
		late := c.taken && !c.releasing && !c.tally.current(majority(c.proposer.set.Members))
		c.broadcast(now, Write, c.proposal)
		if late {
			c.renew(now)
		}
		c.next = c.nextRenewal(now)
	case c.phase == writing:
		c.read(now)
	default:
		c.prepare(now)
	}
}

// expired reports whether the right to run the services has ended. That is final even if no other node has acquired
// them, because their processes have been killed.
func (c *Claim) expired(now time.Duration) bool { return c.until > 0 && !c.releasing && now >= c.until }

// broadcast sends the same request to all voters.
func (c *Claim) broadcast(now time.Duration, k Kind, entries []Entry) {
	c.sendRound(k, c.tally.send(now), entries)
}

// renewRound marks the round of a Renew, so that its response cannot pass for that of a Write.
const renewRound = 1 << 63

// renew asks for the lease alone, because the responses to Write may be waiting for the voters' disks.
func (c *Claim) renew(now time.Duration) {
	if c.renewals == nil {
		c.renewals = &tally{}
		c.renewals.clear(len(c.proposer.set.Members))
	}
	c.sendRound(Renew, renewRound|c.renewals.send(now), c.proposal)
}

func (c *Claim) sendRound(k Kind, round uint64, entries []Entry) {
	if c.yields && !c.releasing {
		c.yielded = true
		return
	}
	for _, m := range c.proposer.set.Members {
		c.proposer.send(m, Request{Kind: k, Claim: c.number, Round: round, Ballot: c.ballot, Entries: entries, Wait: c.reliefWait(k)})
	}
}

// emptyEntries returns entries that carry only the service names.
func (c *Claim) emptyEntries() []Entry {
	es := make([]Entry, len(c.spec.Services))
	for i, name := range c.spec.Services {
		es[i].Service = name
	}
	return es
}

// queryEntries returns the entries of a Read or Prepare.
func (c *Claim) queryEntries() []Entry {
	es := c.emptyEntries()
	for i, epoch := range c.spec.Stopped {
		es[i].Record.Epoch = epoch
		if c.overtakes {
			es[i].Record.Length = 2 * fastRenewal
		}
	}
	return es
}

// begin starts a phase. Responses to earlier phases no longer count.
func (c *Claim) begin(p phase) {
	c.phase = p
	c.tally.clear(len(c.proposer.set.Members))
	if c.renewals != nil {
		c.renewals.clear(len(c.proposer.set.Members))
	}
}

func (c *Claim) read(now time.Duration) {
	if c.releasing && c.spec.Running == nil { // it never held the lease
		c.finish(Released)
		return
	}
	c.begin(reading)
	c.proposal, c.newest = nil, c.emptyEntries()
	c.next = c.nextRenewal(now)
	c.broadcast(now, Read, c.queryEntries())
}
