package enforcer

import (
	"math/rand/v2"
	"testing"
	"time"

	"srr/internal/lease"
)

// until are the deadlines of a lease of 10 s that was last renewed at a time.
func until(sent time.Duration) lease.Deadlines {
	return lease.Deadlines{Stop: sent + 5*time.Second, Kill: sent + 8500*time.Millisecond, Reset: sent + 9500*time.Millisecond, End: sent + 10*time.Second}
}

func TestStep(t *testing.T) {
	held, stops := until(100*time.Second), until(100*time.Second)
	stops.Stop = stops.Kill // srrd stops it
	for _, c := range []struct {
		name  string
		at    lease.Deadlines
		now   time.Duration
		want  Step
		again time.Duration
	}{
		{"no lease", lease.Deadlines{}, 200 * time.Second, Nothing, never},
		{"renewed", held, 101 * time.Second, Nothing, held.Stop + stopGrace},
		{"srrd is about to stop it", held, held.Stop, Nothing, held.Stop + stopGrace},
		{"srrd has not stopped it", held, held.Stop + stopGrace, Stopped, held.Kill},
		{"just in time", held, held.Kill - 1, Stopped, held.Kill},
		{"too late", held, held.Kill, Killed, never},
		{"long ago", held, held.End + time.Hour, Killed, never},
		{"srrd stops it", stops, stops.Kill - 1, Nothing, stops.Kill},
		{"srrd has not finished", stops, stops.Kill, Killed, never},
	} {
		if got, again := step(c.at, c.now), next(c.at, c.now); got != c.want || again != c.again {
			t.Errorf("%s: step %d, again %v; want %d, %v", c.name, got, again, c.want, c.again)
		}
	}
}

// TestAdvance: however srrd moves the deadlines, an enforcer that checks at the returned times acts at once: on each
// expired unit, once per expiry, and on no other.
func TestAdvance(t *testing.T) {
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		now := time.Hour
		at := make([]lease.Deadlines, 1+r.IntN(4))
		stops := make([]int, len(at)) // since the deadlines were last in the future
		var l list
		for i := range at {
			l = append(l, &guarded{deadlines: func() lease.Deadlines { return at[i] }})
		}
		for range 200 {
			stopped, again := l.advance(now)
			for _, g := range stopped {
				for i := range l {
					if l[i] == g {
						stops[i]++
					}
				}
			}
			for i, g := range l {
				want := step(at[i], now)
				if g.Done != want || (want > Nothing) != (stops[i] == 1) {
					t.Fatalf("seed %d: at %v with %+v: step %d, stopped %d times", seed, now, at[i], g.Done, stops[i])
				}
				if want == Nothing {
					stops[i] = 0
				}
				if n := next(at[i], now); n <= now || n < again {
					t.Fatalf("seed %d: at %v with %+v it is looked again at %v", seed, now, at[i], again)
				}
			}
			now = min(again, now+time.Duration(r.IntN(int(2*time.Second)))) // an unrelated request wakes it
			switch i := r.IntN(len(at)); r.IntN(8) {
			case 0:
				at[i] = lease.Deadlines{}
			case 1, 2, 3:
				at[i] = until(now - time.Duration(r.IntN(int(3*time.Second))))
			}
			for i := range at { // srrd has moved it between two checks
				if step(at[i], now) == Nothing {
					stops[i] = 0
				}
			}
		}
	}
}

// TestOver: an enforcer exits only when no process can reappear.
func TestOver(t *testing.T) {
	at := until(100 * time.Second)
	g := &guarded{deadlines: func() lease.Deadlines { return at }}
	for _, c := range []struct {
		now, seen time.Duration
		done      Step
		want      bool
	}{
		{101 * time.Second, 0, Nothing, false},
		{at.End, at.Kill, Killed, false},
		{at.End + settleTime, at.Kill, Killed, true},
		{at.End + settleTime, at.End + time.Second, Killed, false}, // a process reappeared
		{at.End + settleTime, 0, Stopped, false},                   // the kill has not run yet
	} {
		g.seen, g.Done = c.seen, c.done
		if got := (list{g}).over(c.now); got != c.want {
			t.Errorf("%+v: %t", c, got)
		}
	}
	at = lease.Deadlines{}
	g.Done = Nothing
	if !(list{g}).over(0) {
		t.Error("a unit without a lease needs an enforcer")
	}
}
