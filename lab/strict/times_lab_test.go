//go:build lab

package strict

import (
	"errors"
	"flag"
	"slices"
	"strings"
	"testing"
	"time"

	"srr/lab/ledger"
)

// times is 0 in `make lab`, where these tests would take too long.
var times = flag.Int("times", 0, "how often the long tests do what they do; 0: they are skipped")

func needTimes(t *testing.T) {
	if *times == 0 {
		t.Skip("it takes long: make lab-strict")
	}
}

// TestPowerOff: another server starts after 1.05 leases and two round trips to the witness.
func TestPowerOff(t *testing.T) {
	needTimes(t)
	for _, c := range []struct {
		name    string
		options Options
		limit   time.Duration
	}{
		{"stop-time 5s", Options{StopTime: 5 * time.Second}, 10 * time.Second}, // a lease of 9 s
		{"lease 10s", Options{Lease: 10 * time.Second}, 11 * time.Second},
		{"lease 3s", Options{Lease: 3 * time.Second}, 3700 * time.Millisecond},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFixture(t, c.options)
			var took []time.Duration
			for range *times {
				f.Must(errors.Join(f.Lab.WaitReady(f.Ctx), f.Settled(f.Ctx)))
				holder := f.Holder(f.Ctx, Strict)
				since := ledger.Now()
				f.Must(f.Lab.PowerOff(holder))
				h, err := f.Elsewhere(f.Ctx, Strict, holder)
				f.Must(errors.Join(err, f.Lab.PowerOn(holder)))
				took = append(took, h.Last().First-since)
				if h.Overlaps() > 0 {
					t.Fatalf("it ran twice: %s", h)
				}
			}
			summary(t, "from the loss of power to the call of start elsewhere", took)
			if longest := slices.Max(took); longest > c.limit {
				t.Errorf("%v, more than %v", longest, c.limit)
			}
		})
	}
}

// TestMove: a planned move takes hardly longer than that of a service that is not strict.
func TestMove(t *testing.T) {
	needTimes(t)
	f := newFixture(t, Options{})
	took := map[string][]time.Duration{}
	for i := range 2 * *times {
		// Alternately, so that both see the same load.
		for _, service := range []string{Strict, Convergent} {
			holder := []string{first, second}[i%2]
			since := ledger.Now()
			f.Must(f.Move(f.Ctx, service, other(holder)))
			h, err := f.Elsewhere(f.Ctx, service, holder)
			f.Must(errors.Join(err, f.Settled(f.Ctx)))
			took[service] = append(took[service], h.Last().First-since)
			time.Sleep(1200 * time.Millisecond) // a withdrawn address is not announced again at once
		}
	}
	more := summary(t, "from the command to the call of start elsewhere, strict", took[Strict]) - summary(t, "the same, not strict", took[Convergent])
	if more > 60*time.Millisecond {
		t.Errorf("%v more, want 60 ms at most", more)
	}
}

// summary logs all, and returns the median.
func summary(t *testing.T, what string, all []time.Duration) time.Duration {
	t.Helper()
	sorted := slices.Sorted(slices.Values(all))
	text := make([]string, len(all))
	for i, d := range sorted {
		text[i] = d.Round(time.Millisecond).String()
	}
	median := sorted[len(sorted)/2]
	t.Logf("%s: median %v of %s", what, median.Round(time.Millisecond), strings.Join(text, " "))
	return median
}
