package lease

import (
	"math"
	"time"
)

// maxMissed is how many consecutive heartbeats a voter may leave unanswered before it counts as silent.
const maxMissed = 2

// VoterStatus describes a voter for display. The protocol does not depend on it.
type VoterStatus struct {
	Member
	Responding bool
	// Since is when the voter began or ceased to respond; 0: it has never responded.
	Since time.Duration
	// StorageLost means that the voter responds but has lost its promises, and must be readmitted.
	StorageLost bool
	RoundTrip   time.Duration // of the last heartbeat or probe
	// WriteFault is the last write error that the voter has reported. Such a voter renews leases, but grants no new
	// one.
	WriteFault string
	// QuietUntil is when the voter grants new leases again, after its start or its admission.
	QuietUntil time.Duration
	// KnowsBar means that the voter has last responded with a version that supports required fencing.
	KnowsBar bool
	// Absent means that the voter is left out while its peer votes alone.
	Absent bool
	// Fault says why a storage witness cannot be relied on, with the remedy.
	Fault string
	// Unknown means that there is no recent evidence that both servers see the same storage witness.
	Unknown bool
}

// voterLiveness tracks the responses of one voter.
type voterLiveness struct {
	missed              int
	lastResponse, since time.Duration
	storageLost         bool
	absent              bool // it has missed a probe and not responded since
	roundTrip           time.Duration
	votingAs            StorageID // the identity under which it last responded as a voter; zero: it is not voting
	writeFault          string
	quietUntil          time.Duration
	bars                bool // this node is being fenced
	knowsBar            bool
}

// excludeClaim is the claim number of Exclude requests, whose responses are ignored.
const excludeClaim = math.MaxUint64

// Heartbeat sends an empty Read to all voters; the responses feed HasQuorum and VoterStatuses. It also sends Exclude to
// the voters that a recovery has removed, so that they learn of it as soon as they return.
func (p *Proposer) Heartbeat(now time.Duration) {
	p.adoptReportedSet(now)
	p.heartbeat++
	p.heartbeatSent[p.heartbeat%rounds] = now
	for _, m := range p.set.Hosts() {
		live := p.livenessOf(m.Node)
		live.missed++
		if live.missed == maxMissed+1 {
			live.since = live.lastResponse
		}
		p.send(m, Request{Kind: Read, Round: p.heartbeat, Wait: 1}) // see knowsBar
	}
	for _, m := range p.set.Lost {
		p.send(m, Request{Kind: Exclude, Claim: excludeClaim, Next: p.set})
	}
}

func (p *Proposer) livenessOf(node string) *voterLiveness {
	live := p.liveness[node]
	if live == nil {
		live = &voterLiveness{}
		p.liveness[node] = live
	}
	return live
}

// recordResponse updates the liveness of a voter that has responded.
func (p *Proposer) recordResponse(now time.Duration, m *Member, resp *Response) {
	live := p.livenessOf(m.Node)
	if live.missed > maxMissed || live.lastResponse == 0 || live.absent {
		live.since = now
	}
	live.missed, live.lastResponse, live.absent = 0, now, false
	live.storageLost = p.set.Version > 0 && resp.StorageID != m.StorageID
	live.votingAs = StorageID{}
	if resp.Verdict != Moved && resp.Verdict != WrongStorage {
		live.votingAs = resp.StorageID
	}
	if resp.Claim == 0 && p.heartbeat-resp.Round < rounds {
		live.roundTrip = now - p.heartbeatSent[resp.Round%rounds]
		live.bars = resp.Ballot == Ballot{Counter: 1, Node: knowsBar}
		live.knowsBar = resp.Ballot.Node == knowsBar || live.knowsBar && resp.Verdict != Yes
	}
	if resp.Claim == 0 {
		live.writeFault = resp.WriteFault()
	}
	if resp.Claim == 0 && resp.Verdict == Yes && resp.Round > p.learned {
		live.quietUntil = now + resp.Wait
	}
}

// VoterStatuses returns the status of each voter, in the order of Set.Listed.
func (p *Proposer) VoterStatuses(now time.Duration) []VoterStatus {
	listed := p.set.Listed()
	all := make([]VoterStatus, len(listed))
	for i, m := range listed {
		if m.IsStorage() {
			all[i] = p.arbiter.witnessStatus(now)
			continue
		}
		live := p.livenessOf(m.Node)
		all[i] = VoterStatus{Member: m, Responding: live.lastResponse > 0 && live.missed <= maxMissed && !live.absent, Since: live.since, StorageLost: live.storageLost, RoundTrip: live.roundTrip, WriteFault: live.writeFault}
		all[i].QuietUntil = live.quietUntil
		all[i].KnowsBar = live.knowsBar
		if p.change != nil {
			all[i].QuietUntil = never
		}
		if m == p.set.Absent {
			all[i].Absent = true
			all[i].StorageLost = false // its peer readmits it with any state
		}
	}
	return all
}

// VoterStatuses returns the status of each voter of the current set.
func (m *Manager) VoterStatuses(now time.Duration) []VoterStatus {
	return m.proposer.VoterStatuses(now)
}

// Voters returns the newest voter set that this node knows.
func (m *Manager) Voters() Set { return m.proposer.Set() }

// Change starts a change of the voter set; see Proposer.Change.
func (m *Manager) Change(now time.Duration, members []Member) error {
	return m.proposer.Change(now, members)
}

// CheckRecovery returns the voters that a recovery would remove; see Proposer.CheckRecovery.
func (m *Manager) CheckRecovery(now time.Duration, members []Member) (lost []Member, err error) {
	return m.proposer.CheckRecovery(now, members)
}

// Recover replaces the voters after the loss of a majority; see Proposer.Recover.
func (m *Manager) Recover(now time.Duration, members []Member, longest time.Duration) error {
	return m.proposer.Recover(now, members, longest)
}

// Changing reports whether a change of the voter set is pending, and describes its problem, if it has one.
func (m *Manager) Changing() (problem string, changing bool) { return m.proposer.Changing() }

// SilentVoters returns the names of the voters whose responses the pending change of the voter set waits for.
// It returns nil if no change is pending, or if the change waits for something else.
func (m *Manager) SilentVoters() (names []string) {
	if c := m.proposer.change; c != nil {
		for _, voter := range c.awaited {
			names = append(names, voter.Node)
		}
	}
	return names
}

// Statuses returns the last reported lease status of each unit.
func (m *Manager) Statuses() map[string]Status {
	all := make(map[string]Status, len(m.units))
	for name, u := range m.units {
		all[name] = u.last
	}
	return all
}
