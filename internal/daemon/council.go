package daemon

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"srr/internal/lease"
)

// council is where the rest of srrd meets the goroutine that owns the leases: it asks for
// something there, and looks at what was seen last.
type council struct {
	asked   chan func(now time.Duration)
	errands []func(now time.Duration) (done bool) // what takes the voters' answers
	seen    atomic.Pointer[sight]
	dated   time.Duration // when that was
	// unfenced is why the fence has not taken what it is to guard, and fenceless that there has
	// been none for a while.
	unfenced  string
	fenceless atomic.Bool
}

// sight is what people see of voters and leases. Nobody changes it.
type sight struct {
	set       lease.Set
	voters    []lease.VoterStatus
	reached   bool
	changing  bool
	problem   string // what that change waits for
	unfounded string // which files name different voters
	units     map[string]lease.Status
	unfenced  string // why nothing is started under a lease; "": it is
}

// sightEvery is how old the last sight may be when something happens.
const sightEvery = 100 * time.Millisecond

func newCouncil() *council { return &council{asked: make(chan func(time.Duration))} }

// do has the owner of the leases do something, and waits until it has.
func (l *leases) do(ctx context.Context, f func(now time.Duration)) error {
	done := make(chan struct{})
	select {
	case l.council.asked <- func(now time.Duration) { defer close(done); f(now) }:
		<-done
		return nil
	case <-ctx.Done():
		return errors.New("srrd is too busy to query the voters, or is shutting down")
	}
}

// runErrands goes on with what was asked for, before the next questions leave.
func (c *council) runErrands(now time.Duration) {
	c.errands = slices.DeleteFunc(c.errands, func(e func(time.Duration) bool) bool { return e(now) })
}

// show has people see how things are.
func (l *leases) show(now time.Duration) {
	c := l.council
	if c.seen.Load() != nil && now < c.dated+sightEvery {
		return
	}
	c.dated = now
	s := &sight{
		set: l.holdings.Voters(), voters: l.holdings.VoterStatuses(), reached: l.holdings.HasQuorum(now),
		units: l.holdings.Statuses(), unfenced: c.unfenced, unfounded: l.holdings.BootstrapConflict(),
	}
	if c.fenceless.Load() {
		s.unfenced = "the fence process, which stops them if srrd fails, keeps exiting"
	}
	s.problem, s.changing = l.holdings.Changing()
	c.seen.Store(s)
}
