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
	node    string
	set     Set
	claims  []*Claim // sorted by number
	change  *change
	last    uint64          // number of the newest claim or change
	saves   map[disk]uint64 // the highest write count that each voter has reported
	heard   map[string]time.Duration
	rumors  map[string]uint64 // by voter: version of the set that it has reported and that is not trusted yet
	rumor   Set // the newest such set, while this node knows none
	differs map[string]string // by voter: how its configured voters conflict with the bootstrap
	letters []Envelope
	spare   []Envelope // the buffer that Envelopes returned last

	present  map[string]*presence
	roll     *roll // nil: no probe is running
	greeting uint64
	learned  uint64 // the heartbeat after which this node learned the current set
	greeted  [rounds]time.Duration // send time of each heartbeat
}

// disk identifies the storage of a voter. Two voters can have the same StorageID if one host is a clone of the other.
type disk struct {
	node  string
	state StorageID
}

// NewProposer returns the proposer of a node. The set is the newest that the node knows, or the configured voters with
// version 0. Claims are numbered from first, which must differ widely between restarts, or a response to the previous
// process could count for this one.
func NewProposer(node string, first uint64, set Set) *Proposer {
	return &Proposer{node: node, set: set, last: first, saves: map[disk]uint64{}, heard: map[string]time.Duration{}, rumors: map[string]uint64{}, differs: map[string]string{}, present: map[string]*presence{}}
}

// Set returns the newest voter set that this node knows.
func (a *Proposer) Set() Set { return a.set }

// Envelopes drains the requests to be sent. Any of them may be lost. The slice is valid until the next call: allocating
// one for each round of renewals would double the cost of leases.
func (a *Proposer) Envelopes() []Envelope {
	a.letters, a.spare = a.spare[:0], a.letters
	return a.spare
}

// Deadline returns when Tick is next due.
func (a *Proposer) Deadline() time.Duration {
	next := never
	for _, c := range a.claims {
		next = min(next, c.deadline())
	}
	if a.change != nil {
		next = min(next, a.change.next)
	}
	if a.roll != nil {
		next = min(next, a.roll.next)
	}
	return next
}

const never = time.Duration(1<<63 - 1)

// Tick handles retries, renewals and timeouts.
func (a *Proposer) Tick(now time.Duration) {
	for _, c := range a.claims {
		c.tick(now)
	}
	if a.change != nil {
		a.change.tick(now)
	}
	a.tickRoll(now)
}

// HandleResponse processes a response. from is the node name in the sender's certificate.
func (a *Proposer) HandleResponse(now time.Duration, from string, ans *Response) {
	if ans.Claim == excluding {
		return // the response to an Exclude is ignored
	}
	i := index(a.set.Members, from)
	if d := (disk{from, ans.StorageID}); i >= 0 && a.set.Members[i].StorageID == ans.StorageID {
		a.saves[d] = max(a.saves[d], ans.Saves)
	}
	if a.change != nil && ans.Claim == a.change.number {
		a.change.hear(now, from, ans)
		return
	}
	if i < 0 {
		return
	}
	a.attend(now, &a.set.Members[i], ans)
	a.hearRoll(now, i, ans)
	switch m := &a.set.Members[i]; {
	case ans.Set.Version > a.set.Version:
		if a.believes(from, &ans.Set) {
			a.Learn(now, ans.Set)
		}
		return
	case ans.StorageID != m.StorageID:
		return // a voter that has lost its storage does not count
	case ans.Verdict == Moved:
		a.finish(now)
		return
	}
	a.heard[from] = now
	if n, ok := a.find(ans.Claim); ok {
		a.claims[n].hear(now, i, ans)
	}
}

// trusts reports whether a set that a voter reports succeeds the current one, rather than belonging to another cluster
// in which the voter's disk was once used. The set must overlap the current one, or a majority must report the same
// version: a node that was down for long may know the voters by name only.
func (a *Proposer) believes(from string, s *Set) bool {
	if a.knows(s) {
		return true
	}
	a.rumors[from] = s.Version
	n := 0
	for _, m := range a.set.Members {
		if a.rumors[m.Node] == s.Version {
			n++
		}
	}
	if a.set.Version == 0 && s.Version > a.rumor.Version {
		a.rumor = *s
	}
	return n >= majority(a.set.Members)
}

// adoptReportedSet is the fallback for a node that knows no set. After waiting in vain for a majority of the configured
// voters to report the same set, it accepts a single report, since the others may have been replaced.
func (a *Proposer) settleFor(now time.Duration) {
	if a.set.Version == 0 && a.greeting > missed {
		a.Learn(now, a.rumor)
	}
}

// overlaps reports whether a member of the current set is a current, former or lost member of s.
func (a *Proposer) knows(s *Set) bool {
	return a.set.Version > 0 && slices.ContainsFunc(a.set.Members, func(m Member) bool {
		return has(s.Members, m.StorageID) || has(s.Former, m.StorageID) || has(s.Lost, m.StorageID)
	})
}

// Learn switches to a newer voter set. Held leases continue there, since the former voters have handed over their
// promises.
func (a *Proposer) Learn(now time.Duration, s Set) {
	if s.Version <= a.set.Version || checkLeft(s.Members) != nil {
		return
	}
	a.set, a.learned = s, a.greeting
	if a.change != nil && a.change.to.Version < s.Version {
		a.change = nil // it was based on an outdated set
	}
	if a.roll != nil {
		a.call(now)
	}
	for _, c := range a.claims {
		c.moved(now)
	}
}

// HasQuorum reports whether a majority of the voters has responded since the given time. A node without a quorum must
// not keep other nodes waiting.
func (a *Proposer) HasQuorum(since time.Duration) bool {
	n := 0
	for _, m := range a.set.Members {
		if t, ok := a.heard[m.Node]; ok && t >= since {
			n++
		}
	}
	return n >= majority(a.set.Members)
}

// send queues a request for a voter, in the current set.
func (a *Proposer) ask(to Member, q Request) {
	q.StorageID, q.Set, q.Saves = to.StorageID, a.set.Version, a.saves[disk{to.Node, to.StorageID}]
	a.letters = append(a.letters, Envelope{to, q})
}

func (a *Proposer) find(number uint64) (int, bool) {
	return slices.BinarySearchFunc(a.claims, number, func(c *Claim, n uint64) int { return cmp.Compare(c.number, n) })
}

// drop removes a claim that has ended. It is safe to call while iterating over the claims.
func (a *Proposer) drop(number uint64) {
	if i, ok := a.find(number); ok {
		a.claims = slices.Concat(a.claims[:i], a.claims[i+1:])
	}
}

func (a *Proposer) number() uint64 {
	a.last++
	return a.last
}
