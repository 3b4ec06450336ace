package lease

import (
	"cmp"
	"slices"
	"time"
)

// Envelope is a question and whom it is for.
type Envelope struct {
	To      Member
	Request Request
}

// Proposer is the part of a node that wants leases: it knows who votes, and carries the claims.
// It is not safe for concurrent use.
type Proposer struct {
	node    string
	set     Set
	claims  []*Claim // in the order of their numbers
	change  *change
	last    uint64          // number of the newest claim or change
	saves   map[disk]uint64 // how often each voter has written, as it said itself
	heard   map[string]time.Duration
	rumors  map[string]uint64 // version of the set that a voter has told of, and that was not believed
	rumor   Set               // the newest of these, while this node knows of none
	differs map[string]string // what the file of a voter has against the founding of the first set
	letters []Envelope
	spare   []Envelope // what Letters has returned last

	present  map[string]*presence
	roll     *roll // nil: nobody wants to see who is there
	greeting uint64
	learned  uint64                // the greeting after which this node has heard of the present set
	greeted  [rounds]time.Duration // when each greeting was sent
}

// disk is that of a voter. Two can have the same state, if a host was made as a copy of another one.
type disk struct {
	node  string
	state StorageID
}

// NewProposer returns the asker of a node. The set is the newest that the node knows, with
// version 0 the voters in its file. No two lives of a node may begin with close numbers, or
// an answer to the former one could count for this one.
func NewProposer(node string, first uint64, set Set) *Proposer {
	return &Proposer{node: node, set: set, last: first, saves: map[disk]uint64{}, heard: map[string]time.Duration{}, rumors: map[string]uint64{}, differs: map[string]string{}, present: map[string]*presence{}}
}

// Set returns who votes, as far as this node knows.
func (a *Proposer) Set() Set { return a.set }

// Envelopes returns what is to be sent, once. None has to arrive. The list is good until the next call:
// a new one for each round of renewals would be half of what leases cost.
func (a *Proposer) Envelopes() []Envelope {
	a.letters, a.spare = a.spare[:0], a.letters
	return a.spare
}

// Deadline is when Tick has something to do.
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

// Tick does what is due.
func (a *Proposer) Tick(now time.Duration) {
	for _, c := range a.claims {
		c.tick(now)
	}
	if a.change != nil {
		a.change.tick(now)
	}
	a.tickRoll(now)
}

// HandleResponse takes an answer of the node that from names, as its certificate does.
func (a *Proposer) HandleResponse(now time.Duration, from string, ans *Response) {
	if ans.Claim == excluding {
		return // it was told what counts, and nothing is wanted of it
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
		return // a voter that has lost its state is none
	case ans.Verdict == Moved:
		a.finish(now)
		return
	}
	a.heard[from] = now
	if n, ok := a.find(ans.Claim); ok {
		a.claims[n].hear(now, i, ans)
	}
}

// believes reports whether a set that a voter tells of follows the present one, and is not that of
// other voters, to which its disk has once belonged. It has somebody of the present set, or most voters
// tell the same: who was away for long may know nobody any more but by name.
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

// settleFor ends that a node knows of no set. It has waited for most voters of its file to tell the same; now
// one is enough, since those of the file may have been replaced.
func (a *Proposer) settleFor(now time.Duration) {
	if a.set.Version == 0 && a.greeting > missed {
		a.Learn(now, a.rumor)
	}
}

// knows reports whether somebody of the present set is in another one, or was before it.
func (a *Proposer) knows(s *Set) bool {
	return a.set.Version > 0 && slices.ContainsFunc(a.set.Members, func(m Member) bool {
		return has(s.Members, m.StorageID) || has(s.Former, m.StorageID) || has(s.Lost, m.StorageID)
	})
}

// Learn takes a newer set of voters. What this node holds goes on there: the voters of before
// have handed over what they promised.
func (a *Proposer) Learn(now time.Duration, s Set) {
	if s.Version <= a.set.Version || checkLeft(s.Members) != nil {
		return
	}
	a.set, a.learned = s, a.greeting
	if a.change != nil && a.change.to.Version < s.Version {
		a.change = nil // it would have replaced others
	}
	if a.roll != nil {
		a.call(now)
	}
	for _, c := range a.claims {
		c.moved(now)
	}
}

// HasQuorum reports whether a majority of the voters has answered since then. A node that
// reaches none must not keep others waiting.
func (a *Proposer) HasQuorum(since time.Duration) bool {
	n := 0
	for _, m := range a.set.Members {
		if t, ok := a.heard[m.Node]; ok && t >= since {
			n++
		}
	}
	return n >= majority(a.set.Members)
}

// ask sends the question to a voter of the present set.
func (a *Proposer) ask(to Member, q Request) {
	q.StorageID, q.Set, q.Saves = to.StorageID, a.set.Version, a.saves[disk{to.Node, to.StorageID}]
	a.letters = append(a.letters, Envelope{to, q})
}

func (a *Proposer) find(number uint64) (int, bool) {
	return slices.BinarySearchFunc(a.claims, number, func(c *Claim, n uint64) int { return cmp.Compare(c.number, n) })
}

// drop forgets a claim that is over. It may be called while the claims are walked through.
func (a *Proposer) drop(number uint64) {
	if i, ok := a.find(number); ok {
		a.claims = slices.Concat(a.claims[:i], a.claims[i+1:])
	}
}

func (a *Proposer) number() uint64 {
	a.last++
	return a.last
}
