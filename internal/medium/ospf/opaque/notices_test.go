package opaque

import (
	"testing"
	"time"

	"srr/internal/medium"
)

// TestQuietOspfd: ospfd responds, but no longer notifies changes. Once this node has originated a record, or after half
// a minute, other nodes' records arrive within a second. Polling ends when notifications resume.
func TestQuietOspfd(t *testing.T) {
	o := newRandomOspfd(1, true)
	o.refuse = false
	o.connect()
	pass := func(d time.Duration) {
		for end := o.now.Add(d); o.now.Before(end); o.now = o.now.Add(10 * time.Millisecond) {
			o.settle()
		}
	}
	counter := uint64(0)
	heard := func(within time.Duration) {
		t.Helper()
		counter++
		r := record(other, 1, counter)
		b, err := medium.Encode("lab", r)
		if err != nil {
			t.Fatal(err)
		}
		o.show(LSA{Name: Name{Type: OfArea, ID: opaqueType<<24 | uint32(counter), Author: other}, Payload: b})
		pass(within)
		if o.view[r.Key()] != r.Version {
			t.Errorf("version %d of another node is not heard within %s", counter, within)
		}
	}
	pass(time.Minute)
	heard(10 * time.Millisecond)
	if o.polled != 0 {
		t.Error("it is taken for quiet while it is not")
	}
	o.quiet = true
	heard(31 * time.Second)
	pass(2 * time.Second)
	for range 10 {
		heard(time.Second)
	}
	if o.polled != 1 {
		t.Errorf("told %d times that it is quiet", o.polled)
	}
	o.quiet = false
	pass(31 * time.Second)
	if o.polled != 2 || !o.c.notices.due().IsZero() {
		t.Errorf("told %d times; it is still asked", o.polled)
	}

	o.quiet = true
	o.want()
	pass(time.Second)
	if o.polled != 3 {
		t.Error("it said nothing to what this node said, and that was not noticed")
	}
	heard(time.Second)
	o.quiet = false
	o.settle()
	if err := o.calm(); err != nil {
		t.Error(err)
	}
}
