package clock

import (
	"sync"
	"time"
)

// The limit of a Quota.
const (
	QuotaWindow = 10 * time.Second
	QuotaMax    = 10 // in each window
)

// Quota rate-limits events that unauthenticated peers can cause, such as log lines. It is safe for concurrent use.
type Quota struct {
	mu    sync.Mutex
	began time.Time
	n     int
}

// Take reports whether one more event is allowed now. The first call of a window also returns how many were refused
// before.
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
