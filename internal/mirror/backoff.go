package mirror

import (
	"fmt"
	"time"
)

// Each timeout of a required replica stalls the applications. A replica that times out again soon after its resync is
// therefore kept out for a while. It stays consistent meanwhile, since its resync has not begun.

const (
	// backoffTimeouts is the first back-off, in timeouts, and how long a replica must work afterwards to start afresh.
	// So it costs the applications at most 5 % of their time.
	backoffTimeouts = 20
	// maxBackoff limits the doubling.
	maxBackoff = 10 * time.Minute
)

type backoff struct {
	timeouts int           // in a row
	pause    time.Duration // after the last of them
	until    time.Duration
}

func (b *backoff) timedOut(now, timeout time.Duration) {
	if now > b.until+backoffTimeouts*timeout {
		*b = backoff{}
	}
	if b.timeouts > 0 {
		b.pause = min(max(2*b.pause, backoffTimeouts*timeout), maxBackoff)
	}
	b.timeouts++
	b.until = now + b.pause
}

// explain extends the cause of an eviction. wall is the wall-clock time of 0.
func (b *backoff) explain(cause error, wall time.Time) string {
	return fmt.Sprintf("%v; after %d timeouts in a row, its resync waits until %s, or until the mirror is deactivated and activated on that node", cause, b.timeouts, wall.Add(b.until).Format(time.TimeOnly))
}

// Readmit ends the back-off of all replicas. Call it when no application uses the disk any more: the service may be
// waiting for a resync, so that it can start elsewhere.
func (h *Primary) Readmit(now time.Duration) {
	h.clock(now)
	for _, p := range h.peers {
		p.backoff = backoff{}
	}
	h.step()
}
