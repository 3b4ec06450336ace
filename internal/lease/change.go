package lease

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// step is the phase of a change of the voter set.
type step uint8

const (
	meeting   step = iota // learn the storage IDs of the new voters, and the promised ballots
	proposing // Paxos phase 1
	choosing // Paxos phase 2, which decides the next set
	sealing // the former voters stop granting and return their entries
	beginning // the new voters start from those entries
)

// retryInterval is how long to wait for a response before repeating a request. changeTimeout is when a change is
// abandoned; the next proposer that notices an unfinished one completes it.
const (
	again    = time.Second
	patience = 30 * time.Second
)

// change bootstraps the first voter set, replaces the current one, or completes a change that another proposer began.
type change struct {
	asker  *Proposer
	number uint64
	step   step
	next   time.Duration
	giveUp time.Duration

	named    []Member // as given by the operator; nil: only complete a decided change
	want     []Member // named, with the storage IDs that new voters have reported
	there    []Member // the members of want that have responded to this attempt
	to       Set
	problem  string
	awaited  []Member  // the silent voters that problem names; nil for any other problem
	obstacle string // a problem that only an operator can resolve
	loss     *recovery // set for a recovery, which lacks the agreement of a majority

	asked   []Member
	tally   tally
	bids    bids
	ballot  Ballot
	chosen  Ballot // the ballot with which a voter has accepted to
	entries []Entry
	wait    time.Duration // how long leases granted by the former voters may still run
}

// Change starts a change of the voter set. Members that stay carry their storage IDs; new ones carry none and are asked
// for it. With a set of version 0 it bootstraps the first set, which needs all members.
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

// completeChange finishes a decided change that some voter does not know of yet.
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
	case c.step <= choosing: // retry with a new ballot, since another proposer may have a higher one
		c.meet(now)
	case c.founds() && c.tally.lost(majority(c.asked)): // preempted by another bootstrap, whose proposer may be gone
		c.to = Set{}
		c.meet(now)
	case c.step == sealing:
		c.seal(now)
	default:
		c.begin(now)
	}
}

// broadcast begins or repeats a step.
func (c *change) ask(now time.Duration, s step, voters []Member, q Request) {
	if s != c.step || s <= choosing || len(voters) != len(c.asked) {
		c.tally.clear(len(voters))
	}
	c.step, c.asked, c.next = s, voters, now+again
	q.Claim, q.Round = c.number, c.tally.send(now)
	if s == proposing || s == choosing || c.founds() {
		q.Ballot = c.ballot // the Begin of a decided set needs no ballot
	}
	for _, m := range voters {
		if s == meeting {
			m.StorageID = StorageID{}
		}
		c.asker.ask(m, q)
	}
}

// union returns the members of both lists. A node with two storage IDs appears twice.
func union(a, b []Member) []Member {
	all := slices.Clone(a)
	for _, m := range b {
		if !slices.Contains(all, m) {
			all = append(all, m)
		}
	}
	return all
}

// discover queries the current and the new voters. New voters must respond to each attempt again: a set that lost its
// majority while the change was waiting could never begin.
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

// bootstraps reports whether there is no set yet.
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

// handleResponse processes a response to a request of this change.
func (c *change) hear(now time.Duration, from string, a *Response) {
	i := slices.IndexFunc(c.asked, func(m Member) bool { return m.Node == from && (c.step == meeting || m.StorageID == a.StorageID) })
	if i < 0 || !c.tally.counts(a.Round) {
		return
	}
	if known := index(c.asker.set.Members, from) >= 0 || c.asker.knows(&a.Set); known && a.Set.Version > max(c.asker.set.Version, c.to.Version) && (a.Verdict == Moved || c.step == meeting) && c.asker.believes(from, &a.Set) {
		c.asker.Learn(now, a.Set) // another change was faster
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

// handleDiscovered learns the storage ID of a new voter. Members that stay keep theirs: a voter that has lost its
// storage is readmitted only on request. A host that has voted in a set of another cluster is refused, since it would
// never begin in a set with a lower version.
func (c *change) met(now time.Duration, voter int, a *Response) {
	node := c.asked[voter].Node
	switch i := index(c.want, node); {
	case i < 0 && c.loss != nil && a.StorageID == c.asked[voter].StorageID:
		c.obstacle = node + " responds, so it is not lost: include it in the list, or stop its srrd permanently"
	case i < 0 || c.want[i].StorageID != StorageID{}:
	case a.Set.Version > 0 && c.founds(): // the proposer will soon learn that set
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

// silent returns the members of the next set whose responses are missing: every new member, and the staying ones as
// long as no majority has responded. The current voters stop granting once they are sealed, so the next set must be
// able to begin.
func (c *change) silent() (silent []Member) {
	for _, m := range c.want {
		if m.StorageID == (StorageID{}) || len(c.there) < majority(c.want) && !slices.Contains(c.there, m) {
			silent = append(silent, m)
		}
	}
	return silent
}

// listed formats voters as in the configuration file.
func listed(voters []Member) string {
	var all []string
	for _, m := range voters {
		all = append(all, m.Node+": "+m.Address.String())
	}
	return "{" + strings.Join(all, ", ") + "}"
}

// handleProposed counts promises. A set that a voter has already accepted takes precedence over the wanted one.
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

// handleSealed collects the entries to hand over: the newest of a majority of the former voters, or all entries of one
// voter that has already begun in the next set.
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

// nodes joins the names of voters for a message.
func nodes(voters []Member) string {
	names := make([]string, len(voters))
	for i, m := range voters {
		names[i] = m.Node
	}
	return strings.Join(names, ", ")
}

// mergeAll returns the newer entry of each service. Both lists are sorted by service.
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

// handleBegun counts the voters that have begun; the new set works with a majority. A voter that missed the change is
// initialised by the first proposer that notices.
func (c *change) begun(now time.Duration, voter int, a *Response) {
	n := c.agree(voter, a)
	if n >= majority(c.asked) {
		c.asker.Learn(now, c.to)
	}
	if n == len(c.asked) {
		c.asker.change = nil
	}
}
