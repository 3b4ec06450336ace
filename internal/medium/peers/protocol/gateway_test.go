package protocol

import (
	"slices"
	"testing"
	"time"

	"srr/internal/base/seedtest"
)

// TestIsolatedNodeLosesAllPeersAtOnce: a node that still counted one peer would take over the services of the others.
func TestIsolatedNodeLosesAllPeersAtOnce(t *testing.T) {
	for seed := range seedtest.Count(uint64(40)) {
		tolerance := []time.Duration{0, 2 * time.Second, 3 * time.Second, 5 * time.Second}[seed%4]
		w := newTolerantWorld(t, seed, 3+int(seed%3), tolerance)
		a := w.hosts[0]
		a.blocked[theRoute] = true
		if hasNoGateway := w.random.IntN(2) == 0; hasNoGateway {
			w.run(2*gatewayTimeout + tolerance)
		}
		for _, peer := range w.hosts[1:] { // Their last heartbeats arrive at different times.
			a.blocked[peer.id] = true
			peer.blocked[a.id] = true
			w.run(w.between(0, interval/4))
		}
		w.run(tolerance + 2*Patience)
		first := a.losses[w.hosts[1].id]
		if len(first) != 1 {
			t.Fatalf("seed %d: the first peer is lost at %v, want once", seed, first)
		}
		for _, peer := range w.hosts[2:] {
			if got := a.losses[peer.id]; !slices.Equal(got, first) {
				t.Errorf("seed %d: %s is lost at %v, want it with the first peer at %v", seed, peer.id, got, first)
			}
		}
	}
}

// TestSecondFailureDelaysNoLoss: while the gateway responds, the wait for a host does not depend on the other hosts.
func TestSecondFailureDelaysNoLoss(t *testing.T) {
	const tolerance = 5 * time.Second
	w := newTolerantWorld(t, 1, 3, tolerance)
	a, first := w.hosts[0], w.hosts[1]
	for _, peer := range w.hosts[1:] {
		peer.on = false
		peer.core = nil
		w.run(tolerance/2 + time.Second/2)
	}
	if got := a.losses[first.id]; len(got) != 1 {
		t.Errorf("a second after the tolerance, the first host is lost at %v, want once", got)
	}
}
