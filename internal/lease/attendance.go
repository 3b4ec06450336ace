package lease

import (
	"math"
	"time"
)

// missed is how many greetings in a row a voter leaves without an answer before it counts as silent.
const missed = 2

// VoterStatus is what a node knows of a voter, for people. Nothing is decided by it.
type VoterStatus struct {
	Member
	Responding bool
	// Since is since when it answers, or does not; 0: it has not answered yet.
	Since time.Duration
	// StorageLost: it answers, but has lost what it promised. It has to be let in again.
	StorageLost bool
	RoundTrip   time.Duration // for its last answer to a greeting or a roll call
	// WriteFault is why it cannot write, as it said last. It renews leases, and can grant no new one.
	WriteFault string
}

// presence is how a voter answers.
type presence struct {
	missed       int
	heard, since time.Duration
	stranger     bool
	absent       bool // it has missed a roll call, and said nothing since
	took         time.Duration
	votes        StorageID // as which voter it has answered last; zero: as none
	writeFault   string
}

// excluding is the number under which no answer counts.
const excluding = math.MaxUint64

// Heartbeat asks all voters for nothing: their answers tell Reaches and Attendance that they are there.
// Those that were given up hear that, as soon as they are back.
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

// attend notes that a voter has answered.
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

// VoterStatuses tells of each voter whether it answers, in the order of the set.
func (a *Proposer) VoterStatuses() []VoterStatus {
	all := make([]VoterStatus, len(a.set.Members))
	for i, m := range a.set.Members {
		p := a.presence(m.Node)
		all[i] = VoterStatus{Member: m, Responding: p.heard > 0 && p.missed <= missed && !p.absent, Since: p.since, StorageLost: p.stranger, RoundTrip: p.took, WriteFault: p.writeFault}
	}
	return all
}

// VoterStatuses is that of the voters in force.
func (h *Manager) VoterStatuses() []VoterStatus { return h.asker.VoterStatuses() }

// Voters returns who votes, as far as this node knows.
func (h *Manager) Voters() Set { return h.asker.Set() }

// Change has others vote from now on, see Asker.Change.
func (h *Manager) Change(now time.Duration, members []Member) error {
	return h.asker.Change(now, members)
}

// CheckRecovery returns whose votes would end, see Asker.Recovery.
func (h *Manager) CheckRecovery(members []Member) (lost []Member, err error) {
	return h.asker.CheckRecovery(members)
}

// Recover has others vote although a majority is lost, see Asker.Recover.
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
