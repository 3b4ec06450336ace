package timerheap

import (
	"math"
	"testing"
	"time"
)

func TestWatchReturnsEarliestFutureTime(t *testing.T) {
	const never = time.Duration(math.MaxInt64)
	for name, c := range map[string]struct {
		asked []time.Duration
		want  time.Duration
	}{
		"no question":      {nil, never},
		"past and present": {[]time.Duration{3, 10}, never},
		"future":           {[]time.Duration{30, 3, 11, 20}, 11},
	} {
		var clock Clock
		clock.Set(10)
		clock.Watch(func() { clock.Before(12) }) // an earlier decision must leave no trace
		got := clock.Watch(func() {
			clock.Age(15)
			for _, at := range c.asked {
				clock.Before(at)
			}
		})
		if got != c.want {
			t.Errorf("%s: the decision is due again at %d, want %d", name, got, c.want)
		}
	}
}
