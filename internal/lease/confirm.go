package lease

import (
	"slices"
	"time"
)

// Outcome is the result of a StopConfirmation.
type Outcome uint8

// The outcomes.
const (
	Pending         Outcome = iota // no result yet
	Freed                          // the node's lease has ended, and a successor may acquire it at once
	NotHeld                        // no node held the lease
	HeldElsewhere                  // another node holds it: see Holder
	NoQuorum                       // no majority of the voters has responded
	VotersRestarted                // the voters responded, but are in their quiet period
)

// confirmTimeout is how long an operation waits for the voters, with a lease of up to 10 s.
const confirmTimeout = 3 * time.Second

// commandTimeout bounds a StopConfirmation and an Amendment. It grows by the stall that a longer lease allows for, but
// stays below the time for which a client waits.
func (m *Manager) commandTimeout() time.Duration {
	const usualLease, limit = 10 * time.Second, 30 * time.Second
	stall := max(m.term().equivalent()-usualLease, 0) / 2
	return min(confirmTimeout+stall, limit)
}

// StopConfirmation ends the lease of a node early, after an operator has verified that the node has stopped the
// service.
type StopConfirmation struct {
	Holder string   // the actual holder, after HeldElsewhere
	Left   []string // other services of the unit that the node still holds, after Freed

	// NeedsProof is as in ClaimSpec. Set it before the first Poll.
	NeedsProof bool

	manager       *Manager
	service, node string
	giveUp        time.Duration
	outcome       Outcome
	own           *unitLease // set if this node wants the unit itself; nil: it only frees the lease
	claim         *Claim
	proofSent     bool
	known         bool // a majority has responded
}

// ConfirmStop reports to the voters that a node has stopped a service. If this node waits for the unit, its claim
// proceeds at once. Otherwise this node acquires the lease and releases it.
func (m *Manager) ConfirmStop(now time.Duration, service, node string) *StopConfirmation {
	return &StopConfirmation{manager: m, service: service, node: node, giveUp: now + m.commandTimeout()}
}

// claimant returns the unit that waits for the service or holds it.
func (m *Manager) claimant(service string) *unitLease {
	for _, u := range m.units {
		if u.wanted && u.claim != nil && slices.Contains(u.claim.spec.Services, service) {
			return u
		}
	}
	return nil
}

// Poll advances the confirmation and returns its outcome. Call it after each step of the Manager until the outcome is
// no longer Pending.
func (s *StopConfirmation) Poll(now time.Duration) Outcome {
	if s.outcome != Pending {
		return s.outcome
	}
	m := s.manager
	if own := m.claimant(s.service); s.claim == nil || own != s.own || own != nil && own.claim != s.claim {
		s.drop(now) // it would compete with the unit's claim
		s.own, s.proofSent = own, false
		if own != nil {
			s.claim = own.claim
		} else {
			s.claim = m.proposer.Claim(now, ClaimSpec{Services: []string{s.service}, Length: m.length, NeedsProof: s.NeedsProof})
		}
	}
	s.outcome = s.evaluate(now)
	if s.outcome == Pending && now >= s.giveUp {
		s.outcome = NoQuorum
		if s.known {
			s.outcome = VotersRestarted
		}
	}
	if s.outcome != Pending {
		s.drop(now)
	}
	return s.outcome
}

// Outcome returns the last result of Poll.
func (s *StopConfirmation) Outcome() Outcome { return s.outcome }

// drop releases a claim that was made only for the confirmation.
func (s *StopConfirmation) drop(now time.Duration) {
	if s.claim != nil && s.own == nil {
		s.claim.Release(now)
	}
}

func (s *StopConfirmation) evaluate(now time.Duration) Outcome {
	c := s.claim
	wait, known := c.Wait(now)
	s.known = s.known || known
	switch {
	case c.Held(now) && s.own != nil && !s.proofSent:
		s.Holder = s.manager.proposer.node
		return HeldElsewhere
	case c.Held(now) && s.own == nil:
		c.Release(now) // the outcome follows once the release is committed
		return Pending
	case c.Held(now):
		return Freed
	case c.End() != NotOver && s.proofSent: // also if another node was faster
		return Freed
	case c.End() != NotOver:
		return NotHeld
	case !known, wait == 0 && c.unproven == nil:
		return Pending
	}
	return s.evaluateHolder(now)
}

// evaluateHolder handles a service, or another member of its unit, that is still reserved for some node.
func (s *StopConfirmation) evaluateHolder(now time.Duration) Outcome {
	c := s.claim
	i := slices.Index(c.spec.Services, s.service)
	entries := c.Entries()
	s.Left = nil
	for k := range entries {
		if k != i && entries[k].Record.Holder == s.node && !c.proposer.isProven(&entries[k]) {
			s.Left = append(s.Left, entries[k].Service)
		}
	}
	switch r := &entries[i].Record; {
	case s.proofSent && s.Left != nil, r.Holder == "" && s.Left != nil:
		return Freed
	case s.proofSent || r.Holder == "":
		return Pending
	case r.Holder != s.node:
		s.Holder = r.Holder
		return HeldElsewhere
	default:
		stopped := slices.Clone(c.spec.Stopped)
		if stopped == nil {
			stopped = make([]uint64, len(entries))
		}
		stopped[i], s.proofSent = r.Epoch, true
		c.proposer.noteProof(now, s.service, r.Ballot)
		c.Refresh(now, stopped)
	}
	return Pending
}
