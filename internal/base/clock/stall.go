package clock

import (
	"context"
	"errors"
	"sync"
	"time"
)

// stallStep is how often a running timeout reads the clock, and how late it must be to count as a stall.
const stallStep = 100 * time.Millisecond

// Stopwatch measures for how long this process is stalled while the clock runs on, as when its host is paused.
type Stopwatch struct {
	mu      sync.Mutex
	timer   *time.Timer
	due     time.Time // of the timer
	lost    time.Duration
	stopped bool
}

// WatchStalls starts a Stopwatch. The caller must stop it.
func WatchStalls() *Stopwatch {
	w := &Stopwatch{due: time.Now().Add(stallStep)}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.timer = time.AfterFunc(stallStep, w.tick)
	return w
}

func (w *Stopwatch) tick() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.stopped {
		return
	}
	w.lost += w.overdue()
	w.due = time.Now().Add(stallStep)
	w.timer.Reset(stallStep)
}

// overdue returns the length of a stall that the timer has not noticed yet. It may have begun when the timer was set.
func (w *Stopwatch) overdue() time.Duration {
	if late := time.Since(w.due); late > stallStep {
		return late + stallStep
	}
	return 0
}

// Lost returns the total length of the stalls so far.
func (w *Stopwatch) Lost() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lost + w.overdue()
}

// Stop releases the timer.
func (w *Stopwatch) Stop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stopped = true
	w.timer.Stop()
}

// maxExtensions bounds a timeout on a host that stalls all the time.
const maxExtensions = 5

// WithTimeout is context.WithTimeout, except that the time for which this process is stalled does not count: the work
// was probably stalled too, or its result has not been read yet. The context therefore has no deadline of its own.
func WithTimeout(parent context.Context, limit time.Duration) (context.Context, context.CancelFunc) {
	if limit <= 0 {
		return context.WithTimeout(parent, limit)
	}
	ctx, cancel := context.WithCancelCause(parent)
	end := time.Now().Add(limit)
	stalls := WatchStalls()
	go func() {
		defer stalls.Stop()
		awaitExtended(ctx, end, stalls.Lost)
		cancel(context.DeadlineExceeded)
	}()
	return timeoutContext{ctx}, func() { cancel(nil) }
}

// awaitExtended waits until end plus the time lost to stalls, or until ctx ends.
func awaitExtended(ctx context.Context, end time.Time, lost func() time.Duration) {
	for range 1 + maxExtensions {
		left := time.Until(end.Add(lost()))
		if left <= 0 || !Pause(ctx, left) {
			return
		}
	}
}

// timeoutContext reports an expired timeout with the same error as the standard library.
type timeoutContext struct{ context.Context }

// Err implements context.Context.
func (c timeoutContext) Err() error {
	err := c.Context.Err()
	if err != nil && errors.Is(context.Cause(c.Context), context.DeadlineExceeded) {
		return context.DeadlineExceeded
	}
	return err
}
