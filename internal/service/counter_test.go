package service

import (
	"testing"
	"time"
)

// checkThrough checks a healthy service for two minutes. A check that overlaps the stall times out, even if the stall
// ends first, as with a lost datagram. It returns when the first result other than up was reported, or 0.
func checkThrough(t Thresholds, interval, timeout, from, until time.Duration) time.Duration {
	var c Counter
	for now := time.Duration(0); now < 2*time.Minute; {
		s := Sample{Health: Up, Began: now, Ended: now + timeout/2}
		if s.Ended >= from && now < until {
			s = Sample{Health: Down, TimedOut: true, Began: now, Ended: now + timeout}
		}
		v := c.Count(t, s)
		if !v.Tolerated && v.Last != Up {
			return s.Ended
		}
		now = s.Ended + interval
		if v.RetryAt != 0 {
			now = min(now, max(v.RetryAt, s.Ended))
		}
	}
	return 0
}

func TestStallWithinToleranceIsNeverReported(t *testing.T) {
	const tolerance = 5 * time.Second
	for _, interval := range []time.Duration{100 * time.Millisecond, time.Second, 10 * time.Second} {
		for _, timeout := range []time.Duration{10 * time.Millisecond, time.Second, 8 * time.Second} {
			for from := 20 * time.Second; from < 40*time.Second; from += 130 * time.Millisecond {
				th := Thresholds{Fall: 1, Tolerance: tolerance}
				if at := checkThrough(th, interval, timeout, from, from+tolerance); at != 0 {
					t.Fatalf("interval %v, timeout %v: a stall from %v was reported at %v", interval, timeout, from, at)
				}
				at := checkThrough(th, interval, timeout, from, time.Hour)
				if latest := from + interval + tolerance + 3*timeout; at == 0 || at > latest {
					t.Fatalf("interval %v, timeout %v: a hang from %v was reported at %v, want by %v", interval, timeout, from, at, latest)
				}
			}
		}
	}
}

func TestToleranceDoesNotDelayAnswers(t *testing.T) {
	var c Counter
	if v := c.Count(Thresholds{Tolerance: time.Minute}, Sample{Health: Down}); v.Health != Down || v.Tolerated || v.Slow {
		t.Errorf("a refused connection: %+v", v)
	}
}

func TestSlowNeedsFallTimeouts(t *testing.T) {
	var c Counter
	for k, timedOut := range []bool{false, false, true, true} {
		if v := c.Count(Thresholds{Fall: 2}, Sample{Health: Down, TimedOut: timedOut}); v.Slow != (k == 3) {
			t.Errorf("result %d: %+v", k, v)
		}
	}
}
