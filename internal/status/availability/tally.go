package availability

import (
	"time"

	"srr/internal/api"
)

const (
	// maxGap is the longest interval between samples that is counted. Snapshots come at least every two seconds, so a
	// longer gap means that the host was suspended or hung.
	maxGap = 10 * time.Second
	// maxServices bounds the number of counted services, because their names come from other nodes.
	maxServices = 5000
)

// tally holds the sums of one day. A service keeps its Kind from one sample to the next. It reads no clock.
type tally struct {
	day  string
	sums map[string]*Sum

	sampled    bool
	last       time.Duration
	now        map[string]Kind
	classified *api.Service // first service of the last classified snapshot; an unchanged snapshot shares the slice
}

func newTally(day string) *tally { return &tally{day: day, sums: map[string]*Sum{}} }

// sample counts the time up to now, which must be monotonic.
func (t *tally) sample(now time.Duration, s *api.Snapshot) {
	if span := now - t.last; t.sampled && span > 0 && span <= maxGap {
		for name, k := range t.now {
			t.of(name)[k] += span.Seconds()
		}
	}
	t.sampled, t.last = true, now
	if len(s.Services) > 0 && &s.Services[0] == t.classified {
		return
	}
	t.now, t.classified = classify(s), nil
	if len(s.Services) > 0 {
		t.classified = &s.Services[0]
	}
	if len(t.now) > maxServices {
		t.now = nil
	}
}

func (t *tally) of(name string) *Sum {
	if t.sums[name] == nil {
		if len(t.sums) >= 2*maxServices {
			return new(Sum)
		}
		t.sums[name] = new(Sum)
	}
	return t.sums[name]
}

// next begins another day where this one ends.
func (t *tally) next(day string) *tally {
	n := newTally(day)
	n.sampled, n.last, n.now = t.sampled, t.last, t.now
	return n
}
