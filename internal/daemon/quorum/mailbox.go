package quorum

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"srr/internal/config"
	"srr/internal/lease"
	"srr/internal/node"
	"srr/internal/service"
)

// mailbox connects the other goroutines to the lease goroutine.
type mailbox struct {
	wants    chan map[service.Unit]node.WantLease // capacity 1: only the latest counts
	configs  chan configuration                   // the same
	wake     chan struct{}                        // capacity 1
	requests chan func(now time.Duration)
	status   atomic.Pointer[status]
}

type configuration struct {
	*config.Config
	killList *killList
}

// do runs f in the lease goroutine, and waits for it.
func (m *mailbox) do(ctx context.Context, f func(now time.Duration)) error {
	done := make(chan struct{})
	select {
	case m.requests <- func(now time.Duration) { defer close(done); f(now) }:
		<-done
		return nil
	case <-ctx.Done():
		return errors.New("srrd is too busy to query the voters, or is shutting down")
	}
}

// Participant is another subsystem that uses the lease manager. Its methods run in the lease goroutine.
type Participant interface {
	// Configure is called at the start and after each reload.
	Configure(now time.Duration, m *lease.Manager, c *config.Config)
	// Step is called before requests are sent to the voters. With busy, an operation of Begin is pending.
	Step(now time.Duration, m *lease.Manager, busy bool)
}

// Participants is a Participant that calls several in order.
type Participants []Participant

// Configure implements Participant.
func (all Participants) Configure(now time.Duration, m *lease.Manager, c *config.Config) {
	for _, p := range all {
		p.Configure(now, m, c)
	}
}

// Step implements Participant.
func (all Participants) Step(now time.Duration, m *lease.Manager, busy bool) {
	for _, p := range all {
		p.Step(now, m, busy)
	}
}

// Wake schedules a Participant.Step. It does not block.
func (q *Quorum) Wake() {
	if q.leases() == nil {
		return
	}
	select {
	case q.leases().wake <- struct{}{}:
	default:
	}
}

// Poll reports whether an operation that waits for the voters is complete.
type Poll func(now time.Duration) (done bool)

// Begin starts an operation in the lease goroutine, and polls it there, even after ctx has ended. The returned
// channel is closed when the operation is complete. The quorum must be Enabled.
func (q *Quorum) Begin(ctx context.Context, begin func(now time.Duration, m *lease.Manager) (Poll, error)) (_ <-chan struct{}, err error) {
	l, done := q.leases(), make(chan struct{})
	if sendErr := l.do(ctx, func(now time.Duration) {
		var poll Poll
		if poll, err = begin(now, l.manager); err != nil {
			return
		}
		l.pendingOps = append(l.pendingOps, func(now time.Duration) bool {
			complete := poll(now)
			if complete {
				close(done)
			}
			return complete
		})
	}); sendErr != nil {
		return nil, sendErr
	}
	return done, err
}

// status is the state of voters and leases as the lease goroutine has published it. It is immutable.
type status struct {
	set               lease.Set
	voters            []lease.VoterStatus
	hasQuorum         bool
	isBarred          bool   // another node is fencing this one
	yields            bool   // the disk hangs, and the node leaves its leases to others
	changing          bool   // a change of the voters is pending
	awaits            string // what that change waits for
	bootstrapConflict string // which configurations name different voters
	units             map[string]lease.Status
	unenforced        string // why no strict service can start; empty if one can
	pair              pairStatus
}

// statusInterval limits how often the status is rebuilt.
const statusInterval = 100 * time.Millisecond

func (l *leases) storeStatus(now time.Duration) {
	if l.statusAt != 0 && now < l.statusAt+statusInterval {
		return
	}
	l.statusAt = now
	s := &status{
		set: l.manager.Voters(), voters: l.manager.VoterStatuses(now), hasQuorum: l.manager.HasQuorum(now), yields: l.manager.Yields(),
		units: l.manager.Statuses(), unenforced: l.armFault, bootstrapConflict: l.manager.BootstrapConflict(),
		isBarred: l.manager.IsBarred(),
	}
	if l.enforcerDown.Load() {
		s.unenforced = "the enforcer, which stops them if srrd fails, keeps exiting"
	}
	s.awaits, s.changing = l.manager.Changing()
	s.pair = newPairStatus(now, l.manager, s, l.status.Load())
	l.status.Store(s)
	l.logPair(&s.set, cmp.Or(s.pair.history, s.pair.merged))
}
