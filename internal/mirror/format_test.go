package mirror_test

import (
	"strings"
	"testing"
	"time"

	"srr/internal/mirror"
)

// TestMissingGeneration: a header without a generation is stale only if the replica had reached format 2.
func TestMissingGeneration(t *testing.T) {
	r := mirror.Record{Copies: []mirror.Replica{{Node: "n1", Good: true, Generation: 7}, {Node: "n2", Good: true}}}
	for _, step := range []struct {
		when   string
		change func()
		stale  bool
	}{
		{"in format 1", func() {}, false},
		{"before the replica has converted", r.Upgrade, false},
		{"after that", func() { r.Of("n1").Generation++ }, true},
		{"after a second upgrade", r.Upgrade, true},
	} {
		step.change()
		if err := r.MayStartFrom("n1", 0); (err != nil) != step.stale || r.MayStartFrom("n2", 0) != nil {
			t.Errorf("%s: %v, with %s", step.when, err, r.String())
		}
	}
}

// TestUpgradeWithoutWrites: the headers convert although no application writes, and an older version is shut out.
func TestUpgradeWithoutWrites(t *testing.T) {
	d := newDisk(t)
	d.Connected(d.now, "n2", mirror.Welcome{Extended: true})
	d.Edit(d.now, (*mirror.Record).Upgrade)
	d.wait(time.Second)
	if len(d.Effects().Sends) != 0 {
		t.Fatal("a header converts before the voters know")
	}
	d.Recorded(d.now)
	d.wait(time.Second)
	sends := d.Effects().Sends
	if len(sends) != 2 {
		t.Fatalf("it sends %+v", sends)
	}
	for _, s := range sends {
		if s.Op.Kind != mirror.Advance || s.Op.Format != mirror.LatestFormat {
			t.Errorf("it sends %+v", s)
		}
		d.Done(d.now, s.Node, s.Op.Number, nil)
	}
	d.Recorded(d.now)
	for range 2 { // while it is good, and when it is not
		d.Disconnected(d.now, "n2")
		d.Connected(d.now, "n2", mirror.Welcome{})
		d.Recorded(d.now)
		if s := d.other(); s.Good || s.Joining || !strings.Contains(s.Problem, "upgrade SRR there") {
			t.Errorf("a replica of an older version: %+v", s)
		}
	}
}
