package lease

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// step is how far a change of the voters is.
type step uint8

const (
	meeting   step = iota // which states do the new voters have, and what was promised?
	proposing             // as a claim prepares
	choosing              // as a claim writes: then it is decided
	sealing               // the former voters grant nothing more, and hand out what they know
	beginning             // the new ones begin with that
)

// again is how long an answer may take before the question is repeated, and patience how long
// a change goes on without getting anywhere. Whoever notices it then begins anew.
const (
	again    = time.Second
	patience = 30 * time.Second
)

// change founds the first set of voters, replaces the present one, or finishes what somebody
// else has begun.
type change struct {
	asker  *Proposer
	number uint64
	step   step
	next   time.Duration
	giveUp time.Duration

	named    []Member // as the operator says; nil: only finish
	want     []Member // the same, with the states that new voters have told
	there    []Member // those of them that have answered this attempt, with their states
	to       Set
	problem  string
	awaited  []Member  // the silent voters that problem names; nil for any other problem
	obstacle string    // what only an operator can clear away
	loss     *recovery // the voters are replaced without the agreement of a majority; nil: with it

	asked   []Member
	tally   tally
	bids    bids
	ballot  Ballot
	chosen  Ballot // with which to was accepted by somebody
	entries []Entry
	wait    time.Duration // for how long leases may run that were promised before
}

// Change has others vote from now on. Members that stay have their states, new ones none: they
// are asked for it. With a set of version 0 it founds the first one, which needs all of them.
func (a *Proposer) Change(now time.Duration, members []Member) error {
	if err := Check(members); err != nil {
		return err
	}
	a.change = &change{asker: a, number: a.number(), named: slices.Clone(members), bids: bids{}, giveUp: now + patience}
	a.change.meet(now)
	return nil
}

// Changing reports whether a change is under way, and what it waits for.
func (a *Proposer) Changing() (problem string, changing bool) {
	if a.change == nil {
		return "", false
	}
	return a.change.problem, true
}

// finish ends a change that was decided: a voter does not know of it.
func (a *Proposer) finish(now time.Duration) {
	if a.change == nil && a.set.Version > 0 {
		a.change = &change{asker: a, number: a.number(), to: a.set, bids: bids{}, giveUp: now + patience}
		a.change.seal(now)
	}
}

func (c *change) tick(now time.Duration) {
	switch {
	case now >= c.giveUp:
		c.asker.change = nil
	case now < c.next:
	case c.step <= choosing: // with a new ballot, since somebody may have a higher one
		c.meet(now)
	case c.founds() && c.tally.lost(majority(c.asked)): // outbid by another founder, which may be gone since
		c.to = Set{}
		c.meet(now)
	case c.step == sealing:
		c.seal(now)
	default:
		c.begin(now)
	}
}

// ask begins a step, or repeats it.
func (c *change) ask(now time.Duration, s step, voters []Member, q Request) {
	if s != c.step || s <= choosing || len(voters) != len(c.asked) {
		c.tally.clear(len(voters))
	}
	c.step, c.asked, c.next = s, voters, now+again
	q.Claim, q.Round = c.number, c.tally.send(now)
	if s == proposing || s == choosing || c.founds() {
		q.Ballot = c.ballot // a voter begins without one if its set is decided
	}
	for _, m := range voters {
		if s == meeting {
			m.StorageID = StorageID{}
		}
		c.asker.ask(m, q)
	}
}

// union are the members of both, those with another state twice.
func union(a, b []Member) []Member {
	all := slices.Clone(a)
	for _, m := range b {
		if !slices.Contains(all, m) {
			all = append(all, m)
		}
	}
	return all
}

// meet asks who is there. New voters answer each attempt anew: a set whose majority was lost while
// the change waited could never begin.
func (c *change) meet(now time.Duration) {
	c.want, c.there = slices.Clone(c.named), nil
	voters := slices.Clone(c.asker.set.Members)
	for _, m := range c.want {
		if i := index(voters, m.Node); i < 0 {
			voters = append(voters, m)
		} else {
			voters[i].Address = m.Address // it may have moved
		}
	}
	c.ask(now, meeting, voters, Request{Kind: Read})
}

func (c *change) propose(now time.Duration) {
	c.ballot = c.bids.top(c.ballot.Counter).next(c.asker.node)
	c.chosen, c.to = Ballot{}, Set{}
	voters := c.asker.set.Members
	if c.founds() {
		voters = c.want
	}
	c.ask(now, proposing, voters, Request{Kind: Propose})
}

// founds reports whether there is no set yet.
func (c *change) founds() bool { return c.asker.set.Version == 0 }

func (c *change) seal(now time.Duration) {
	if c.step != sealing {
		c.entries, c.wait = nil, 0
	}
	c.ask(now, sealing, union(c.to.Former, c.to.Members), Request{Kind: Seal, Next: c.to})
}

func (c *change) begin(now time.Duration) {
	c.ask(now, beginning, c.to.Members, Request{Kind: Begin, Next: c.to, Entries: c.entries, Wait: max(c.wait, promised(c.to.Longest))})
}

// hear takes an answer to a question of this change.
func (c *change) hear(now time.Duration, from string, a *Response) {
	i := slices.IndexFunc(c.asked, func(m Member) bool { return m.Node == from && (c.step == meeting || m.StorageID == a.StorageID) })
	if i < 0 || !c.tally.counts(a.Round) {
		return
	}
	if known := index(c.asker.set.Members, from) >= 0 || c.asker.knows(&a.Set); known && a.Set.Version > max(c.asker.set.Version, c.to.Version) && (a.Verdict == Moved || c.step == meeting) && c.asker.believes(from, &a.Set) {
		c.asker.Learn(now, a.Set) // others were faster
		c.asker.finish(now)
		return
	}
	c.bids.hear(from, a.Ballot)
	if a.Verdict != Yes && c.step != meeting {
		c.tally.votes[i].answered = true
		if a.Verdict == Moved && c.step == proposing && c.tally.lost(majority(c.asked)) {
			c.asker.change = nil // the last change was never finished
			c.asker.finish(now)
		}
		return
	}
	switch c.step {
	case meeting:
		c.met(now, i, a)
	case proposing:
		c.proposed(now, i, a)
	case choosing:
		if c.agree(i, a) == majority(c.asked) {
			c.seal(now)
		}
	case sealing:
		c.sealed(now, i, a)
	case beginning:
		c.begun(now, i, a)
	}
}

func (c *change) agree(voter int, a *Response) int {
	c.tally.agree(voter, a.Round)
	return c.tally.agreed()
}

// met learns the states of the new voters. Those that stay keep theirs: one that has lost it
// is let in again only by who says so. A machine that has voted elsewhere, in a later set than the
// next one here, would never begin in that.
func (c *change) met(now time.Duration, voter int, a *Response) {
	node := c.asked[voter].Node
	switch i := index(c.want, node); {
	case i < 0 && c.loss != nil && a.StorageID == c.asked[voter].StorageID:
		c.obstacle = node + " responds, so it is not lost: include it in the list, or stop its srrd permanently"
	case i < 0 || c.want[i].StorageID != StorageID{}:
	case a.Set.Version > 0 && c.founds(): // soon that will be believed
		c.obstacle = node + " is already a voter, with " + nodes(a.Set.Members)
	case a.Set.Version > c.asker.set.Version:
		c.obstacle = node + " belongs to a different set of voters: stop its srrd, and remove the votes directory from its paths.state"
	default:
		c.want[i].StorageID = a.StorageID
	}
	if i := index(c.want, node); i >= 0 && c.want[i].StorageID == a.StorageID {
		c.there = union(c.there, c.want[i:i+1])
	}
	if c.loss != nil && a.Set.Version > 0 && has(c.asker.set.Members, a.StorageID) {
		c.loss.left = append(c.loss.left, a.StorageID)
	}
	c.agree(voter, a)
	c.awaited = nil
	if c.obstacle != "" {
		c.problem = c.obstacle
		return
	}
	c.problem = ""
	if c.awaited = c.silent(); len(c.awaited) > 0 {
		c.problem = "no answer from " + nodes(c.awaited)
		return
	}
	if c.loss != nil {
		c.recover(now)
		return
	}
	known := 0
	for i, m := range c.asked {
		if c.tally.votes[i].yes && index(c.asker.set.Members, m.Node) >= 0 {
			known++
		}
	}
	if known >= majority(c.asker.set.Members) {
		c.propose(now)
	}
}

// silent are the next voters for whose answers it waits: each new one, and so many of those that stay that
// a majority can begin. The present ones grant nothing more once they have agreed.
func (c *change) silent() (silent []Member) {
	for _, m := range c.want {
		if m.StorageID == (StorageID{}) || len(c.there) < majority(c.want) && !slices.Contains(c.there, m) {
			silent = append(silent, m)
		}
	}
	return silent
}

// listed writes voters as in a file.
func listed(voters []Member) string {
	var all []string
	for _, m := range voters {
		all = append(all, m.Node+": "+m.Address.String())
	}
	return "{" + strings.Join(all, ", ") + "}"
}

// proposed counts promises. What somebody else has chosen already is finished first.
func (c *change) proposed(now time.Duration, voter int, a *Response) {
	if c.founds() {
		if !sameList(a.Set.Members, c.want) {
			c.problem = fmt.Sprintf("the file of %s names the voters %s, that of %s names %s",
				c.asked[voter].Node, listed(a.Set.Members), c.asker.node, listed(c.want))
			c.asker.differs[c.asked[voter].Node] = c.problem
			return
		}
		delete(c.asker.differs, c.asked[voter].Node)
		if c.agree(voter, a) == len(c.asked) {
			c.to = Set{Version: 1, Members: c.want}
			c.begin(now)
		}
		return
	}
	if a.Set.Version > 0 && (c.chosen == Ballot{} || c.chosen.Compare(a.Ballot) < 0) {
		c.chosen, c.to = a.Ballot, a.Set
	}
	if c.agree(voter, a) < majority(c.asked) {
		return
	}
	if c.to.Version == 0 {
		c.to = Set{Version: c.asker.set.Version + 1, Members: c.want, Former: c.asker.set.Members, Lost: others(c.asker.set.Lost, c.want)}
	}
	c.ask(now, choosing, c.asked, Request{Kind: Choose, Next: c.to})
}

// sealed collects what the former voters knew: the newest of a majority, or all of one voter
// that has begun with it.
func (c *change) sealed(now time.Duration, voter int, a *Response) {
	if a.Set.Version == c.to.Version {
		c.entries, c.wait = a.Entries, a.Wait
		c.begin(now)
		return
	}
	if voter >= len(c.to.Former) || c.tally.votes[voter].yes {
		return
	}
	c.entries, c.wait = mergeAll(c.entries, a.Entries), max(c.wait, a.Wait)
	if c.agree(voter, a) == majority(c.to.Former) {
		c.begin(now)
	}
}

// nodes are those of voters, for people.
func nodes(voters []Member) string {
	names := make([]string, len(voters))
	for i, m := range voters {
		names[i] = m.Node
	}
	return strings.Join(names, ", ")
}

// mergeAll takes the newer of each service; both are in the order of their names.
func mergeAll(a, b []Entry) []Entry {
	all := make([]Entry, 0, max(len(a), len(b)))
	for len(a) > 0 && len(b) > 0 {
		switch order := strings.Compare(a[0].Service, b[0].Service); {
		case order < 0:
			all, a = append(all, a[0]), a[1:]
		case order > 0:
			all, b = append(all, b[0]), b[1:]
		default:
			e := a[0]
			e.merge(&b[0])
			all, a, b = append(all, e), a[1:], b[1:]
		}
	}
	return append(append(all, a...), b...)
}

// begun: with a majority the new set works. Who was not there is given the rest by whoever notices.
func (c *change) begun(now time.Duration, voter int, a *Response) {
	n := c.agree(voter, a)
	if n >= majority(c.asked) {
		c.asker.Learn(now, c.to)
	}
	if n == len(c.asked) {
		c.asker.change = nil
	}
}
