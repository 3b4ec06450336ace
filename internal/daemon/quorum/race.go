package quorum

import (
	"context"
	"time"

	"srr/internal/api"
	"srr/internal/lease"
)

// This file gives the two servers of a storage witness the evidence for a race, and spares them one at a shutdown.

// ReportFitness tells the leases which strict units this node could serve. It is called in the loop, with the version of
// the core's output.
func (q *Quorum) ReportFitness(output uint64) {
	if storage, _ := q.Pair(); storage == "" || output == q.fitnessOf {
		return
	}
	q.fitnessOf = output
	var f lease.Fitness
	f.Units, f.Able = q.host.Core().Fitness()
	if q.leases().fitness.Swap(f) != f {
		q.Wake()
	}
}

// prepareRace has the path tested when the peer falls silent.
func (l *leases) prepareRace(now time.Duration) {
	suspects := l.manager.Suspects(now)
	if suspects && !l.storage.suspects {
		l.storage.testPath()
	}
	l.storage.suspects = suspects
}

// handOverTimeout is how long a shutdown waits for the change of the voters. After that the peer races.
const handOverTimeout = 3 * time.Second

// HandOverVote lets the other server of a storage witness continue alone. It is called at a shutdown, after the loop has
// ended. If that server is drained, it may be stopping too. The pair then stays, so that either can start first.
func (q *Quorum) HandOverVote(s *api.Snapshot) {
	if storage, alone := q.Pair(); storage == "" || alone != "" {
		return
	}
	for _, server := range q.Voters() {
		if n := s.NodeNamed(server.Node); n != nil && !n.Self && n.Has(api.FlagDrained) {
			return
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), handOverTimeout)
	defer cancel()
	done, err := q.Begin(ctx, func(now time.Duration, m *lease.Manager) (Poll, error) {
		started := m.HandOverVote(now)
		return func(time.Duration) bool {
			_, changing := m.Changing()
			return !started || !changing
		}, nil
	})
	if err != nil {
		return
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
}

// History reports a second history of the voters that has not been merged yet.
func (q *Quorum) History() lease.History {
	if q.idle() {
		return lease.History{}
	}
	return q.leases().status.Load().pair.history
}
