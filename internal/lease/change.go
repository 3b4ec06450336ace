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
	discovering step = iota // learn the storage IDs of the new voters, and the promised ballots
	proposing               // Paxos phase 1
	choosing                // Paxos phase 2, which decides the next set
	sealing                 // the former voters stop granting and return their entries
	beginning               // the new voters start from those entries
)

// retryInterval is how long to wait for a response before repeating a request. changeTimeout is when a change is
// abandoned; the next proposer that notices an unfinished one completes it.
const (
	retryInterval = time.Second
	changeTimeout = 30 * time.Second
)

// change bootstraps the first voter set, replaces the current one, or completes a change that another proposer began.
type change struct {
	proposer *Proposer
	number   uint64
	step     step
	next     time.Duration
	giveUp   time.Duration

	named     []Member // as given by the operator; nil: only complete a decided change
	want      []Member // named, with the storage IDs that new voters have reported
	responded []Member // the members of want that have responded to this attempt
	storage   Member   // the storage witness that the operator has named; zero: none
	absent    Member   // the server that hands its vote over; zero: none
	to        Set
	problem   string
	awaited   []Member  // the silent voters that problem names; nil for any other problem
	obstacle  string    // a problem that only an operator can resolve
	loss      *recovery // set for a recovery, which lacks the agreement of a majority

	asked    []Member
	tally    tally
	promises promises
	ballot   Ballot
	chosen   Ballot // the ballot with which a voter has accepted to
	entries  []Entry
	wait     time.Duration // how long leases granted by the former voters may still run
	reserved time.Duration // the same, if they are known to be those of the holders in entries
}

// Change starts a change of the voter set. Members that stay carry their storage IDs; new ones carry none and are asked
// for it. With a set of version 0 it bootstraps the first set, which needs all members.
func (p *Proposer) Change(now time.Duration, members []Member) error {
	if err := Check(members); err != nil {
		return err
	}
	p.startChange(now, members, changeTimeout)
	return nil
}

func (p *Proposer) startChange(now time.Duration, members []Member, timeout time.Duration) {
	next := NewSet(slices.Clone(members))
	p.change = &change{proposer: p, number: p.number(), named: next.Members, storage: next.Storage, promises: promises{}, giveUp: now + timeout}
	p.change.discover(now)
}

// Changing reports whether a change is pending, and describes its problem, if it has one.
func (p *Proposer) Changing() (problem string, changing bool) {
	if p.change == nil {
		return "", false
	}
	return p.change.problem, true
}

// completeChange finishes a decided change that some voter does not know of yet.
func (p *Proposer) completeChange(now time.Duration) {
	if p.change == nil && p.set.Version > 0 {
		p.change = &change{proposer: p, number: p.number(), to: p.set, promises: promises{}, giveUp: now + changeTimeout}
		p.change.seal(now)
	}
}

func (c *change) tick(now time.Duration) {
	switch {
	case now >= c.giveUp:
		c.proposer.change = nil
	case now < c.next:
	case c.step <= choosing: // retry with a new ballot, since another proposer may have a higher one
		c.discover(now)
	case c.bootstraps() && c.tally.lost(majority(c.asked)): // preempted by another bootstrap, whose proposer may be gone
		c.to = Set{}
		c.discover(now)
	case c.step == sealing:
		c.seal(now)
	default:
		c.begin(now)
	}
}

// broadcast begins or repeats a step.
func (c *change) broadcast(now time.Duration, s step, voters []Member, req Request) {
	if s != c.step || s <= choosing || len(voters) != len(c.asked) {
		c.tally.clear(len(voters))
	}
	c.step, c.asked, c.next = s, voters, now+retryInterval
	req.Claim, req.Round = c.number, c.tally.send(now)
	if s == proposing || s == choosing || c.bootstraps() {
		req.Ballot = c.ballot // the Begin of a decided set needs no ballot
	}
	for _, m := range voters {
		if s == discovering {
			m.StorageID = StorageID{}
		}
		c.proposer.send(m, req)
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
func (c *change) discover(now time.Duration) {
	c.want, c.responded = slices.Clone(c.named), nil
	voters := slices.Clone(c.proposer.set.Hosts())
	for _, m := range c.want {
		if i := index(voters, m.Node); i < 0 {
			voters = append(voters, m)
		} else {
			voters[i].Address = m.Address // it may have moved
		}
	}
	c.broadcast(now, discovering, voters, Request{Kind: Read})
}

func (c *change) propose(now time.Duration) {
	c.ballot = c.promises.top(c.ballot.Counter).next(c.proposer.node)
	c.chosen, c.to = Ballot{}, Set{}
	voters := c.proposer.set.Members
	if c.bootstraps() {
		voters = c.want
	}
	c.broadcast(now, proposing, voters, Request{Kind: Propose})
}

// bootstraps reports whether there is no set yet.
func (c *change) bootstraps() bool { return c.proposer.set.Version == 0 }

func (c *change) seal(now time.Duration) {
	if c.step != sealing {
		c.entries, c.wait, c.reserved = nil, 0, 0
	}
	c.broadcast(now, sealing, union(c.to.Former, c.to.Members), Request{Kind: Seal, Next: c.to})
}

func (c *change) begin(now time.Duration) {
	c.broadcast(now, beginning, c.to.Members, Request{Kind: Begin, Next: c.to, Entries: c.entries, Reserved: c.reserved, Wait: max(c.wait, ReservedFor(c.to.Longest))})
}

// handleResponse processes a response to a request of this change.
func (c *change) handleResponse(now time.Duration, from string, resp *Response) {
	i := slices.IndexFunc(c.asked, func(m Member) bool { return m.Node == from && (c.step == discovering || m.StorageID == resp.StorageID) })
	if i < 0 || !c.tally.counts(resp.Round) {
		return
	}
	if known := index(c.proposer.set.Members, from) >= 0 || c.proposer.overlaps(&resp.Set); known && resp.Set.Version > max(c.proposer.set.Version, c.to.Version) && (resp.Verdict == Moved || c.step == discovering) && c.proposer.trusts(from, &resp.Set) {
		c.proposer.Learn(now, resp.Set) // another change was faster
		c.proposer.completeChange(now)
		return
	}
	c.promises.observe(from, resp.Ballot)
	if resp.Verdict != Yes && c.step != discovering {
		c.tally.votes[i].answered = true
		if resp.Verdict == Moved && c.step == proposing && c.tally.lost(majority(c.asked)) {
			c.proposer.change = nil // the last change was never finished
			c.proposer.completeChange(now)
		}
		return
	}
	switch c.step {
	case discovering:
		c.handleDiscovered(now, i, resp)
	case proposing:
		c.handleProposed(now, i, resp)
	case choosing:
		if c.agree(i, resp) == majority(c.asked) {
			c.seal(now)
		}
	case sealing:
		c.handleSealed(now, i, resp)
	case beginning:
		c.handleBegun(now, i, resp)
	}
}

func (c *change) agree(voter int, resp *Response) int {
	c.tally.agree(voter, resp.Round)
	return c.tally.agreed()
}

// handleDiscovered learns the storage ID of a new voter. Members that stay keep theirs: a voter that has lost its
// storage is readmitted only on request. A host that has voted in a set of another cluster is refused, since it would
// never begin in a set with a lower version.
func (c *change) handleDiscovered(now time.Duration, voter int, resp *Response) {
	node := c.asked[voter].Node
	switch i := index(c.want, node); {
	case i < 0 && c.loss != nil && resp.StorageID == c.asked[voter].StorageID:
		c.obstacle = node + " responds, so it is not lost: include it in the list, or stop its srrd permanently"
	case i < 0 || c.want[i].StorageID != StorageID{}:
	case resp.Set.Version > 0 && c.bootstraps(): // the proposer will soon learn that set
		c.obstacle = node + " is already a voter, with " + nodes(resp.Set.Members)
	case resp.Set.Version > c.proposer.set.Version:
		c.obstacle = node + " belongs to a different set of voters: stop its srrd, and remove the votes directory from its paths.state"
	default:
		c.want[i].StorageID = resp.StorageID
	}
	if i := index(c.want, node); i >= 0 && c.want[i].StorageID == resp.StorageID {
		c.responded = union(c.responded, c.want[i:i+1])
	}
	if c.loss != nil && resp.Set.Version > 0 && has(c.proposer.set.Hosts(), resp.StorageID) {
		c.loss.left = append(c.loss.left, resp.StorageID)
	}
	c.agree(voter, resp)
	c.awaited = nil
	if c.obstacle != "" {
		c.problem = c.obstacle
		return
	}
	c.problem = ""
	c.awaited = c.silent()
	if len(c.awaited) > 0 {
		c.problem = "no answer from " + nodes(c.awaited)
		return
	}
	if !c.admitStorage(now) {
		return
	}
	if c.loss != nil {
		c.recover(now)
		return
	}
	known := 0
	for i, m := range c.asked {
		if c.tally.votes[i].yes && index(c.proposer.set.Members, m.Node) >= 0 {
			known++
		}
	}
	if known >= majority(c.proposer.set.Members) {
		c.propose(now)
	}
}

// admitStorage reports whether the storage witness of the next set, if it has one, is ready. In a bootstrap both
// servers propose, and only the first initialises the storage.
func (c *change) admitStorage(now time.Duration) bool {
	if !c.storage.IsStorage() {
		return true
	}
	p := c.proposer
	create := !c.bootstraps() || index(p.set.Hosts(), p.node) == 0
	problem, final := p.arbiter.admit(now, &c.storage, c.want, create)
	if problem == "" {
		delete(p.conflicts, c.storage.Node)
		return true
	}
	c.problem = "storage witness " + c.storage.Node + ": " + problem
	if c.bootstraps() {
		p.conflicts[c.storage.Node] = c.problem
	} else if final {
		c.giveUp = min(c.giveUp, now+retryInterval/4) // not at once, so that the caller sees the problem
	}
	return false
}

// silent returns the members of the next set whose responses are missing: every new member, and the staying ones as
// long as no majority has responded. The current voters stop granting once they are sealed, so the next set must be
// able to begin.
func (c *change) silent() (silent []Member) {
	for _, m := range c.want {
		if m.StorageID == (StorageID{}) || len(c.responded) < majority(c.want) && !slices.Contains(c.responded, m) {
			silent = append(silent, m)
		}
	}
	return silent
}

// listed formats voters as in the configuration file.
func listed(voters []Member) string {
	var all []string
	for _, m := range voters {
		if m.IsStorage() {
			all = append(all, m.Node+": {device: "+m.Device+"}")
		} else {
			all = append(all, m.Node+": "+m.Address.String())
		}
	}
	return "{" + strings.Join(all, ", ") + "}"
}

// handleProposed counts promises. A set that a voter has already accepted takes precedence over the wanted one.
func (c *change) handleProposed(now time.Duration, voter int, resp *Response) {
	if c.bootstraps() {
		first := Set{Version: 1, Members: c.want, Storage: c.storage}
		if !SameList(resp.Set.Listed(), first.Listed()) {
			c.problem = fmt.Sprintf("the file of %s names the voters %s, that of %s names %s",
				c.asked[voter].Node, listed(resp.Set.Listed()), c.proposer.node, listed(first.Listed()))
			c.proposer.conflicts[c.asked[voter].Node] = c.problem
			return
		}
		delete(c.proposer.conflicts, c.asked[voter].Node)
		if c.agree(voter, resp) == len(c.asked) {
			c.to = first
			c.begin(now)
		}
		return
	}
	if resp.Set.Version > 0 && (c.chosen == Ballot{} || c.chosen.Compare(resp.Ballot) < 0) {
		c.chosen, c.to = resp.Ballot, resp.Set
	}
	if c.agree(voter, resp) < majority(c.asked) {
		return
	}
	if c.to.Version == 0 {
		was := &c.proposer.set
		c.to = was.successor()
		c.to.Members, c.to.Storage = c.want, c.storage
		c.to.Absent = c.absent
		c.to.Former, c.to.Lost = was.Members, others(was.Lost, c.want)
	}
	c.broadcast(now, choosing, c.asked, Request{Kind: Choose, Next: c.to})
}

// handleSealed collects the entries to hand over: the newest of a majority of the former voters, or all entries of one
// voter that has already begun in the next set, or was one of a pair.
func (c *change) handleSealed(now time.Duration, voter int, resp *Response) {
	ofPair := c.to.succeedsPair() && voter < len(c.to.Former)
	first := c.tally.count(func(v *vote) bool { return v.answered }) == 0
	if ofPair && first && resp.Wait > 0 && c.to.Storage.IsStorage() { // the other may spare the next voters a quiet period
		c.tally.votes[voter].answered = true
		return
	}
	if ofPair || resp.Set.Version == c.to.Version {
		c.entries, c.wait, c.reserved = resp.Entries, resp.Wait, resp.Reserved
		c.begin(now)
		return
	}
	if voter >= len(c.to.Former) || c.tally.votes[voter].yes {
		return
	}
	c.entries, c.wait = mergeAll(c.entries, resp.Entries), max(c.wait, resp.Wait)
	c.reserved = max(c.reserved, resp.Reserved)
	if c.agree(voter, resp) == majority(c.to.Former) {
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
func (c *change) handleBegun(now time.Duration, voter int, resp *Response) {
	n := c.agree(voter, resp)
	if n >= majority(c.asked) {
		c.proposer.Learn(now, c.to)
	}
	if n == len(c.asked) {
		c.proposer.change = nil
	}
}
