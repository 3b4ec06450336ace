package lease

import "time"

// HandOverVote is Proposer.HandOverVote.
func (m *Manager) HandOverVote(now time.Duration) bool { return m.proposer.HandOverVote(now) }

// HandOverVote starts the change that lets the peer of a stopping server vote alone, and reports whether it has. Both
// servers take part, so that needs neither a race nor the storage.
func (p *Proposer) HandOverVote(now time.Duration) (started bool) {
	a := &p.arbiter
	peerCanContinue := a.peerResponds(now) && !a.peer.faulty && a.rivalry.seenAt == 0
	if !a.inPair() || !peerCanContinue {
		return false
	}
	servers := p.set.Hosts()
	a.leaving = true
	p.change = &change{
		proposer: p,
		number:   p.number(),
		named:    []Member{servers[1-a.race.row]},
		absent:   servers[a.race.row],
		storage:  p.set.Storage,
		promises: promises{},
		giveUp:   now + restoreTimeout,
	}
	p.change.discover(now)
	return true
}
