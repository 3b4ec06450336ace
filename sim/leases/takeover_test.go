package leases

import (
	"testing"
	"time"
)

// TestTakeover bounds the outage after the holder loses power: the voters' reservation, on clocks that are 2 % slow,
// plus two round trips.
func TestTakeover(t *testing.T) {
	const most = length*105/100*100/98 + 50*time.Millisecond
	for seed := range uint64(20) {
		w := newWorld(seed, nil)
		w.calm, w.ends = true, watched+3*length
		u := &unit{services: []string{"one"}, hosts: []int{0, 1}}
		w.truth.units["one"] = u
		w.at(0, func() { w.changeVoters(0, 0, 1, 2) })
		w.at(w.ends-1, w.settle)
		var off, on time.Duration
		w.at(watched+w.between(0, length), func() {
			for _, h := range w.hosts {
				if u.active(h) {
					h.powerOff()
					off = w.now()
				}
			}
		})
		w.after = func() {
			if off > 0 && on == 0 && w.holder(u).epochs != nil {
				on = w.now()
			}
		}
		if v := w.play(); v != nil {
			t.Fatalf("seed %d: %v", seed, v)
		}
		if on-off > most || on-off < length/2 {
			t.Errorf("seed %d: taken over after %v, want at most %v", seed, on-off, most)
		}
	}
}
