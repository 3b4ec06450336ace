package opaque

import (
	"testing"
	"time"
)

// Non-urgent records are delayed for at most half of the time.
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
	if waits > goes+burstMax || goes > 2*waits {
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

// A bulk of records is paced, so that others can overtake it; a few go at once.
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

// Single records do not keep a burst that is long over from being forgotten.
func TestBurstLongAfterALargeOne(t *testing.T) {
	now := time.Unix(1000, 0)
	var r burst
	r.add(now, 900)
	now = r.over()
	for range 75 { // a minute
		now = now.Add(800 * time.Millisecond)
		r.add(now, 1)
	}
	now = now.Add(800 * time.Millisecond)
	r.add(now, 500)
	if got := r.over().Sub(now); got != 500*burstEach {
		t.Errorf("500 routes have the routers for %s", got)
	}
}

// Whatever arrives when, no delay exceeds burstMax, and the delays total at most half of the time.
func TestBurstBounds(t *testing.T) {
	for _, n := range []int{1, 3, 65, 400, 999, 5000} {
		for _, every := range []int{1, 2, 7, 130, 799, 1000, 1999, 2000} {
			now := time.Unix(1000, 0)
			var r burst
			var row, all time.Duration
			const steps = 30_000
			for k := range steps {
				if k%every == 0 {
					r.add(now, n)
				}
				row += time.Millisecond
				if now.Before(r.over()) {
					all += time.Millisecond
				} else {
					row = 0
				}
				if row > burstMax {
					t.Fatalf("%d every %d ms: waits for %s in a row", n, every, row)
				}
				now = now.Add(time.Millisecond)
			}
			if all > steps*time.Millisecond/2+burstMax/2 {
				t.Errorf("%d every %d ms: waits for %s", n, every, all)
			}
		}
	}
}
