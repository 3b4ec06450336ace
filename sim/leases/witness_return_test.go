package leases

import (
	"testing"
	"time"

	"srr/internal/lease"
)

// calmPair returns two servers with a storage witness and one unit, without other hosts or faults. The run ends after 30 leases.
func calmPair(seed uint64) (w *world, a, b *host) {
	w = newWorld(seed, nil)
	w.useWitness()
	w.calm = true
	w.kind = surviving
	w.ends = 30 * length
	w.truth.units["one"] = &unit{services: []string{"one"}, hosts: []int{0, 1}}
	for _, h := range w.hosts[2:] {
		h.lost = true
	}
	w.operate(w.hosts[0])
	return w, w.hosts[0], w.hosts[1]
}

// inSteps schedules one action every three leases.
func (w *world) inSteps(steps ...func()) {
	for i, step := range steps {
		w.at(time.Duration(i+1)*3*length, step)
	}
}

func partition(a, b *host) { a.cut[b.index], b.cut[a.index] = true, true }

// TestRestoredServerDoesNotRace: a server returns from a snapshot of a set whose race it has won, and cannot reach its
// peer, which has the later records.
func TestRestoredServerDoesNotRace(t *testing.T) {
	for seed := range uint64(6) {
		w, a, b := calmPair(seed)
		restore := func() {
			b.disk = b.old.copy()
			partition(a, b)
			if seed%2 == 0 {
				a.powerOff()
			}
			b.powerOn()
		}
		w.inSteps(func() { b.old = b.disk.copy() }, a.powerOff, a.powerOn, b.powerOff, restore)
		if v := w.play(); v != nil || b.disk.head.Set.Alone() != "" || len(w.witness.winners) != 2 {
			t.Errorf("seed %d: %v; alone: %q; winners %v", seed, v, b.disk.head.Set.Alone(), w.witness.winners)
		}
	}
}

// TestNoRecoveryBesideALivePeer: the loser of a partition sees on the storage that the winner is not lost.
func TestNoRecoveryBesideALivePeer(t *testing.T) {
	for seed := range uint64(3) {
		w, a, b := calmPair(seed)
		var winner, loser *host
		var refusals []error
		split := func() {
			winner, loser = a, b
			if b.disk.head.Set.Alone() != "" {
				winner, loser = b, a
			}
		}
		check := func() {
			_, err := loser.proposer.CheckRecovery(loser.clock(), []lease.Member{loser.member()})
			refusals = append(refusals, err)
		}
		w.inSteps(func() { partition(a, b) }, split, check, func() { winner.powerOff() }, check, func() { winner.wipe() }, func() { winner.powerOn() }, check)
		if v := w.play(); v != nil || refusals[0] == nil || refusals[1] != nil || refusals[2] != nil {
			t.Errorf("seed %d: %v; refusals while the winner runs, is off, and has lost its state: %v", seed, v, refusals)
		}
	}
}

// TestVoterOfAnotherQuorumIsNotReadmitted: the peer of a server that was thought lost has become a voter of a new quorum.
// The readmission would discard its records.
func TestVoterOfAnotherQuorumIsNotReadmitted(t *testing.T) {
	w, a, b := calmPair(0)
	clear(w.truth.units)
	rebuild := func() {
		clear(w.witness.sets) // the new quorum numbers its own sets
		b.wipe()
		for _, h := range w.hosts[1:4] {
			h.file = []lease.Member{b.member(), w.hosts[2].member(), w.hosts[3].member()}
			h.lost = false
			h.powerOn()
		}
		w.operate(b)
	}
	w.inSteps(b.powerOff, a.powerOff, rebuild, func() {}, a.powerOn)
	if v := w.play(); v != nil || len(b.disk.head.Set.Members) != 3 {
		t.Errorf("%v; the voters of %s are %v", v, b.name, names(b.disk.head.Set.Listed()))
	}
}
