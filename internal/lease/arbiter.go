package lease

import (
	"slices"
	"time"
)

// arbiter is the part of a proposer that uses a storage witness: it tests the storage, races when the peer is silent,
// and restores the pair when the peer is back. It is idle on a node that is not one of the two servers.
type arbiter struct {
	proposer   *Proposer
	configured Set
	timing     pairTiming
	fitness    Fitness
	leaving    bool // see HandOverVote

	nextPoll     time.Duration
	nextDecision time.Duration // when the silence of the peer calls for the next step
	own          ownVoter
	peer         contact
	rivalry      rivalry
	merged       History
	race         race
	asked        Kind // of the own voter, since the last poll
	storages     []*storage
	requests     []StorageRequest

	restored    time.Duration // when this node last began to restore the pair
	barredUntil time.Duration // the peer may be powered off until then, and so is not readmitted
	pause       time.Duration // until it may do so again
}

// ownVoter is what the polls show of this node's voter.
type ownVoter struct {
	storageID StorageID
	quiet     bool // it grants no new lease
	faulty    bool // it cannot write
	conceded  bool // it has given up the race for the current set
}

// replaced reports whether the voter has lost the state with which it is a member of a set.
func (v *ownVoter) replaced(s *Set) bool {
	return v.storageID != StorageID{} && !has(s.Members, v.storageID)
}

// contact is what the polls show of the peer's voter.
type contact struct {
	node   string
	heard  time.Duration // when the last poll was sent that it has answered
	since  time.Duration // the first one after a silence; 0: none yet
	quiet  bool          // it grants no new lease
	faulty bool          // it cannot write
	tested bool          // its node can use the storage witness
}

// raceClaim is the claim number of Bid, Concede, Win and askForEpochs. Their round has the version of the set and the kind.
// pollRound marks the heartbeats of the arbiter, which are more frequent than those that decide on liveness. Their round
// also has the low bits of the set's version and, below those, the microsecond at which they were sent.
const (
	raceClaim    = excludeClaim - 2
	pollRound    = 1 << 63
	pollTimeBits = 51
)

func (p *Proposer) pollRequest(now time.Duration) Request {
	return Request{Kind: Read, Round: pollRound | p.set.Version<<pollTimeBits | uint64(now/time.Microsecond)}
}

// pollTime returns when a poll was sent.
func pollTime(resp *Response) time.Duration {
	return time.Duration(resp.Round%(1<<pollTimeBits)) * time.Microsecond
}

// isCurrent reports whether a poll was sent in the current set.
func (p *Proposer) isCurrent(resp *Response) bool {
	return resp.Round>>pollTimeBits == p.pollRequest(0).Round>>pollTimeBits
}

func isPoll(claim, round uint64) bool { return claim == 0 && round&pollRound != 0 }

// Timing has the settings from which the deadlines of the leases and the timers of a storage witness follow.
type Timing struct {
	Length    time.Duration // of a lease
	StopTime  time.Duration // with it, Length is tolerance.LeaseFor; 0: the deadlines are shares of Length
	Tolerance time.Duration // the longest stall of the peer for which this node does not use the storage witness
}

// Configure gives the proposer the configured voters and its timing.
func (p *Proposer) Configure(file []Member, t Timing) {
	p.arbiter.configured = NewSet(file)
	p.arbiter.timing = pairTiming{term: t.term(), tolerance: t.Tolerance}
}

// devices returns the storage witnesses that this node accesses.
func (a *arbiter) devices() (all []string) {
	p := a.proposer
	if a.timing.length == 0 || !p.set.Storage.IsStorage() && !a.configured.Storage.IsStorage() {
		return nil
	}
	votes := p.set.Version > 0 && index(p.set.Hosts(), p.node) >= 0
	if votes && p.set.Storage.IsStorage() {
		all = append(all, p.set.Storage.Device)
	}
	if a.configured.Storage.IsStorage() && index(a.configured.Members, p.node) >= 0 {
		all = append(all, a.configured.Storage.Device)
	}
	return slices.Compact(all)
}

// storage returns nil for a device that this node does not access.
func (a *arbiter) storage(device string) *storage {
	if i := slices.IndexFunc(a.storages, func(s *storage) bool { return s.device == device }); i >= 0 {
		return a.storages[i]
	}
	return nil
}

// votes reports whether a storage witness is that of the current set, and not only a configured one.
func (a *arbiter) votes(s *storage) bool { return s.device == a.proposer.set.Storage.Device }

func (a *arbiter) deadline() time.Duration {
	if len(a.storages) == 0 && len(a.devices()) == 0 {
		return never
	}
	next := min(a.nextPoll, a.nextDecision)
	for _, s := range a.storages {
		if s.pending == nil {
			next = min(next, s.next)
		}
	}
	return next
}

func (a *arbiter) tick(now time.Duration) {
	a.follow(now)
	if len(a.storages) == 0 {
		return
	}
	if now >= a.nextPoll {
		a.poll(now)
		a.mergeHistories(now)
		a.askForEpochs()
		a.restorePair(now)
	}
	a.advance(now)
}

// follow adapts the state to the current set and the configuration.
func (a *arbiter) follow(now time.Duration) {
	p, devices := a.proposer, a.devices()
	if len(a.storages) == 0 {
		a.nextPoll = now
	}
	a.storages = slices.DeleteFunc(a.storages, func(s *storage) bool { return !slices.Contains(devices, s.device) })
	for _, device := range devices {
		if a.storage(device) == nil {
			a.storages = append(a.storages, &storage{device: device, next: now, confirmed: map[string]time.Duration{}})
		}
	}
	if a.race.version == p.set.Version {
		return
	}
	hosts := p.set.Hosts()
	a.race = race{version: p.set.Version, row: index(hosts, p.node)}
	a.rivalry = rivalry{}
	a.own.conceded = false
	a.asked = 0
	a.peer.quiet = false
	s := a.storage(p.set.Storage.Device)
	if s == nil || a.race.row < 0 || p.set.Version == 0 {
		a.peer = contact{}
		return
	}
	s.next = now
	if peer := hosts[1-a.race.row].Node; peer != a.peer.node {
		a.peer = contact{node: peer, heard: now}
	}
	if p.set.Alone() != "" { // A peer that has handed its vote over still responds for a moment.
		a.peer.since = 0
	}
}

// poll queries both voters. The time in which this node stood still does not count as silence of its peer.
func (a *arbiter) poll(now time.Duration) {
	p, interval := a.proposer, a.timing.pollInterval()
	if late := now - a.nextPoll; late > interval {
		a.peer.heard = min(a.peer.heard+late, now)
	}
	a.nextPoll = now + interval
	a.asked = 0
	if a.peer.node == "" {
		a.pollOwnVoter(now)
		return
	}
	tested := a.witnessFault(now) == ""
	for _, m := range p.set.Hosts() {
		req := p.pollRequest(now)
		req.Tested = tested && m.Node == p.node
		p.send(m, req)
	}
	a.checkSharing(now, tested)
}

// pollOwnVoter learns the StorageID for the marks of a server whose storage witness does not vote yet.
func (a *arbiter) pollOwnVoter(now time.Duration) {
	p := a.proposer
	servers := slices.Concat(p.set.Hosts(), a.configured.Members)
	if i := index(servers, p.node); i >= 0 {
		p.send(servers[i], p.pollRequest(now))
	}
}

// handleResponse takes every response, before the proposer learns a set from it.
func (a *arbiter) handleResponse(now time.Duration, from string, resp *Response) {
	p := a.proposer
	switch {
	case resp.Claim == raceClaim && from == p.node && resp.Round>>8 == a.race.version:
		a.race.handleResponse(Kind(resp.Round), resp.Verdict)
		a.advance(now)
	case resp.Claim == raceClaim && from == a.peer.node && resp.Round>>8 == p.set.Version:
		a.compareEpochs(resp)
	case !isPoll(resp.Claim, resp.Round):
	case from == p.node:
		a.own = ownVoter{storageID: resp.StorageID, quiet: resp.Wait > 0, faulty: resp.WriteFault() != "", conceded: resp.Verdict == Preempted}
		a.confirmRivalry(pollTime(resp), resp)
	case from == a.peer.node:
		a.handlePeer(now, resp)
	}
}

// handlePeer counts a response unless this node would be better off alone: the peer has lost its state as a member, or
// it cannot write while this node can. Nor does a voter of another quorum or history count, whose records a reunion
// would discard.
func (a *arbiter) handlePeer(now time.Duration, resp *Response) {
	set := &a.proposer.set
	sent := pollTime(resp) // as for a lease, so that a peer that is too slow counts as silent
	if a.race.version == set.Version && a.examine(now, resp) {
		return
	}
	inOtherQuorum := resp.Set.Version > 0 && !a.proposer.overlaps(&resp.Set)
	if !has(set.Hosts(), resp.StorageID) && (set.paired() || inOtherQuorum) || resp.WriteFault() != "" && !a.own.faulty {
		return
	}
	if !a.peerResponds(now) {
		a.peer.since = now
	}
	a.peer.heard = max(a.peer.heard, min(sent, now))
	a.peer.quiet = resp.Verdict == Yes && resp.Wait > 0
	a.peer.faulty = resp.WriteFault() != ""
	a.peer.tested = resp.Tested
	a.race.ready = a.race.ready && a.racing(now)
}

func (a *arbiter) peerResponds(now time.Duration) bool {
	return a.peer.since > 0 && now < a.peer.heard+a.timing.grace()
}

// advance takes the next step of the race, and starts the accesses that are due.
func (a *arbiter) advance(now time.Duration) {
	p, racing := a.proposer, a.racing(now)
	if racing {
		a.ask(a.race.nextRequest())
	}
	suspects, bidAt := a.suspects(now), never
	a.nextDecision = never
	if a.inPair() && !racing {
		bidAt = a.bidAt(now)
		for _, at := range []time.Duration{bidAt, a.peer.heard + a.timing.suspectAfter()} {
			if at > now {
				a.nextDecision = min(a.nextDecision, at)
			}
		}
	}
	for _, s := range a.storages {
		decides := a.votes(s) && !s.split
		races := racing && decides
		isUsable := s.fault == "" && s.id == p.set.Storage.StorageID
		urgent := races && isUsable && a.race.nextWrite() >= 0
		if decides && (racing || suspects) {
			s.next = min(s.next, now+a.timing.pollInterval()/2)
		}
		if decides && suspects && isUsable && s.nextMark > s.markedAt+a.timing.pollInterval() {
			s.nextMark = s.markedAt + a.timing.pollInterval()
			s.next = min(s.next, s.nextMark)
		}
		awaitsVoter := races && a.race.nextRequest() == Bid && now < a.bidAt(now)+a.timing.pollInterval()
		delaysBid := decides && isUsable && a.race.read && (awaitsVoter || suspects && now+s.accessTime() > bidAt)
		switch {
		case s.pending != nil:
		case urgent, now >= s.next && !delaysBid:
			a.access(now, s, races)
		case now >= s.next:
			s.next = now + a.timing.pollInterval()/2
		}
	}
}

// ask sends a request of the race to this node's voter, once per poll. The kind may be 0.
func (a *arbiter) ask(kind Kind) {
	if kind != 0 && kind != a.asked {
		a.asked = kind
		a.proposer.send(a.proposer.set.Hosts()[a.race.row], Request{Kind: kind, Claim: raceClaim, Round: a.race.version<<8 | uint64(kind)})
	}
}

// restorePair changes to a new pair of the same servers, once the peer has responded for a while. That
//
//   - readmits the peer of a server that votes alone, unless the storage is unusable or a copy: the pair would then
//     depend on both servers;
//   - leaves a slot behind whose remains of a race would block a server in the next one;
//   - lets a server that has given up its race on a copy of the storage bid again, once that is repaired;
//   - ends the quiet period of a restarted peer, during which no service could move.
//
// The pause between two changes doubles while they follow each other closely, as on a link that flaps.
func (a *arbiter) restorePair(now time.Duration) {
	p := a.proposer
	steady := a.peerResponds(now) && now >= a.peer.since+a.timing.grace()
	if !steady || a.leaving || a.rivalry.seenAt != 0 || p.change != nil || now < max(a.restored+a.pause, a.barredUntil) {
		return
	}
	mayBeCopy := a.own.conceded && !a.recent(now, a.storage(p.set.Storage.Device).confirmed[a.peer.node])
	servers := p.set.Hosts()
	switch {
	case mayBeCopy:
		return
	case p.set.Alone() == p.node && a.witnessFault(now) == "":
		servers[1-a.race.row].StorageID = StorageID{}
	case p.set.paired() && (a.race.slot.used || a.own.conceded || a.peer.quiet && !a.own.quiet):
	default:
		return
	}
	length := a.timing.length
	if a.restored > 0 && now < a.restored+a.pause+3*length {
		a.pause = min(max(2*a.pause, length/2), 6*length)
	} else {
		a.pause = 0
	}
	a.restored = now
	p.startChange(now, append(servers, p.set.Storage), restoreTimeout)
}

// restoreTimeout is when restorePair gives a change up. Its servers have just responded.
const restoreTimeout = 3 * retryInterval
