// Package clock provides aligned tickers, the boot clock, timeouts that do not count stalls, and a rate limiter.
package clock

import (
	"context"
	"iter"
	"time"
)

// Every yields a tick at the times of Next, until ctx ends. A slow consumer misses ticks.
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

// Next returns a channel that receives at the next multiple of interval on the wall clock, or at the one after that if
// the next is very near. Periodic work that uses it shares its wake-ups, also with the messages that other hosts send
// on the same schedule: at rest, wake-ups are most of srrd's CPU cost.
func Next(interval time.Duration) <-chan time.Time { return time.After(Until(interval)) }

// Until returns the time until Next would fire.
func Until(interval time.Duration) time.Duration {
	wait := interval - time.Duration(time.Now().UnixNano())%interval
	if wait < interval/10 { // the previous tick came slightly early by the wall clock
		wait += interval
	}
	return wait
}

// Pause sleeps for d, and returns false if ctx ends first.
func Pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
