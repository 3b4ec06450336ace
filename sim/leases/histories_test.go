package leases

import (
	"maps"
	"testing"

	"srr/internal/lease"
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

// claim lets a host ask for the lease of a service, which no unit of the world has.
func (h *host) claim(service string) (c *lease.Claim) {
	h.process(h.life, func() { c = h.proposer.Claim(h.clock(), lease.ClaimSpec{Services: []string{service}, Length: length}) })
	return c
}

// TestMergeEndsLeases: a lease continues only if its holder belongs to the surviving history, and the other one has not
// reached its epoch. A replica or other storage would reject it otherwise.
func TestMergeEndsLeases(t *testing.T) {
	for seed := range uint64(6) {
		var kept, equal, lower, loser, third *lease.Claim
		twoHistories(t, seed, func(w *world, a, b *host) []func() {
			device, other := w.witness.devices[witnessDevices[0]], w.hosts[3]
			var snapshot map[int][]byte
			var earlier *lease.Claim
			split := func() {
				snapshot = maps.Clone(device.blocks)
				kept = a.claim("kept")
				partition(a, b)
				partition(a, other)
				w.witness.down[b.index] = w.now() + 3*length
			}
			restore := func() {
				device.blocks = snapshot
				other.lost = false
				other.powerOn()
				earlier = b.claim("lower")
			}
			release := func() { b.process(b.life, func() { earlier.Release(b.clock()) }) }
			run := func() {
				equal = a.claim("equal")
				lower = a.claim("lower")
				loser = b.claim("equal")
				third = other.claim("third")
				b.claim("lower")
			}
			meet := func() {
				if !third.Held(other.clock()) || !loser.Held(b.clock()) || !equal.Held(a.clock()) {
					t.Fatalf("seed %d: a lease is missing, want both histories to grant theirs", seed)
				}
				clear(a.cut)
				clear(b.cut)
				clear(other.cut)
			}
			return []func(){split, restore, release, run, meet}
		})
		if kept.End() != lease.NotOver {
			t.Errorf("seed %d: a lease that only the survivor has granted has ended: %s", seed, kept.End())
		}
		for name, c := range map[string]*lease.Claim{"equal epoch": equal, "lower epoch": lower, "other server": loser, "third server": third} {
			if c.End() != lease.Overtaken {
				t.Errorf("seed %d, %s: the end of the lease is %q, want %q", seed, name, c.End(), lease.Overtaken)
			}
		}
	}
}

// TestRivalWithEarlierState: the server of the snapshot has a StorageID that its peer no longer knows.
func TestRivalWithEarlierState(t *testing.T) {
	for seed := range uint64(3) {
		w, _, b := twoHistories(t, seed, func(_ *world, a, b *host) []func() {
			reunite := func() {
				a.old = a.disk.copy()
				b.powerOn()
			}
			reinstall := func() {
				a.powerOff()
				a.wipe()
				a.powerOn()
			}
			restore := func() {
				a.powerOff()
				a.disk = a.old.copy()
				a.powerOn()
			}
			return []func(){b.powerOff, reunite, reinstall, restore}
		})
		if h := w.witness.rivals[b.index]; !h.Survives {
			t.Errorf("seed %d: the server with the later set has found %+v, want it to survive", seed, h)
		}
	}
}

// TestRivalInAPair: a restored server wins the race for a set that an ordinary change has ended. Its peer returns in
// the successor, which has the same version, and never races.
func TestRivalInAPair(t *testing.T) {
	for seed := range uint64(4) {
		var restored *host
		w, _, _ := twoHistories(t, seed, func(w *world, _, _ *host) []func() {
			restored = w.hosts[seed%2]
			peer := w.hosts[1-seed%2]
			change := func() {
				restored.old = restored.disk.copy()
				set := peer.proposer.Set()
				peer.process(peer.life, func() { _ = peer.proposer.Change(peer.clock(), set.Listed()) })
			}
			restore := func() {
				peer.powerOff()
				restored.powerOff()
				restored.disk = restored.old.copy()
			}
			return []func(){change, restore, restored.powerOn, peer.powerOn}
		})
		if h := w.witness.rivals[restored.index]; !h.Survives {
			t.Errorf("seed %d: the server that votes alone has found %+v, want it to survive", seed, h)
		}
	}
}

// shutDown powers a server off after it has handed its vote over.
func (h *host) shutDown() {
	h.process(h.life, func() { h.proposer.HandOverVote(h.clock()) })
	h.world.at(h.world.now()+length/4, h.powerOff)
}

// TestRestoredAfterHandOver: no bid shows the restored server that its peer has continued alone.
func TestRestoredAfterHandOver(t *testing.T) {
	for seed := range uint64(4) {
		w, a, b := calmPair(seed)
		stop := func() {
			b.old = b.disk.copy()
			b.shutDown()
		}
		restore := func() {
			b.disk = b.old.copy()
			partition(a, b)
			b.powerOn()
		}
		w.inSteps(stop, restore)
		if v := w.play(); v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
		if alone := b.disk.head.Set.Alone(); alone != "" {
			t.Errorf("seed %d: %s votes alone on the restored server, want it not to race", seed, alone)
		}
	}
}

// TestCopyOutlastsShutdown: the servers stop in order, start again, and lose their link before they could find the copy anew.
func TestCopyOutlastsShutdown(t *testing.T) {
	for seed := range uint64(3) {
		w, a, b := calmPair(seed)
		clone := func() {
			d := w.witness.devices[witnessDevices[0]]
			w.witness.clone = &witnessDevice{id: d.id, blocks: maps.Clone(d.blocks), shown: map[int][]byte{}}
		}
		start := func() {
			a.powerOn()
			b.powerOn()
			w.at(w.now()+length/2, func() { partition(a, b) })
		}
		w.inSteps(clone, func() {}, a.shutDown, b.powerOff, start)
		if v := w.play(); v != nil {
			t.Errorf("seed %d: %v", seed, v)
		}
		if len(w.witness.winners) > 0 {
			t.Errorf("seed %d: the winners are %v, want none", seed, w.witness.winners)
		}
	}
}
