package leases

import (
	"testing"
	"time"

	"srr/internal/base/seedtest"
	"srr/internal/lease"
)

// TestFencingSchedules: with any faults and devices, leases are exclusive and end early only after a proof, and neither
// a renewing node nor two nodes mutually are fenced.
func TestFencingSchedules(t *testing.T) {
	attempts, shortened := 0, 0
	for seed := *from; seed < *from+seedtest.Count(max(*seeds/10, 10)); seed++ {
		w := newWorld(seed, nil)
		w.planFencing()
		if v := w.play(); v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
		attempts, shortened = attempts+len(w.fencing.attempts), shortened+w.fencing.shortened
	}
	t.Logf("%d attempts, %d leases ended early", attempts, shortened)
	fencesOften := attempts >= 5 && shortened >= 5
	if !fencesOften && !testing.Short() {
		t.Error("the schedules hardly use fencing")
	}
}

// TestFencedTakeover: a holder is cut off, and different nodes wait for its two units. With a working device, one of
// them runs the agent, and both start right after the proof. Otherwise both start when the lease has ended.
func TestFencedTakeover(t *testing.T) {
	for device := range behaviors {
		w := newWorld(uint64(device), nil)
		w.commission()
		f, holder, cut := w.fencing, w.hosts[3], commissioned+2*length
		if device == wrongHost {
			f.devices[3] = device
		}
		w.at(commissioned-length, func() { // only the holder is left to take the units
			for _, name := range w.truth.names() {
				w.truth.units[name].hosts = []int{3}
			}
			w.updateWants(0, 1, 4)
		})
		w.at(cut-length/2, func() {
			w.truth.units["one"].hosts, w.truth.units["pair"].hosts = []int{0, 1, 3}, []int{3, 4}
			w.updateWants(0, 1, 4)
		})
		w.at(cut, func() {
			f.devices[3], f.attempts, f.shortened = device, nil, 0
			for name, g := range f.granted {
				if g.host != holder {
					t.Fatalf("behavior %d: %s runs on %s", device, name, g.host.name)
				}
			}
			w.isolate(holder, true, true)
		})
		w.at(cut+2*length, func() {
			for name, g := range f.granted {
				from, to := cut+length*9/10, cut+length*11/10+50*time.Millisecond
				if f.proven[3] > cut && f.shortened > 0 {
					from, to = f.proven[3], f.proven[3]+150*time.Millisecond
				}
				if device != slow && (g.from < from || g.from > to) {
					t.Errorf("behavior %d: %s starts at %v, want %v to %v", device, name, g.from, from, to)
				}
			}
			if device == works && (len(f.attempts) != 1 || f.shortened != 2) {
				t.Errorf("%d attempts end %d leases, want 1 and 2", len(f.attempts), f.shortened)
			}
			w.ends = w.now()
		})
		w.at(cut+2*length-1, w.settle)
		if v := w.play(); v != nil {
			t.Errorf("behavior %d: %v", device, v)
		}
	}
}

// updateWants stops the units that the hosts may no longer run, and makes them want the others.
func (w *world) updateWants(hosts ...int) {
	for _, i := range hosts {
		h := w.hosts[i]
		wants := map[string]lease.Want{}
		for name, u := range w.truth.units {
			if u.wants(h) {
				wants[name] = lease.Want{Services: u.services, Free: true}
			} else if u.active(h) {
				u.runs[i], w.fencing.granted[name] = running{}, grant{}
			}
		}
		h.process(h.life, func() { h.fencer.manager.Set(h.clock(), wants) })
	}
}
