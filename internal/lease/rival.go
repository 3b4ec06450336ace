package lease

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// If the storage witness or a server is restored from a snapshot, both servers can continue alone, each with a history of
// its own. A reunion would discard one without a trace. So a server that votes alone first examines its peer's voter, and
// takes a later set only from its own.
//
// Of two histories, the one with the later set survives, or else that of a server that votes alone, or else that of the
// first server. The survivor has the other's replicas set aside, and then removes the other's voter by a recovery. That
// ends the leases that the other has granted, and those of its own whose epochs the other has reached. New leases continue
// above the epochs of both.

// rivalry is the evidence that the peer has a history of its own.
type rivalry struct {
	seenAt   time.Duration // when a poll of the peer first showed it; 0: the last one did not
	voter    StorageID     // the peer's, which may be older than the set
	survives bool          // this node's history does
	// confirmed means that this node's voter was still unsealed afterwards, so the peer's set does not descend from it.
	confirmed bool
	prepared  bool // see Manager.AllowMerge
	compared  bool // after the merge: see compareEpochs
}

// History describes a peer that has continued alone at the same time as this server.
type History struct {
	Rival    string // empty: there is none
	Survives bool   // this server's history does
	// Recoveries is the recovery count of the voter set after the merge.
	Recoveries uint64
}

// History is Proposer.History.
func (m *Manager) History() History { return m.proposer.History() }

// History reports a second history that has not been merged yet.
func (p *Proposer) History() History {
	a := &p.arbiter
	if !a.rivalry.confirmed {
		return History{}
	}
	return History{Rival: a.peer.node, Survives: a.rivalry.survives, Recoveries: p.set.recovery() + 1}
}

// Merged returns the last history that a merge has ended. The server that loses its own may never have seen a History.
func (m *Manager) Merged() History { return m.proposer.arbiter.merged }

// AllowMerge is Proposer.AllowMerge.
func (m *Manager) AllowMerge() { m.proposer.AllowMerge() }

// AllowMerge tells the survivor of two histories that nothing of the other one will be overwritten.
func (p *Proposer) AllowMerge() { p.arbiter.rivalry.prepared = p.arbiter.rivalry.confirmed }

// Unexamined returns the absent peer of a server that votes alone, unless that peer has just shown that it has no history of
// its own. Its replicas must not be written to.
func (m *Manager) Unexamined(now time.Duration) string {
	p := m.proposer
	a := &p.arbiter
	isCleared := a.race.version == p.set.Version && a.peerResponds(now) && a.rivalry.seenAt == 0
	if p.set.Alone() != p.node || isCleared {
		return ""
	}
	return p.set.Absent.Node
}

// examine notes whether the response to a poll shows another history, and reports whether the peer then counts as silent. A
// poll of an earlier set may have been answered before the peer was sealed.
func (a *arbiter) examine(now time.Duration, resp *Response) (isSilent bool) {
	p, r := a.proposer, &a.rivalry
	set, theirs := &p.set, &resp.Set
	isAlone := set.Alone() == p.node
	isTie := resp.Verdict == Yes || theirs.Version == set.Version // voters of earlier versions leave the set out
	sameRecovery := theirs.recovery() == set.recovery()
	peerIsAlone := sameRecovery && theirs.Alone() == a.peer.node
	votesInSameVersion := isAlone && resp.Verdict == Yes
	isAloneToo := peerIsAlone && (isAlone || theirs.Version < set.Version)
	isAhead := isAlone && sameRecovery && theirs.Version > set.Version
	awaitsMerge := peerIsAlone && isTie && set.paired() // a race would take the services from the peer
	isRelated := has(set.Hosts(), resp.StorageID) || p.overlaps(theirs)
	isRival := isRelated && (votesInSameVersion || isAloneToo || isAhead || awaitsMerge)
	switch {
	case !p.isCurrent(resp):
	case !isRival:
		*r = rivalry{compared: r.compared}
	default:
		r.seenAt = cmp.Or(r.seenAt, now)
		r.voter = resp.StorageID
		winsTie := isAlone && (theirs.paired() || a.race.row == 0)
		r.survives = isTie && winsTie || !isTie && theirs.Version < set.Version
	}
	return isRival && !awaitsMerge
}

// confirmRivalry takes the response of this node's voter to a poll.
func (a *arbiter) confirmRivalry(sent time.Duration, resp *Response) {
	p, r := a.proposer, &a.rivalry
	isUnsealed := resp.Verdict == Yes || resp.Verdict == Preempted // it may have conceded
	if r.seenAt != 0 && sent > r.seenAt && isUnsealed && p.set.Alone() == p.node {
		r.confirmed = true
	}
}

// mayLearn reports whether this node takes a set from a host that does not vote in the current one.
func (p *Proposer) mayLearn(s *Set) bool {
	votesAlone := p.set.Alone() == p.node && !p.arbiter.own.replaced(&p.set)
	return p.overlaps(s) && (!votesAlone || s.recovery() > p.set.recovery())
}

// mergeHistories starts the recovery that removes the rival's voter.
func (a *arbiter) mergeHistories(now time.Duration) {
	p, r := a.proposer, &a.rivalry
	if !r.survives || !r.prepared || p.change != nil {
		return
	}
	next := p.set
	next.Version = (next.Version>>changeBits + 1) << changeBits
	next.Former = next.Members
	next.Longest = 0
	next.Absent.StorageID = r.voter
	next.Lost = append([]Member{next.Absent}, others(next.Lost, []Member{next.Absent})...)
	next.Lost = next.Lost[:min(len(next.Lost), maxLost)]
	p.change = &change{proposer: p, number: p.number(), to: next, promises: promises{}, giveUp: now + changeTimeout}
	p.change.seal(now)
}

// askForEpochs lets the survivor of a merge fetch the entries of the other history.
func (a *arbiter) askForEpochs() {
	p := a.proposer
	hasMerged := p.set.Alone() == p.node && has(p.set.Lost, p.set.Absent.StorageID)
	if hasMerged && !a.rivalry.compared {
		p.send(p.set.Absent, Request{Kind: Seal, Claim: raceClaim, Round: p.set.Version<<8 | uint64(Seal), Next: p.set})
	}
}

// compareEpochs ends each lease whose epoch the other history has reached with a lease of its own. Whatever that one has
// written to, such as the replica that was set aside, would reject this node or confuse the two.
func (a *arbiter) compareEpochs(resp *Response) {
	p := a.proposer
	if resp.Verdict != Yes {
		return
	}
	a.rivalry.compared = true
	isReached := func(own Entry) bool {
		i, found := slices.BinarySearchFunc(resp.Entries, own.Service, func(e Entry, service string) int { return strings.Compare(e.Service, service) })
		if !found {
			return false
		}
		theirs := &resp.Entries[i].Record
		return theirs.Epoch > own.Record.Epoch || theirs.Epoch == own.Record.Epoch && theirs.Holder != p.node
	}
	for _, c := range p.claims {
		if c.taken && slices.ContainsFunc(c.proposal, isReached) {
			c.finish(Overtaken)
		}
	}
}

// isMerge reports whether the next set is that of a merge, or follows it. See change.gap.
func (s *Set) isMerge(next *Set) bool {
	return s.Storage.IsStorage() && next.recovery() == s.recovery()+1 && next.Longest == 0
}

// noteMerge is called before this node switches to the next set.
func (a *arbiter) noteMerge(next *Set) {
	p := a.proposer
	if a.peer.node != "" && p.set.isMerge(next) {
		a.merged = History{Rival: a.peer.node, Survives: index(next.Former, p.node) >= 0, Recoveries: next.recovery()}
	}
}

// abandonHistory ends the leases that a server has granted alone, when a recovery has removed it. The next voters do not
// know them, and would take a renewal for the newest record. Another node keeps its leases unless that was a merge: an
// operator has then confirmed that no second history exists.
func (p *Proposer) abandonHistory(next *Set) {
	if p.set.Alone() == "" || has(next.Former, p.set.Members[0].StorageID) {
		return
	}
	isRemoved := p.set.Alone() == p.node && next.recovery() > p.set.recovery()
	if !isRemoved && !p.set.isMerge(next) {
		return
	}
	for _, c := range p.claims {
		if c.taken || c.spec.Running != nil {
			c.finish(Overtaken)
		}
	}
}
