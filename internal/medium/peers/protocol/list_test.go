package protocol

import (
	"testing"
	"time"
)

// TestRemovedPeerIsFollowedWhileItRuns: it may still have services.
func TestRemovedPeerIsFollowedWhileItRuns(t *testing.T) {
	w := newWorld(t, 1, 2)
	a, b := w.hosts[0], w.hosts[1]
	w.list(a, b, false)
	w.run(2 * revokedFor)
	if !a.core.Follows(b.id) {
		t.Error("Follows() = false while the peer runs, want true")
	}
	b.on = false
	b.core = nil
	w.run(revokedFor + 2*time.Second)
	if a.core.Follows(b.id) {
		t.Error("Follows() = true after the peer has lost power, want false")
	}
}

// TestListChangeCutsNothingOff: without a gateway, a node loses its removed peer, and gets one that never answers.
func TestListChangeCutsNothingOff(t *testing.T) {
	w := newWorld(t, 1, 2)
	a, b := w.hosts[0], w.hosts[1]
	a.blocked[theRoute] = true
	w.run(2 * gatewayTimeout)
	w.list(a, b, false)
	b.on, b.core = false, nil
	for _, listed := range []bool{false, true} {
		w.list(a, b, listed)
		for end := w.now + 2*revokedFor; w.now < end; w.run(time.Millisecond) {
			if l := a.links; len(l.Full) == 0 || l.LANOnly {
				t.Fatalf("listed %t: %+v", listed, l)
			}
		}
	}
	w.start(b)
	w.run(2 * time.Second)
	b.on, b.core = false, nil
	w.run(time.Second)
	if len(a.links.Full) > 0 {
		t.Errorf("after the loss of a peer that had answered: %+v", a.links)
	}
}

func TestListChangeKeepsStreams(t *testing.T) {
	w := newWorld(t, 1, 3)
	a, b, c := w.hosts[0], w.hosts[1], w.hosts[2]
	stream := a.following[b.id]
	c.core = nil
	w.list(a, c, false)
	w.run(revokedFor + time.Second)
	if a.core.Follows(c.id) {
		t.Error("the removed node is still followed")
	}
	w.start(c)
	w.list(a, c, true)
	w.run(time.Second)
	if !w.knows(a, c) || a.following[b.id] != stream || len(a.losses[b.id]) > 0 {
		t.Errorf("records %v, lost %v", a.records, a.losses)
	}
}
