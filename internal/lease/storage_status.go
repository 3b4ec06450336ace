package lease

import (
	"fmt"
	"time"
)

// witnessFault returns why this server cannot use the storage witness of the current set.
func (a *arbiter) witnessFault(now time.Duration) string {
	witness := &a.proposer.set.Storage
	s := a.storage(witness.Device)
	switch {
	case s == nil:
		return witness.Device + " has not been tested yet"
	case a.replaced(s):
		return witness.Device + " is not the storage that was admitted"
	}
	return a.accessFault(now, s)
}

// replaced reports whether the path of the current storage witness leads to one with another header.
func (a *arbiter) replaced(s *storage) bool {
	set := &a.proposer.set
	return set.Version > 0 && s.id != StorageID{} && s.id != set.Storage.StorageID
}

// witnessStatus describes the storage witness of the current set. A missing confirmation is its fault only while the
// peer has been there to give one.
func (a *arbiter) witnessStatus(now time.Duration) VoterStatus {
	p := a.proposer
	status := VoterStatus{Member: p.set.Storage}
	if index(p.set.Hosts(), p.node) < 0 {
		status.Unknown = true
		return status
	}
	status.Fault = a.witnessFault(now)
	status.Responding = status.Fault == ""
	s := a.storage(p.set.Storage.Device)
	if s == nil {
		return status
	}
	status.Since = s.since
	status.RoundTrip = s.roundTrip
	status.StorageLost = a.replaced(s)
	if status.Responding && p.set.paired() {
		status.Fault = a.raceFault(s)
		status.Unknown = status.Fault != ""
	}
	if fault := a.sharingFault(now, s, a.peer.node); status.Responding && fault != "" {
		status.Unknown = true
		if s.split || a.peerResponds(now) && now >= max(a.peer.since, s.since)+a.timing.evidenceAge() {
			status.Fault = fault
		}
	}
	return status
}

// raceFault returns why a holder might not win a race before its services stop.
func (a *arbiter) raceFault(s *storage) string {
	if limit := a.accessLimit(); s.accessTime() > limit {
		return fmt.Sprintf("%s is too slow: an access takes more than %s, so a race would end after the services have stopped; "+
			"use faster storage, or a witness host", s.device, limit.Round(10*time.Millisecond))
	}
	return s.risk
}

// CandidateFault returns why this node cannot use a configured storage witness that does not vote yet.
func (m *Manager) CandidateFault(now time.Duration) string {
	a := &m.proposer.arbiter
	s := a.storage(a.configured.Storage.Device)
	if s == nil || m.proposer.set.Version > 0 && a.votes(s) {
		return ""
	}
	return a.accessFault(now, s)
}

// OutbidBy returns the peer whose bid or later set keeps this server from continuing alone; empty: there is none. The peer has won
// the race, or may have, so only its return or a recovery gives this server a quorum.
func (m *Manager) OutbidBy(now time.Duration) string {
	a := &m.proposer.arbiter
	if !a.overdue(now) || a.race.won || !a.race.rivalHasBid() && !a.race.slot.outdated {
		return ""
	}
	return a.peer.node
}

// PeerRuns reports whether the storage witness shows that the silent peer is still running.
func (m *Manager) PeerRuns(now time.Duration) bool {
	return m.proposer.arbiter.peerOutlivesContact(now)
}

// Suspects reports whether the peer has just fallen silent. The node should then test its path, and call SetFitness.
func (m *Manager) Suspects(now time.Duration) bool { return m.proposer.arbiter.suspects(now) }

// SetFitness is Proposer.SetFitness.
func (m *Manager) SetFitness(f Fitness) { m.proposer.SetFitness(f) }

// StorageRequests is Proposer.StorageRequests.
func (m *Manager) StorageRequests() []StorageRequest { return m.proposer.StorageRequests() }

// HandleStorage is Proposer.HandleStorage.
func (m *Manager) HandleStorage(now time.Duration, resp *StorageResponse) {
	m.proposer.HandleStorage(now, resp)
}
