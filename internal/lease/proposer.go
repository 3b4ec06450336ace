package lease

import (
	"cmp"
	"slices"
	"time"
)

// Envelope is a request and its destination.
type Envelope struct {
	To      Member
	Request Request
}

// Proposer is the Paxos proposer of a node. It tracks the voter set and runs the claims. It is not safe for concurrent
// use.
type Proposer struct {
	node           string
	set            Set
	claims         []*Claim // sorted by number
	change         *change
	last           uint64          // number of the newest claim or change
	saves          map[disk]uint64 // the highest write count that each voter has reported
	lastResponse   map[string]time.Duration
	reported       map[string]uint64 // by voter: version of the set that it has reported and that is not trusted yet
	newestReported Set               // the newest such set, while this node knows none
	conflicts      map[string]string // by voter: how its configured voters conflict with the bootstrap
	outbox         []Envelope
	spare          []Envelope // the buffer that Envelopes returned last

	obligations map[string]*obligation // by service
	proofs      map[proofKey]Ballot

	arbiter       arbiter
	liveness      map[string]*voterLiveness
	probe         *probe // nil: no probe is running
	heartbeat     uint64
	learned       uint64                // the heartbeat after which this node learned the current set
	heartbeatSent [rounds]time.Duration // send time of each heartbeat
}

// disk identifies the storage of a voter. Two voters can have the same StorageID if one host is a clone of the other.
type disk struct {
	node      string
	storageID StorageID
}

// NewProposer returns the proposer of a node. The set is the newest that the node knows, or the configured voters with
// version 0. Claims are numbered from first, which must differ widely between restarts, or a response to the previous
// process could count for this one.
func NewProposer(node string, first uint64, set Set) *Proposer {
	if set.Version == 0 {
		set = NewSet(set.Listed())
	}
	p := &Proposer{node: node, set: set, last: first, saves: map[disk]uint64{}, lastResponse: map[string]time.Duration{}, reported: map[string]uint64{}, conflicts: map[string]string{}, liveness: map[string]*voterLiveness{}}
	p.arbiter.proposer = p
	p.obligations = map[string]*obligation{}
	p.proofs = map[proofKey]Ballot{}
	return p
}

// Set returns the newest voter set that this node knows.
func (p *Proposer) Set() Set { return p.set }

// Envelopes drains the requests to be sent. Any of them may be lost. The slice is valid until the next call: allocating
// one for each round of renewals would double the cost of leases.
func (p *Proposer) Envelopes() []Envelope {
	p.outbox, p.spare = p.spare[:0], p.outbox
	return p.spare
}

// Deadline returns when Tick is next due.
func (p *Proposer) Deadline() time.Duration {
	next := p.arbiter.deadline()
	for _, c := range p.claims {
		next = min(next, c.deadline())
	}
	if p.change != nil {
		next = min(next, p.change.next, p.change.giveUp)
	}
	if p.probe != nil {
		next = min(next, p.probe.next)
	}
	return next
}

const never = time.Duration(1<<63 - 1)

// Tick handles retries, renewals and timeouts.
func (p *Proposer) Tick(now time.Duration) {
	for _, c := range p.claims {
		c.tick(now)
	}
	if p.change != nil {
		p.change.tick(now)
	}
	p.tickProbe(now)
	p.arbiter.tick(now)
}

// HandleResponse processes a response. from is the node name in the sender's certificate.
func (p *Proposer) HandleResponse(now time.Duration, from string, resp *Response) {
	if resp.Claim == excludeClaim {
		return // the response to an Exclude is ignored
	}
	p.arbiter.handleResponse(now, from, resp)
	i := index(p.set.Members, from)
	absent := from == p.set.Absent.Node
	if i >= 0 && p.set.Members[i].StorageID == resp.StorageID || absent && p.set.Absent.StorageID == resp.StorageID {
		d := disk{from, resp.StorageID}
		p.saves[d] = max(p.saves[d], resp.Saves)
	}
	if p.change != nil && resp.Claim == p.change.number {
		p.change.handleResponse(now, from, resp)
		return
	}
	if absent {
		p.recordResponse(now, &p.set.Absent, resp)
		p.lastResponse[from] = now // so that HasQuorum holds while it rejoins
		if p.mayLearn(&resp.Set) {
			p.Learn(now, resp.Set)
		}
		return
	}
	if i < 0 {
		return
	}
	p.recordResponse(now, &p.set.Members[i], resp)
	p.handleProbeResponse(now, i, resp)
	switch m := &p.set.Members[i]; {
	case resp.Set.Version > p.set.Version:
		if p.trusts(from, &resp.Set) {
			p.Learn(now, resp.Set)
		}
		return
	case resp.StorageID != m.StorageID:
		return // a voter that has lost its storage does not count
	case resp.Verdict == Moved && resp.Set.Alone() == from && resp.Set.precedes(&p.set):
		return // either a late response, or another history; see rival.go
	case resp.Verdict == Moved:
		p.completeChange(now)
		return
	}
	if p.livenessOf(from).writeFault != StuckWrite {
		p.lastResponse[from] = now
	}
	if n, ok := p.find(resp.Claim); ok {
		p.claims[n].handleResponse(now, i, resp)
	}
}

// trusts reports whether a set that a voter reports succeeds the current one, rather than belonging to another cluster
// in which the voter's disk was once used. The set must overlap the current one, or a majority must report the same
// version: a node that was down for long may know the voters by name only.
func (p *Proposer) trusts(from string, s *Set) bool {
	if p.overlaps(s) {
		return true
	}
	p.reported[from] = s.Version
	n := 0
	for _, m := range p.set.Members {
		if p.reported[m.Node] == s.Version {
			n++
		}
	}
	dissolved := len(p.set.Members) == 0 // A late response must not bring the former set back.
	if p.set.Version == 0 && !dissolved && s.Version > p.newestReported.Version {
		p.newestReported = *s
	}
	return n >= majority(p.set.Members)
}

// adoptReportedSet is the fallback for a node that knows no set. After waiting in vain for a majority of the configured
// voters to report the same set, it accepts a single report, since the others may have been replaced.
func (p *Proposer) adoptReportedSet(now time.Duration) {
	if p.set.Version == 0 && p.heartbeat > maxMissed {
		p.Learn(now, p.newestReported)
	}
}

// overlaps reports whether a member of the current set is a current, former or lost member of s.
func (p *Proposer) overlaps(s *Set) bool {
	return p.set.Version > 0 && slices.ContainsFunc(p.set.Hosts(), func(m Member) bool {
		return has(s.Hosts(), m.StorageID) || has(s.Former, m.StorageID) || has(s.Lost, m.StorageID)
	})
}

// Learn switches to a newer voter set. Held leases continue there, since the former voters have handed over their
// promises.
func (p *Proposer) Learn(now time.Duration, s Set) {
	if s.Version <= p.set.Version || checkLeft(s.Listed()) != nil {
		return
	}
	p.arbiter.noteMerge(&s)
	p.abandonHistory(&s)
	clear(p.proofs) // a new quorum, or another history, may issue the same ballots again
	p.set, p.learned = s, p.heartbeat
	for _, live := range p.liveness { // the new set may begin with a quiet period; the next heartbeat tells
		live.quietUntil = never
	}
	if p.change != nil && (p.change.to.Version < s.Version || p.change.step <= choosing) {
		p.change = nil // it was based on an outdated set
	}
	p.restartRequests(now)
}

// restartRequests repeats the pending requests after the voters have changed.
func (p *Proposer) restartRequests(now time.Duration) {
	if p.probe != nil {
		p.startProbe(now)
	}
	for _, c := range p.claims {
		c.restartPhase(now)
	}
}

// HasQuorum reports whether a majority of the voters has responded since the given time, without a StuckWrite. A node
// that cannot get a lease must not keep other nodes waiting.
func (p *Proposer) HasQuorum(since time.Duration) bool {
	n := 0
	for _, m := range p.set.Members {
		if t, ok := p.lastResponse[m.Node]; ok && t >= since {
			n++
		}
	}
	return n >= majority(p.set.Members)
}

// send queues a request for a voter, in the current set.
func (p *Proposer) send(to Member, req Request) {
	req.StorageID, req.Set, req.Saves = to.StorageID, p.set.Version, p.saves[disk{to.Node, to.StorageID}]
	p.outbox = append(p.outbox, Envelope{to, req})
}

func (p *Proposer) find(number uint64) (int, bool) {
	return slices.BinarySearchFunc(p.claims, number, func(c *Claim, n uint64) int { return cmp.Compare(c.number, n) })
}

// drop removes a claim that has ended. It is safe to call while iterating over the claims.
func (p *Proposer) drop(number uint64) {
	if i, ok := p.find(number); ok {
		p.claims = slices.Concat(p.claims[:i], p.claims[i+1:])
	}
}

func (p *Proposer) number() uint64 {
	p.last++
	return p.last
}
