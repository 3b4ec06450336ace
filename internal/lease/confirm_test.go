package lease

import (
	"slices"
	"testing"
	"time"
)

// confirm confirms a stop on a node, and returns the result and its duration.
func (b *testCluster) confirm(on, service, of string) (*StopConfirmation, time.Duration) {
	w, began := b.nodes[on].ConfirmStop(b.now, service, of), b.now
	for w.Poll(b.now) == Pending {
		b.pass(5 * time.Millisecond)
	}
	return w, b.now - began
}

// off isolates a node, and discards its status.
func (b *testCluster) off(node string) {
	b.cut[node] = true
	delete(b.nodes, node)
	delete(b.status, node)
}

// TestStopConfirmation: the next node gets the lease at once, whether it or another node receives the confirmation.
func TestStopConfirmation(t *testing.T) {
	for _, on := range []string{"n2", "pi"} {
		b := newTestCluster(t)
		b.want("n1", true)
		b.pass(2 * time.Second)
		b.want("n2", true)
		b.pass(time.Second)
		b.off("n1")
		b.pass(100 * time.Millisecond)
		b.expect("n2", "waits for n1")
		w, took := b.confirm(on, "db", "n1")
		if w.outcome != Freed || took > 50*time.Millisecond {
			t.Errorf("on %s: %d after %s", on, w.outcome, took)
		}
		if on == "n2" && !slices.Equal(w.Left, []string{"disk"}) {
			t.Errorf("left are %q", w.Left)
		}
		b.expect("n2", "waits for n1") // the other service of the unit
		w, took = b.confirm(on, "disk", "n1")
		if w.outcome != Freed || took > 50*time.Millisecond {
			t.Errorf("on %s: %d after %s", on, w.outcome, took)
		}
		b.pass(1100 * time.Millisecond)
		if !b.status["n2"]["db"].Held {
			t.Errorf("on %s: n2 has not taken over: %+v", on, b.status["n2"]["db"])
		}
	}
}

// TestStopConfirmationOfTheWrongNode changes nothing.
func TestStopConfirmationOfTheWrongNode(t *testing.T) {
	b := newTestCluster(t)
	b.want("n1", true)
	b.pass(2 * time.Second)
	for _, on := range []string{"n1", "pi"} {
		if w, _ := b.confirm(on, "db", "n2"); w.outcome != HeldElsewhere || w.Holder != "n1" {
			t.Errorf("on %s: %d, %q", on, w.outcome, w.Holder)
		}
	}
	b.pass(time.Second)
	b.expect("n1", "held 1")
	if w, _ := b.confirm("pi", "other", "n2"); w.outcome != NotHeld {
		t.Errorf("of a service that nobody has: %d", w.outcome)
	}
	b.cut["pi"] = true
	if w, took := b.confirm("pi", "db", "n1"); w.outcome != NoQuorum || took > confirmTimeout+time.Second {
		t.Errorf("without a majority: %d after %s", w.outcome, took)
	}
}

// TestVoterStatuses distinguishes a voter that is off, and one that has lost its storage, from the others.
func TestVoterStatuses(t *testing.T) {
	b := newTestCluster(t)
	b.pass(10 * time.Second)
	off := b.now
	b.cut["pi"] = true
	b.pass(10 * time.Second)
	h := b.nodes["n1"]
	b.voters["n2"] = NewVoter(b.now, Head{StorageID: StorageID{9}}, nil, h.file)
	b.pass(3 * time.Second)
	all := h.VoterStatuses(b.now)
	if n1 := all[0]; !n1.Responding || n1.Since > time.Hour+time.Second || n1.StorageLost {
		t.Errorf("%+v", n1)
	}
	if n2 := all[1]; !n2.Responding || !n2.StorageLost {
		t.Errorf("%+v", n2)
	}
	if pi := all[2]; pi.Responding || pi.Since > off || pi.Since < off-2*time.Second {
		t.Errorf("%+v, off at %s", pi, off)
	}
	b.cut["pi"] = false
	b.pass(3 * time.Second)
	if pi := h.VoterStatuses(b.now)[2]; !pi.Responding || pi.Since < b.now-3*time.Second {
		t.Errorf("%+v", pi)
	}
}
