package lease

import "time"

// If the storage witness or a server is restored from a snapshot, both servers can continue alone, each with a history of
// its own. A reunion would discard one without a trace. So a server that votes alone first examines its peer's voter, and
// takes a later set only from its own.
//
// Of two histories, the one with the later set survives, or else that of the first server. The survivor has the other's
// replicas set aside, and then removes the other's voter by a recovery. That ends the other's leases, and continues above
// the epochs of both.

// rivalry is the evidence that the peer has a history of its own.
type rivalry struct {
	seenAt   time.Duration // when a poll of the peer first showed it; 0: the last one did not
	survives bool          // this node's history does
	// confirmed means that this node's voter was still unsealed afterwards, so the peer's set does not descend from it.
	confirmed bool
	prepared  bool // see Manager.AllowMerge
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

// examine notes whether the response to a poll shows another history, and returns that. A poll of an earlier set may have been
// answered before the peer was sealed.
func (a *arbiter) examine(now time.Duration, resp *Response) (isRival bool) {
	set, theirs := &a.proposer.set, &resp.Set
	isAlone := set.Alone() == a.proposer.node
	sameRecovery := theirs.recovery() == set.recovery()
	votesInSameVersion := isAlone && resp.Verdict == Yes
	isAloneToo := sameRecovery && theirs.Alone() == a.peer.node && (isAlone || theirs.Version < set.Version)
	isAhead := isAlone && sameRecovery && theirs.Version > set.Version
	isRival = has(set.Hosts(), resp.StorageID) && (votesInSameVersion || isAloneToo || isAhead)
	switch {
	case !a.proposer.isCurrent(resp):
	case !isRival:
		a.rivalry = rivalry{}
	case a.rivalry.seenAt == 0:
		a.rivalry.seenAt = now
		fallthrough
	default:
		isTie := votesInSameVersion || theirs.Version == set.Version
		a.rivalry.survives = isTie && a.race.row == 0 || !isTie && theirs.Version < set.Version
	}
	return isRival
}

// confirmRivalry takes the response of this node's voter to a poll.
func (a *arbiter) confirmRivalry(sent time.Duration, resp *Response) {
	p, r := a.proposer, &a.rivalry
	if r.seenAt != 0 && sent > r.seenAt && resp.Verdict == Yes && p.set.Alone() == p.node {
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
	next.Lost = append([]Member{next.Absent}, others(next.Lost, []Member{next.Absent})...)
	next.Lost = next.Lost[:min(len(next.Lost), maxLost)]
	p.change = &change{proposer: p, number: p.number(), to: next, promises: promises{}, giveUp: now + changeTimeout}
	p.change.seal(now)
}

// abandonHistory ends the leases of a server that has voted alone, when it learns that a recovery has removed it. The
// next voters do not know them, and would take a renewal for the newest record.
func (p *Proposer) abandonHistory(next *Set) {
	if p.set.Alone() != p.node || next.recovery() <= p.set.recovery() || has(next.Members, p.set.Members[0].StorageID) {
		return
	}
	for _, c := range p.claims {
		if c.taken || c.spec.Running != nil {
			c.finish(Overtaken)
		}
	}
}
