package server

import (
	"runtime/metrics"
	"testing"
)

func TestCoresFollowLoad(t *testing.T) {
	for _, c := range []struct {
		now     int
		load    float64
		blocked uint64
		want    int
	}{
		{1, 0, 0, 1},
		{1, 0.6, 1, 1},
		{1, 0.95, 0, 2},
		{1, 0.1, 32, 2},
		{2, 0.95, 0, 2},
		{2, 0.3, 0, 1},
		{4, 3.9, 0, 6},
	} {
		if got := coresFor(c.now, 6, c.load, c.blocked); got != c.want {
			t.Errorf("%+v: %d", c, got)
		}
	}
	sample := []metrics.Sample{{Name: blockedMetric}}
	metrics.Read(sample)
	if sample[0].Value.Kind() != metrics.KindUint64 {
		t.Error("the runtime does not count goroutines in system calls")
	}
}
