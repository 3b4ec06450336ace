//go:build lab

package strict

import (
	"errors"
	"flag"
	"math/rand/v2"
	"testing"
	"time"
)

var seed = flag.Uint64("seed", 0, "of TestStorm; 0: any")

// TestStorm injects and repairs faults at random, several at once, without waiting. The service must not run twice, and
// must run after the last repair. A seed fixes the order of the faults, but not their timing.
func TestStorm(t *testing.T) {
	needTimes(t)
	if *seed == 0 {
		*seed = rand.Uint64()
	}
	t.Logf("-seed %d", *seed)
	dice := rand.New(rand.NewPCG(*seed, 0))
	f := newFixture(t, Options{Lease: 2 * time.Second})
	type fault struct {
		name        string
		begin, mend func(f *fixture, host string) error
	}
	off := fault{"power off", (*fixture).powerOff, (*fixture).powerOn}
	faults := []fault{off, {"cut", (*fixture).cut, (*fixture).join}, {"deaf", (*fixture).dropIngress, (*fixture).passIngress}, {"srrd frozen", (*fixture).freeze, (*fixture).thaw}}
	broken := map[string]*fault{}
	for range 10 * *times {
		host := []string{first, second, witness}[dice.IntN(3)]
		next, pause := faults[dice.IntN(len(faults))], time.Duration(dice.Int64N(int64(3*time.Second)))
		var err error
		switch now := broken[host]; {
		case now != nil:
			t.Logf("%s: the end of %s", host, now.name)
			err = now.mend(f, host)
			delete(broken, host)
		case len(broken) < 2:
			t.Logf("%s: %s", host, next.name)
			err = next.begin(f, host)
			broken[host] = &next
		}
		f.Must(err)
		time.Sleep(pause)
	}
	for host, now := range broken {
		f.Must(now.mend(f, host))
	}
	f.Must(errors.Join(f.Lab.WaitReady(f.Ctx), f.Settled(f.Ctx)))
	h, err := f.History(Strict)
	f.Must(err)
	if h.Overlaps() > 0 {
		t.Errorf("it ran twice %d times", h.Overlaps())
	}
	t.Logf("%d times without a holder, for %v at most: %s", len(h)-1, h.LongestGap(), h)
}
