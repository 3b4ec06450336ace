package opaque

import (
	"testing"
	"time"
)

// What nobody waits for never waits for longer than half of the time.
func TestBurst(t *testing.T) {
	start := time.Unix(1000, 0)
	var r burst
	if !r.over().Before(start) {
		t.Error("a burst without records")
	}
	r.add(start, 1)
	if got := r.over().Sub(start); got != burstEach {
		t.Errorf("one record keeps others waiting for %s", got)
	}
	now := start
	var waits, goes time.Duration
	for range 100_000 { // one a millisecond, without an end
		r.add(now, 1)
		if now.Before(r.over()) {
			waits += time.Millisecond
		} else {
			goes += time.Millisecond
		}
		now = now.Add(time.Millisecond)
	}
	if waits > goes || goes > 2*waits {
		t.Errorf("waits for %s of %s", waits, waits+goes)
	}
}

// A node is lost soon after the last record, such as the one for its return.
func TestBurstAfterAnEarlierRecord(t *testing.T) {
	start := time.Unix(1000, 0)
	for _, gap := range []time.Duration{burstEach, 500 * time.Millisecond, 1900 * time.Millisecond, time.Hour} {
		var r burst
		r.add(start, 1)
		now := start.Add(gap)
		r.add(now, 100)
		if got := r.over().Sub(now); got != 100*burstEach {
			t.Errorf("%s later, 100 routes have the routers for %s", gap, got)
		}
	}
}

// A bulk goes slowly, so that others can come in between; a few go at once.
func TestBulkIsPaced(t *testing.T) {
	start := time.Unix(1000, 0)
	var r burst
	r.goes(start, bulk)
	if r.over().After(start) {
		t.Error("the last ones are paced")
	}
	r.goes(start, bulk+1)
	if got := r.over().Sub(start); got != bulkPace {
		t.Errorf("the next goes after %s", got)
	}
}
