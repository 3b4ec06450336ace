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
	isolated   bool

	nextPoll time.Duration
	own      ownVoter
	peer     contact
	race     race
	asked    Kind // of the own voter, since the last poll
	storages []*storage
	requests []StorageRequest

	restored time.Duration // when this node last began to restore the pair
	pause    time.Duration // until it may do so again
}

// ownVoter is what the polls show of this node's voter.
type ownVoter struct {
	storageID StorageID
	quiet     bool // it grants no new lease
	faulty    bool // it cannot write
}

// contact is what the polls show of the peer's voter.
type contact struct {
	node   string
	heard  time.Duration // when the last poll was sent that it has answered
	since  time.Duration // the first one after a silence; 0: none yet
	quiet  bool          // it grants no new lease
	tested bool          // its node can use the storage witness
}

// raceClaim is the claim number of Bid, Concede and Win. Their round has the version of the set and the kind.
// pollRound marks the heartbeats of the arbiter, which are more frequent than those that decide on liveness. The other
// bits of their round are the time at which they were sent.
const (
	raceClaim = excludeClaim - 2
	pollRound = 1 << 63
)

func pollRequest(now time.Duration) Request {
	return Request{Kind: Read, Round: pollRound | uint64(now)}
}

func isPoll(claim, round uint64) bool { return claim == 0 && round&pollRound != 0 }

// UseStorage gives the proposer the configured voters, and the settings for the timers of a storage witness.
func (p *Proposer) UseStorage(file []Member, length, tolerance time.Duration) {
	p.arbiter.configured = NewSet(file)
	p.arbiter.timing = pairTiming{length, tolerance}
}

// SetIsolated says whether the node reaches neither a peer nor a router. It then lets its peer win a race.
func (p *Proposer) SetIsolated(isolated bool) { p.arbiter.isolated = isolated }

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
	next := a.nextPoll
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
		req := pollRequest(now)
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
		p.send(servers[i], pollRequest(now))
	}
}

// handleResponse takes every response, before the proposer learns a set from it.
func (a *arbiter) handleResponse(now time.Duration, from string, resp *Response) {
	p := a.proposer
	switch {
	case resp.Claim == raceClaim && from == p.node && resp.Round>>8 == a.race.version:
		a.race.handleResponse(Kind(resp.Round), resp.Verdict)
		a.advance(now)
	case !isPoll(resp.Claim, resp.Round):
	case from == p.node:
		a.own = ownVoter{storageID: resp.StorageID, quiet: resp.Wait > 0, faulty: resp.WriteFault() != ""}
	case from == a.peer.node:
		a.handlePeer(now, resp)
	}
}

// handlePeer counts a response unless this node would be better off alone: the peer has lost its state as a member, or
// it cannot write while this node can. Nor does a voter of another quorum count, whose records a reunion would discard.
func (a *arbiter) handlePeer(now time.Duration, resp *Response) {
	set := &a.proposer.set
	inOtherQuorum := resp.Set.Version > 0 && !a.proposer.overlaps(&resp.Set)
	if !has(set.Hosts(), resp.StorageID) && (set.paired() || inOtherQuorum) || resp.WriteFault() != "" && !a.own.faulty {
		return
	}
	if !a.peerResponds(now) {
		a.peer.since = now
	}
	sent := time.Duration(resp.Round &^ pollRound) // as for a lease, so that a peer that is too slow counts as silent
	a.peer.heard = max(a.peer.heard, min(sent, now))
	a.peer.quiet = resp.Verdict == Yes && resp.Wait > 0
	a.peer.tested = resp.Tested
	a.race.ready = a.race.ready && a.racing(now)
}

func (a *arbiter) peerResponds(now time.Duration) bool {
	return a.peer.since > 0 && now < a.peer.heard+a.timing.grace()
}

// racing reports whether this node wants to continue without its peer.
func (a *arbiter) racing(now time.Duration) bool {
	p := a.proposer
	if a.peer.node == "" || !p.set.paired() || a.race.version != p.set.Version {
		return false
	}
	return now >= a.peer.heard+a.timing.patience(p.holdsAny(now), a.isolated)
}

// advance takes the next step of the race, and starts the accesses that are due.
func (a *arbiter) advance(now time.Duration) {
	p, racing := a.proposer, a.racing(now)
	if kind := a.race.nextRequest(); racing && kind != 0 && kind != a.asked {
		a.asked = kind
		p.send(p.set.Hosts()[a.race.row], Request{Kind: kind, Claim: raceClaim, Round: a.race.version<<8 | uint64(kind)})
	}
	for _, s := range a.storages {
		races := racing && a.votes(s) && !s.split
		urgent := races && s.fault == "" && a.race.nextWrite() >= 0 && s.id == p.set.Storage.StorageID
		if races {
			s.next = min(s.next, now+a.timing.pollInterval()/2)
		}
		if s.pending == nil && (now >= s.next || urgent) {
			a.access(now, s, races)
		}
	}
}

// restorePair changes to a new pair of the same servers, once the peer has responded for a while. That
//
//   - readmits the peer of a server that votes alone, unless the storage is unusable: the pair would then depend on
//     both servers;
//   - leaves a slot behind whose remains of a race would block a server in the next one;
//   - ends the quiet period of a restarted peer, during which no service could move.
//
// The pause between two changes doubles while they follow each other closely, as on a link that flaps.
func (a *arbiter) restorePair(now time.Duration) {
	p := a.proposer
	steady := a.peerResponds(now) && now >= a.peer.since+a.timing.grace()
	if !steady || p.change != nil || now < a.restored+a.pause {
		return
	}
	servers := p.set.Hosts()
	switch {
	case p.set.Alone() == p.node && a.witnessFault(now) == "":
		servers[1-a.race.row].StorageID = StorageID{}
	case p.set.paired() && (a.race.slot.used || a.peer.quiet && !a.own.quiet):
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
