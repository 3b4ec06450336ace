package clock

import (
	"sync"
	"time"
)

// What a Quota lets happen.
const (
	QuotaWindow = 10 * time.Second
	QuotaMax    = 10 // in each window
)

// Quota bounds what strangers can make happen, such as lines in the log. It is safe for
// concurrent use.
type Quota struct {
	mu    sync.Mutex
	began time.Time
	n     int
}

// Take reports whether one more may happen now, and once how many could not before.
func (q *Quota) Take(now time.Time) (ok bool, missed int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if now.Sub(q.began) >= QuotaWindow {
		missed = max(q.n-QuotaMax, 0)
		q.began, q.n = now, 0
	}
	q.n++
	return q.n <= QuotaMax, missed
}
