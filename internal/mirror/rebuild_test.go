package mirror

import (
	"testing"
	"time"
)

// TestAdopt: a new lease with a low epoch opens an adopted replica, and no former primary or record does.
func TestRebuild(t *testing.T) {
	const old = "0123456789abcdef"
	g := Geometry{Size: 8 << 20, Region: 1 << 20}
	heads := map[string]Head{
		"n1": {Mirror: old, ID: "a", Geometry: g, Epoch: 90, Generation: 7},
		"n2": {Mirror: old, ID: "b", Geometry: g, Epoch: 91, Generation: 8},
		"n3": {Mirror: "ffffffff89abcdef", ID: "c", Geometry: g},
	}
	r, err := Rebuild("n2", heads, "1111111122222222")
	if err != nil || letters(&r) != "AU" || r.Size != g.Size || len(r.Mirror) != len(old) || !r.Of("n1").Full || r.Of("n2").Full {
		t.Fatalf("%+v, %v", r, err)
	}
	h, is := r.Relabel("n2", heads["n2"])
	if !is || h.Generation != 8 || !r.Lists("n2", h) || !r.Lists("n2", heads["n2"]) {
		t.Fatalf("%+v, %v", h, is)
	}
	gate := NewGate(h, "boot")
	if err := gate.Open(Hello{Mirror: old, ID: "b", Epoch: 92, Number: 1}); err == nil {
		t.Error("a former primary is admitted")
	}
	if err := gate.Open(Hello{Mirror: r.Mirror, ID: r.Of("n2").ID, Epoch: 1, Number: 1}); err != nil {
		t.Errorf("the first new lease: %v", err)
	}
	if _, again := r.Relabel("n2", gate.Head()); again {
		t.Error("the epoch is reset twice")
	}
	former := Record{Mirror: old, Copies: []Replica{{Node: "n2", ID: "b", Good: true}}}
	if former.Lists("n2", h) || r.Lists("n2", heads["n1"]) || r.Lists("n3", heads["n3"]) {
		t.Error("a record lists a replica that it has not adopted")
	}
	heads["n2"] = h // n1 has not relabeled its header yet, and turns out to be the better one
	if r, err = Rebuild("n1", heads, "3333333344444444"); err != nil || letters(&r) != "UA" {
		t.Errorf("a second adoption: %+v, %v", r, err)
	}
}

// TestAcceptStale: a restored snapshot becomes the source only by Accept, and all others resync in full.
func TestAcceptStale(t *testing.T) {
	r := Record{Mirror: "m", Copies: []Replica{{Node: "n1", Good: true, Generation: 9, Full: true}, {Node: "n2", Good: true, Generation: 9}, {Node: "n3"}}}
	if r.Demote("n1", 9) || r.Demote("n1", 0) || r.Demote("n4", 1) || !r.Demote("n1", 8) {
		t.Fatal("only a replica with an older header is demoted")
	}
	if err := r.Accept("n1", time.Unix(2e9, 0)); err != nil || letters(&r) != "UA_" {
		t.Fatalf("%+v, %v", r, err)
	}
	if own := r.Of("n1"); r.Stale(own, 8) || own.Full || !r.Of("n2").Full || !r.Of("n3").Full {
		t.Errorf("%+v", r)
	}
}
