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
	end    time.Time
	length time.Duration // of all its parts; the next burst begins no sooner than as long after its end
	paced  time.Time     // of the others, none before
}

// add makes room for n more, from now on: an earlier record that is long gone has used none of it.
func (r *burst) add(now time.Time, n int) {
	if !now.Before(r.end.Add(r.length)) {
		r.length = 0
	}
	if more := min(time.Duration(n)*burstEach, burstMax-r.length); more > 0 {
		r.end, r.length = later(r.end, now).Add(more), r.length+more
	}
}

// over is when the next record may go that nobody waits for.
func (r *burst) over() time.Time { return later(r.end, r.paced) }

// goes notes that such a record goes, and how many of all are left.
func (r *burst) goes(now time.Time, left int) {
	if left > bulk {
		r.paced = now.Add(bulkPace)
	}
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
