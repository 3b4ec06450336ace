package health

import (
	"context"
	"sync/atomic"

	"srr/internal/service"
)

// NewAddress checks an address that was just added to a running service. The service may need reconfiguring to listen
// there, so until that address has answered once, its failure is no reason to restart a service that serves its other
// addresses.
type NewAddress struct {
	Of Check
	// History outlives the check, which another reload may replace.
	History *AddressHistory
}

// AddressHistory holds the check results of a new address.
type AddressHistory struct {
	answered atomic.Bool
	failures atomic.Int32
}

// Answered reports whether the address has ever answered.
func (h *AddressHistory) Answered() bool { return h.answered.Load() }

// Failures counts the failed checks before its first answer.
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
