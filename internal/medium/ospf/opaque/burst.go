package opaque

import "time"

// Urgent records come in a burst when a node with many services fails. Non-urgent records, such as those of completed
// starts, yield the routers to them and to the services' routes: burstEach per urgent record, and for at most half of
// the time.
const (
	burstEach = time.Millisecond
	burstMax  = time.Second
	// Afterwards non-urgent records are paced at one per bulkPace while more than bulk remain: routes may be late.
	bulk     = 64
	bulkPace = 2 * time.Millisecond
)

// burst is the time reserved for urgent records and routes.
type burst struct {
	end   time.Time
	used  time.Duration // of burstMax; recovers while nothing is urgent
	paced time.Time     // earliest time for the next non-urgent record
}

// add reserves time for n more records.
func (r *burst) add(now time.Time, n int) {
	if free := now.Sub(r.end); free > 0 {
		r.end, r.used = now, max(r.used-free, 0)
	}
	more := min(time.Duration(n)*burstEach, burstMax-r.used)
	r.end, r.used = r.end.Add(more), r.used+more
}

// over returns when the next non-urgent record may be originated.
func (r *burst) over() time.Time {
	if r.paced.After(r.end) {
		return r.paced
	}
	return r.end
}

// goes notes that a non-urgent record is originated; left is the length of the queue.
func (r *burst) goes(now time.Time, left int) {
	if left > bulk {
		r.paced = now.Add(bulkPace)
	}
}
