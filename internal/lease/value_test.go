package lease

import (
	"errors"
	"testing"
	"time"
)

// TestValue: the holder changes the value, other nodes watch it without disturbing the holder, and an operator can
// amend it only while no node holds the service.
func TestValue(t *testing.T) {
	b := newTestCluster(t)
	b.pass(time.Second)
	amend := func(node, data string) error {
		a := b.nodes[node].Amend(b.now, "disk", func(Value) (string, error) { return data, nil })
		for {
			b.pass(5 * time.Millisecond)
			if done, err := a.Poll(b.now); done {
				return err
			}
		}
	}
	sees := func(node, want string, held bool) {
		t.Helper()
		k, known := b.nodes[node].Value(b.now, "disk")
		if !known || k.Data != want || !k.Committed || (k.Epoch > 0) != held {
			t.Errorf("%s sees %+v (%v), want %q", node, k, known, want)
		}
	}
	for _, n := range b.nodes {
		n.Watch(b.now, []string{"disk"})
	}
	if err := amend("n2", "created"); err != nil {
		t.Fatal(err)
	}
	b.pass(3 * time.Second)
	sees("n1", "created", false)
	b.want("n1", true)
	b.pass(time.Second)
	b.nodes["n1"].SetValue(b.now, "disk", "n1 alone")
	if k, _ := b.nodes["n1"].Value(b.now, "disk"); k.Committed {
		t.Error("it is recorded before anybody has heard of it")
	}
	b.pass(3 * time.Second)
	sees("n1", "n1 alone", true)
	sees("n2", "n1 alone", false)
	if err := amend("n2", "stolen"); !errors.Is(err, ErrHeld) {
		t.Errorf("a service that n1 holds: %v", err)
	}
	b.drop("n1")
	b.pass(3 * time.Second)
	sees("n2", "n1 alone", false)
	b.cut["n1"], b.cut["pi"] = true, true
	if err := amend("n2", "alone"); !errors.Is(err, ErrNoQuorum) {
		t.Errorf("without a majority: %v", err)
	}
}

// TestAmendOutlastsStall: with a long lease, an amendment waits for voters that stall.
func TestAmendOutlastsStall(t *testing.T) {
	b := newTestCluster(t)
	b.pass(time.Second)
	b.nodes["n1"].length = 40 * time.Second
	b.nodes["n1"].proposer.arbiter.timing.length = 40 * time.Second
	b.cut["n1"] = true
	a := b.nodes["n1"].Amend(b.now, "disk", func(Value) (string, error) { return "created", nil })
	for end := b.now + 10*time.Second; ; b.pass(5 * time.Millisecond) {
		b.cut["n1"] = b.now < end
		if done, err := a.Poll(b.now); done && err != nil {
			t.Fatal(err)
		} else if done {
			return
		}
	}
}
