package enforcer

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"srr/internal/lease"
)

// TestRetryEndsWithNewLease: a retried stop must not hit a service that srrd has started under a new lease.
func TestRetryEndsWithNewLease(t *testing.T) {
	leased := func(at lease.Deadlines) list {
		return list{{Unit: Unit{Name: "pg"}, deadlines: func() lease.Deadlines { return at }}}
	}
	g := &guard{log: slog.New(slog.DiscardHandler), requests: make(chan func())}
	expired, stops := leased(lease.Deadlines{Stop: 1, Kill: 1, Reset: 1, End: 1}), make(chan int, 2)
	g.units = leased(until(bootTime() + time.Hour))
	first := true
	g.background(Stopped, expired, func(units []*guarded) error {
		stops <- len(units)
		if first {
			first = false
			return errors.New("timed out")
		}
		return nil
	})
	if n := <-stops; n != 1 {
		t.Fatalf("%d units are stopped", n)
	}
	for {
		select {
		case f := <-g.requests:
			f()
		case n := <-stops:
			if n != 0 {
				t.Error("the unit is stopped under its new lease")
			}
			return
		}
	}
}
