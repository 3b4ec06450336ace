// Package clock is a clock that a loop can range over, and a bound for what may happen in a
// span of time.
package clock

import (
	"context"
	"iter"
	"time"
)

// Every comes each interval, at the times of Next, until ctx ends. Who is slow misses some.
func Every(ctx context.Context, interval time.Duration) iter.Seq[time.Time] {
	return func(yield func(time.Time) bool) {
		for {
			select {
			case <-ctx.Done():
				return
			case at := <-Next(interval):
				if ctx.Err() != nil || !yield(at) {
					return
				}
			}
		}
	}
}

// Next is a channel that receives at the next whole multiple of an interval by the wall clock, or at the
// one after that if it is near. What recurs by it wakes the process together with all else that does, and
// with what other hosts send by it: at rest, waking up is most of what srrd costs.
func Next(interval time.Duration) <-chan time.Time { return time.After(Until(interval)) }

// Until is how long it takes until Next.
func Until(interval time.Duration) time.Duration {
	wait := interval - time.Duration(time.Now().UnixNano())%interval
	if wait < interval/10 { // the last one came a little early by this clock
		wait += interval
	}
	return wait
}

// Pause reports whether the time has passed before ctx has ended.
func Pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
