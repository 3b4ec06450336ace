package quorum

import (
	"cmp"
	"slices"
	"time"

	"srr/internal/api"
	"srr/internal/lease"
	"srr/internal/medium"
)

// pairStatus is the part of a status that concerns two servers with a storage witness.
type pairStatus struct {
	outbidBy       string
	peerRuns       bool // the storage shows that
	history        lease.History
	merged         lease.History // the last one that a merge has ended, at mergedAt
	mergedAt       time.Duration
	candidateFault string // of a configured storage witness that does not vote yet

	// When each condition began; 0: it does not hold.
	aloneSince, faultSince, candidateSince time.Duration
}

// newPairStatus completes s. previous is nil at first.
func newPairStatus(now time.Duration, m *lease.Manager, s, previous *status) pairStatus {
	var before pairStatus
	if previous != nil {
		before = previous.pair
	}
	onset := func(holds bool, since time.Duration) time.Duration {
		if !holds {
			return 0
		}
		return cmp.Or(since, now)
	}
	p := pairStatus{outbidBy: m.OutbidBy(now), candidateFault: m.CandidateFault(now)}
	p.peerRuns = m.PeerRuns(now)
	p.history = m.History()
	p.merged = m.Merged()
	p.mergedAt = before.mergedAt
	if p.merged != before.merged {
		p.mergedAt = now
	}
	storage := s.storage()
	p.aloneSince = onset(s.set.Alone() != "", before.aloneSince)
	p.faultSince = onset(storage != nil && storage.Fault != "", before.faultSince)
	p.candidateSince = onset(p.candidateFault != "", before.candidateSince)
	return p
}

// storage returns the storage witness among the voters, or nil.
func (s *status) storage() *lease.VoterStatus {
	if i := slices.IndexFunc(s.voters, func(v lease.VoterStatus) bool { return v.IsStorage() }); i >= 0 {
		return &s.voters[i]
	}
	return nil
}

// Pair returns the names of the storage witness and of the server that continues alone. Each is empty if there is none.
func (q *Quorum) Pair() (storage, alone string) {
	if q.idle() {
		return "", ""
	}
	set := &q.leases().status.Load().set
	return set.Storage.Node, set.Alone()
}

// currentStatus returns the published status. A node that does not access the storage witness takes the evidence for
// it from the records of the two servers.
func (q *Quorum) currentStatus() *status {
	s := q.leases().status.Load()
	if s.storage() == nil || indexOf(s.set.Hosts(), q.host.Config().Name) >= 0 || !confirmedByServers(&s.set, q.host.Snapshot()) {
		return s
	}
	confirmed := *s
	confirmed.voters = slices.Clone(s.voters)
	*confirmed.storage() = lease.VoterStatus{Member: s.set.Storage, Responding: true}
	return &confirmed
}

// confirmedByServers reports whether both servers have recently reported that they can use their storage witness.
func confirmedByServers(set *lease.Set, s *api.Snapshot) bool {
	if s == nil {
		return false
	}
	for _, server := range set.Hosts() {
		n := s.NodeNamed(server.Node)
		if n == nil || n.State != api.NodeUp || s.At.Sub(n.ConfirmedAt) > medium.StaleAfter {
			return false
		}
		if !slices.Contains(n.Evidence.Usable, medium.NameHash(set.Storage.Node)) {
			return false
		}
	}
	return true
}

// storageFault returns why a storage witness does not count; empty: it counts.
func storageFault(v *lease.VoterStatus) string {
	switch {
	case v.StorageLost:
		return v.Fault + ": " + api.ReadmitAction(v.Node).Command()
	case v.Fault == "" && v.Unknown:
		return "no recent evidence that both servers can use it"
	}
	return v.Fault
}
