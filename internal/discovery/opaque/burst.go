package opaque

import "time"

// Many records that somebody waits for come at once when a node with many
// services is lost. What nobody waits for, such as that they have started, leaves
// the routers to them and to the routes of the services: so long for each of them,
// and at most for half of the time.
const (
	burstEach = time.Millisecond
	burstMax  = time.Second
	// Afterwards they go one in so long, while there are so many: routes may be late.
	bulk     = 64
	bulkPace = 2 * time.Millisecond
)

// burst is the time that is left to the records and routes that somebody waits for.
type burst struct {
	end   time.Time
	used  time.Duration // of burstMax; the time in which nothing waits gives it back
	paced time.Time     // of the others, none before
}

// add makes room for n more, from now on.
func (r *burst) add(now time.Time, n int) {
	if free := now.Sub(r.end); free > 0 {
		r.end, r.used = now, max(r.used-free, 0)
	}
	more := min(time.Duration(n)*burstEach, burstMax-r.used)
	r.end, r.used = r.end.Add(more), r.used+more
}

// over is when the next record may go that nobody waits for.
func (r *burst) over() time.Time {
	if r.paced.After(r.end) {
		return r.paced
	}
	return r.end
}

// goes notes that such a record goes, and how many of all are left.
func (r *burst) goes(now time.Time, left int) {
	if left > bulk {
		r.paced = now.Add(bulkPace)
	}
}
