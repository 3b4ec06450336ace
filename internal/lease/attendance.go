package lease

import (
	"math"
	"time"
)

// maxMissed is how many consecutive heartbeats a voter may leave unanswered before it counts as silent.
const missed = 2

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
}

// voterLiveness tracks the responses of one voter.
type presence struct {
	missed       int
	heard, since time.Duration
	stranger     bool
	absent       bool // it has missed a probe and not responded since
	took         time.Duration
	votes        StorageID // the identity under which it last responded as a voter; zero: it is not voting
	writeFault   string
}

// excludeClaim is the claim number of Exclude requests, whose responses are ignored.
const excluding = math.MaxUint64

// Heartbeat sends an empty Read to all voters; the responses feed HasQuorum and VoterStatuses. It also sends Exclude to
// the voters that a recovery has removed, so that they learn of it as soon as they return.
func (a *Proposer) Heartbeat(now time.Duration) {
	a.settleFor(now)
	a.greeting++
	a.greeted[a.greeting%rounds] = now
	for _, m := range a.set.Members {
		p := a.presence(m.Node)
		if p.missed++; p.missed == missed+1 {
			p.since = p.heard
		}
		a.ask(m, Request{Kind: Read, Round: a.greeting})
	}
	for _, m := range a.set.Lost {
		a.ask(m, Request{Kind: Exclude, Claim: excluding, Next: a.set})
	}
}

func (a *Proposer) presence(node string) *presence {
	p := a.present[node]
	if p == nil {
		p = &presence{}
		a.present[node] = p
	}
	return p
}

// recordResponse updates the liveness of a voter that has responded.
func (a *Proposer) attend(now time.Duration, m *Member, ans *Response) {
	p := a.presence(m.Node)
	if p.missed > missed || p.heard == 0 || p.absent {
		p.since = now
	}
	p.missed, p.heard, p.absent = 0, now, false
	p.stranger = a.set.Version > 0 && ans.StorageID != m.StorageID
	p.votes = StorageID{}
	if ans.Verdict != Moved && ans.Verdict != WrongStorage {
		p.votes = ans.StorageID
	}
	if ans.Claim == 0 && a.greeting-ans.Round < rounds {
		p.took = now - a.greeted[ans.Round%rounds]
	}
	if ans.Claim == 0 {
		p.writeFault = ans.WriteFault()
	}
}

// VoterStatuses returns the status of each voter, in the order of the set.
func (a *Proposer) VoterStatuses() []VoterStatus {
	all := make([]VoterStatus, len(a.set.Members))
	for i, m := range a.set.Members {
		p := a.presence(m.Node)
		all[i] = VoterStatus{Member: m, Responding: p.heard > 0 && p.missed <= missed && !p.absent, Since: p.since, StorageLost: p.stranger, RoundTrip: p.took, WriteFault: p.writeFault}
	}
	return all
}

// VoterStatuses returns the status of each voter of the current set.
func (h *Manager) VoterStatuses() []VoterStatus { return h.asker.VoterStatuses() }

// Voters returns the newest voter set that this node knows.
func (h *Manager) Voters() Set { return h.asker.Set() }

// Change starts a change of the voter set; see Proposer.Change.
func (h *Manager) Change(now time.Duration, members []Member) error {
	return h.asker.Change(now, members)
}

// CheckRecovery returns the voters that a recovery would remove; see Proposer.CheckRecovery.
func (h *Manager) CheckRecovery(members []Member) (lost []Member, err error) {
	return h.asker.CheckRecovery(members)
}

// Recover replaces the voters after the loss of a majority; see Proposer.Recover.
func (h *Manager) Recover(now time.Duration, members []Member, longest time.Duration) error {
	return h.asker.Recover(now, members, longest)
}

// Changing reports whether a change of the voters is under way, and what it waits for.
func (h *Manager) Changing() (problem string, changing bool) { return h.asker.Changing() }

// SilentVoters returns the names of the voters whose responses the pending change of the voter set waits for.
// It returns nil if no change is pending, or if the change waits for something else.
func (h *Manager) SilentVoters() (names []string) {
	if c := h.asker.change; c != nil {
		for _, voter := range c.awaited {
			names = append(names, voter.Node)
		}
	}
	return names
}

// Statuses returns how far this node is with the lease of each unit that it wants.
func (h *Manager) Statuses() map[string]Status {
	all := make(map[string]Status, len(h.units))
	for name, u := range h.units {
		all[name] = u.last
	}
	return all
}
