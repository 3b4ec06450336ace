package lease

import "time"

// The configured voters have two uses: they bootstrap the first set, and a node asks them for the current set.

// SetConfigured replaces the configured voters. It has the effect of a restart on a bootstrap, and none on a set.
func (v *Voter) SetConfigured(file []Member) { v.listed = file }

// SetConfigured replaces the configured voters. It has the effect of a restart on a bootstrap, and none on a set.
func (m *Manager) SetConfigured(now time.Duration, file []Member) {
	if SameList(m.file, file) {
		return
	}
	m.file = file
	m.proposer.arbiter.configured = NewSet(file)
	clear(m.reported)
	if m.proposer.set.Version == 0 {
		m.bootstrapAgain(now)
	}
}

// Dissolve forgets the set, after the cluster has given up its voters. No lease may be held anywhere.
func (m *Manager) Dissolve(now time.Duration) {
	m.proposer.newestReported = Set{}
	m.bootstrapAgain(now)
}

func (m *Manager) bootstrapAgain(now time.Duration) {
	p := m.proposer
	p.set, p.change, m.nextBootstrap = NewSet(m.file), nil, now
	clear(p.conflicts)
	clear(p.reported)
	p.restartRequests(now)
}

// seekClaim is the claim number of the requests of seekSet.
const seekClaim = excludeClaim - 1

// seekSet asks the configured voters for their set, while the known one gives this node no quorum. All members of that
// may have been replaced while this node was down.
func (m *Manager) seekSet(now time.Duration) {
	p := m.proposer
	if p.set.Version == 0 || p.heartbeat <= p.learned+maxMissed || m.HasQuorum(now) {
		clear(m.reported)
		return
	}
	for _, v := range NewSet(m.file).Members {
		p.send(v, Request{Kind: Read, Claim: seekClaim})
	}
}

// handleSought learns a later set that overlaps the known one, or that a majority of the configured voters reports,
// as a node without a set would. Without an overlap nothing shows that the set has inherited this node's leases, so
// they must have ended.
func (m *Manager) handleSought(now time.Duration, from string, s *Set) {
	p := m.proposer
	if s.Version <= p.set.Version || index(m.file, from) < 0 {
		return
	}
	m.reported[from] = s.Version
	agree := 0
	for _, version := range m.reported {
		if version == s.Version {
			agree++
		}
	}
	if p.mayLearn(s) || !p.overlaps(s) && agree >= majority(m.file) && !p.holdsAny(now) {
		p.Learn(now, *s)
	}
}

func (p *Proposer) holdsAny(now time.Duration) bool {
	for _, c := range p.claims {
		if now < c.until && !c.spec.Guard {
			return true
		}
	}
	return false
}
