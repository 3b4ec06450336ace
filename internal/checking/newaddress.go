package checking

import (
	"context"
	"sync/atomic"

	"srr/internal/service"
)

// NewAddress is the check of an address that a running service was given a moment ago. The
// service may have to be told to listen there: until that address has answered once, its
// silence is no reason to restart what serves the others.
type NewAddress struct {
	Of Check
	// History outlives the check: another reload may make a new one.
	History *AddressHistory
}

// AddressHistory is what is known of a new address.
type AddressHistory struct {
	answered atomic.Bool
	failures atomic.Int32
}

// Answered reports whether it ever did.
func (h *AddressHistory) Answered() bool { return h.answered.Load() }

// Failures is how often it was asked and did not answer, before it ever had.
func (h *AddressHistory) Failures() int { return int(h.failures.Load()) }

// Check implements Check.
func (l *NewAddress) Check(ctx context.Context) Result {
	r := l.Of.Check(ctx)
	switch {
	case r.Health == service.Up:
		l.History.answered.Store(true)
	case !l.History.Answered():
		l.History.failures.Add(1)
		return Result{Health: service.Up, Text: "up, but for a new address: " + r.Text}
	}
	return r
}
