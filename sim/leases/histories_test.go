package leases

import (
	"maps"
	"testing"
)

// twoHistories plays a story in which both servers continue alone, and then meet. It returns when they have settled.
func twoHistories(t *testing.T, seed uint64, story func(w *world, a, b *host) []func()) (w *world, a, b *host) {
	w, a, b = calmPair(seed)
	clear(w.truth.units) // exclusion does not hold here
	w.witness.restored = true
	w.inSteps(story(w, a, b)...)
	if v := w.play(); v != nil {
		t.Fatalf("seed %d: %v", seed, v)
	}
	if set := a.disk.head.Set; len(set.Members) != 2 || set.Version != b.disk.head.Set.Version {
		t.Errorf("seed %d: the sets are %+v and %+v, want one pair", seed, set, b.disk.head.Set)
	}
	return w, a, b
}

func TestRestoredStorageIsNoticed(t *testing.T) {
	for seed := range uint64(6) {
		w, a, b := twoHistories(t, seed, func(w *world, a, b *host) []func() {
			device := w.witness.devices[witnessDevices[0]]
			var snapshot map[int][]byte
			restore := func() {
				a.powerOff()
				device.blocks = snapshot
				b.powerOn()
			}
			return []func(){func() { snapshot = maps.Clone(device.blocks) }, b.powerOff, restore, a.powerOn}
		})
		if h := w.witness.rivals[a.index]; !h.Survives {
			t.Errorf("seed %d: the first server has found %+v, want it to survive a tie", seed, h)
		}
		if h := w.witness.rivals[b.index]; h.Survives {
			t.Errorf("seed %d: the second server has found %+v, want it to yield", seed, h)
		}
	}
}

func TestRestoredWinnerIsNoticed(t *testing.T) {
	for seed := range uint64(6) {
		w, _, b := twoHistories(t, seed, func(_ *world, a, b *host) []func() {
			reunite := func() {
				a.old = a.disk.copy()
				b.powerOn()
			}
			restore := func() {
				a.powerOff()
				a.disk = a.old.copy()
				if seed%2 == 0 { // within the patience of its peer
					a.powerOn()
				}
			}
			return []func(){b.powerOff, reunite, restore, a.powerOn}
		})
		if h := w.witness.rivals[b.index]; !h.Survives && firstVoterIsKept(w) {
			t.Errorf("seed %d: the server with the later set has found %+v, want it to survive", seed, h)
		}
	}
}

// firstVoterIsKept is false if the first voter has noticed the restore by its write count, and has been replaced.
func firstVoterIsKept(w *world) bool {
	return w.hosts[0].disk.head.StorageID == w.hosts[0].old.head.StorageID
}

// TestCopyOutlastsRestart: both servers would win on their own copies, and have found that before they restart.
func TestCopyOutlastsRestart(t *testing.T) {
	for seed := range uint64(3) {
		w := newWorld(seed, nil)
		w.useWitness()
		w.planClone()
		w.at(10*length, func() {
			for _, h := range w.hosts[:2] {
				h.kill()
				h.start()
			}
		})
		if v := w.play(); v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
		if len(w.witness.winners) > 0 {
			t.Errorf("seed %d: the winners are %v, want none", seed, w.witness.winners)
		}
	}
}
