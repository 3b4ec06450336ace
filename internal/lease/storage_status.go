package lease

import "time"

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
	if fault := a.sharingFault(now, s, a.peer.node); status.Responding && fault != "" {
		status.Unknown = true
		if s.split || a.peerResponds(now) && now >= max(a.peer.since, s.since)+a.timing.evidenceAge() {
			status.Fault = fault
		}
	}
	return status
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
	if !a.racing(now) || a.race.won || !a.race.rivalHasBid() && !a.race.slot.outdated {
		return ""
	}
	return a.peer.node
}

// SetTolerance sets the longest stall of the peer for which this node does not use the storage witness.
func (m *Manager) SetTolerance(tolerance time.Duration) {
	m.proposer.UseStorage(m.file, m.length, tolerance)
}

// SetIsolated is Proposer.SetIsolated.
func (m *Manager) SetIsolated(isolated bool) { m.proposer.SetIsolated(isolated) }

// StorageRequests is Proposer.StorageRequests.
func (m *Manager) StorageRequests() []StorageRequest { return m.proposer.StorageRequests() }

// HandleStorage is Proposer.HandleStorage.
func (m *Manager) HandleStorage(now time.Duration, resp *StorageResponse) {
	m.proposer.HandleStorage(now, resp)
}
