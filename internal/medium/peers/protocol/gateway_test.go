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

// TestSecondFailureDelaysNoLoss: a peer that responded after another had fallen silent shows that this node was not isolated.
func TestSecondFailureDelaysNoLoss(t *testing.T) {
	const tolerance = 5 * time.Second
	for _, gatewayIsDown := range []bool{false, true} {
		w := newTolerantWorld(t, 1, 3, tolerance)
		a, first := w.hosts[0], w.hosts[1]
		a.blocked[theRoute] = gatewayIsDown
		for _, peer := range w.hosts[1:] {
			peer.on = false
			peer.core = nil
			w.run(tolerance/2 + time.Second/2)
		}
		if got := a.losses[first.id]; len(got) != 1 {
			t.Errorf("gateway down: %t: a second after the tolerance, the first host is lost at %v, want once", gatewayIsDown, got)
		}
	}
}

// TestBusyIsolatedNodeLosesAllPeersAtOnce: its stalls do not separate the waits for its peers.
func TestBusyIsolatedNodeLosesAllPeersAtOnce(t *testing.T) {
	for seed := range seedtest.Count(uint64(100)) {
		w := newTolerantWorld(t, seed, 3, 3*time.Second)
		a, b, c := w.hosts[0], w.hosts[1], w.hosts[2]
		a.blocked[theRoute] = true
		for _, peer := range w.hosts[1:] {
			w.run(w.between(0, interval))
			a.blocked[peer.id] = true
			peer.blocked[a.id] = true
		}
		w.run(w.between(0, 3*interval))
		a.frozen = true
		w.run(w.between(0, time.Second))
		a.frozen = false
		w.runBusy(a, w.drawLoad(time.Second), 4*Patience)
		if len(a.losses[b.id]) != 1 {
			t.Fatalf("seed %d: the first peer is lost at %v, want once", seed, a.losses[b.id])
		}
		if !slices.Equal(a.losses[b.id], a.losses[c.id]) {
			t.Errorf("seed %d: the peers are lost at %v, want both at once", seed, a.losses)
		}
	}
}
