package daemon

import (
	"context"
	"sync/atomic"
	"time"

	"srr/internal/base/clock"
	"srr/internal/daemon/subsystem"
)

// deadlockDetector notices a loop that is blocked while the rest of the process runs. Other goroutines then still send
// heartbeats and renew leases, so no peer takes over the addresses that expire.
//
// It counts its own ticks instead of the time, so a stall of the whole process, of any length, costs only one.
type deadlockDetector struct{ ticksLeft atomic.Int64 }

// reset allows the loop to block for the given time from now on.
func (w *deadlockDetector) reset(limit time.Duration) {
	w.ticksLeft.Store(int64(limit / subsystem.TickInterval))
}

// wait returns true when the limit of the last reset has passed, and false if ctx ends first.
func (w *deadlockDetector) wait(ctx context.Context) bool {
	for range clock.Every(ctx, subsystem.TickInterval) {
		if w.ticksLeft.Add(-1) < 0 {
			return true
		}
	}
	return false
}

// abortOnDeadlock crashes the process, with the stacks of all goroutines, unless the loop keeps resetting the detector.
// It goes on after ctx has ended, as the loop does.
func (d *Daemon) abortOnDeadlock(ctx context.Context) (w *deadlockDetector, stop func()) {
	ctx, stop = context.WithCancel(context.WithoutCancel(ctx))
	w = &deadlockDetector{}
	w.reset(d.core.DeadlockLimit())
	go func() {
		if w.wait(ctx) {
			d.host.Abort("srrd's main loop is blocked, and its addresses have expired")
		}
	}()
	return w, stop
}
